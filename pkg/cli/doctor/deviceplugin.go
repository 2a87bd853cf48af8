package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

const installDevicePlugin = "helm install nvdp nvidia-device-plugin --repo " +
	"https://nvidia.github.io/k8s-device-plugin --namespace kube-system --set gfd.enabled=true"

// gpuPresentLabel is one of the labels that NVIDIA's charts use to select nodes.
const gpuPresentLabel = "nvidia.com/gpu.present"

// nodeadmSetsLabel is the first kubelet version whose EKS images set gpuPresentLabel.
var nodeadmSetsLabel = version.MustParseGeneric("1.35")

// daemonSets are the DaemonSets of one program.
type daemonSets []appsv1.DaemonSet

// gpuDaemons returns the DaemonSets of the NVIDIA device plugin and of Node Feature Discovery, which sets the labels that the plugin needs.
func (d *Doctor) gpuDaemons(ctx context.Context) (plugins, discovery daemonSets, err error) {
	list := &appsv1.DaemonSetList{}
	if err := d.API.List(ctx, list); err != nil {
		return nil, nil, fmt.Errorf("list DaemonSets: %w", err)
	}
	for _, daemon := range list.Items {
		for _, c := range daemon.Spec.Template.Spec.Containers {
			switch image := imageName(c.Image); {
			case strings.Contains(c.Name, "feature-discovery"), strings.Contains(c.Name, "mps-control"):
				// These containers use the plugin's image, but are not the plugin.
			case strings.Contains(c.Name, "nvidia-device-plugin"), image == "k8s-device-plugin":
				plugins = append(plugins, daemon)
			case image == "node-feature-discovery":
				discovery = append(discovery, daemon)
			}
		}
	}
	return plugins, discovery, nil
}

func (s daemonSets) String() string {
	return "daemonset/" + s[0].Name + " in namespace " + s[0].Namespace
}

// obstacle says why none of the DaemonSets would run on a node, and how to fix that. Both results are empty if one of them would run.
func (s daemonSets) obstacle(n *corev1.Node) (why, remedy string) {
	for _, daemon := range s {
		pod := daemon.Spec.Template.Spec
		matches, err := nodeaffinity.NewRequiredNodeAffinity(pod.NodeSelector, pod.Affinity).Match(n)
		if err != nil || !matches {
			why, remedy = "its node selector or affinity excludes the node", "Correct the affinity of "+s.String()
			if labeled := n.DeepCopy(); n.Labels[gpuPresentLabel] != "true" {
				metav1.SetMetaDataLabel(&labeled.ObjectMeta, gpuPresentLabel, "true")
				matches, err := nodeaffinity.NewRequiredNodeAffinity(pod.NodeSelector, pod.Affinity).Match(labeled)
				if err == nil && matches {
					why, remedy = "the node lacks the label "+gpuPresentLabel+"=true", addGPULabel(n)
				}
			}
			continue
		}
		taint := untolerated(pod.Tolerations, n.Spec.Taints)
		if taint == "" {
			return "", ""
		}
		why, remedy = "it does not tolerate the taint "+taint, "Add a toleration to "+s.String()
	}
	return why, remedy
}

// untolerated returns the key of the first taint that keeps a DaemonSet's pod off a node, or "" if there is none. It ignores
// the built-in Kubernetes taints, for which the DaemonSet controller adds tolerations.
func untolerated(tolerations []corev1.Toleration, taints []corev1.Taint) string {
	for _, taint := range taints {
		if taint.Effect == corev1.TaintEffectPreferNoSchedule || strings.HasPrefix(taint.Key, "node.kubernetes.io/") {
			continue
		}
		if !slices.ContainsFunc(tolerations,
			func(t corev1.Toleration) bool { return t.ToleratesTaint(klog.Background(), &taint, true) }) {
			return taint.Key
		}
	}
	return ""
}

// addGPULabel says how to add gpuPresentLabel to all nodes in the same group as n.
func addGPULabel(n *corev1.Node) string {
	if pool := n.Labels["karpenter.sh/nodepool"]; pool != "" {
		return "Add the label " + gpuPresentLabel + `: "true" to spec.template.metadata.labels of NodePool ` + pool +
			", and allow only instance types with NVIDIA GPUs in it"
	}
	if group := n.Labels["eks.amazonaws.com/nodegroup"]; group != "" {
		return fmt.Sprintf("aws eks update-nodegroup-config --cluster-name CLUSTER --nodegroup-name %s --labels "+
			"addOrUpdateLabels={%s=true}", group, gpuPresentLabel)
	}
	return "Add --node-labels=" + gpuPresentLabel + "=true to the flags of the kubelet in the launch template"
}

// checkNewNodes reports node groups on whose future nodes the device plugin would not run, so that this is known before a node is bought.
func (d *Doctor) checkNewNodes(
	groups []observedGroup, nodes []corev1.Node, plugins, discovery daemonSets,
) (findings []Finding) {
	labeled := setsGPULabel(nodes)
	for _, g := range groups {
		if g.Err != nil || g.Template.GPUs == 0 || len(g.Instances) > 0 || g.bottlerocket {
			continue
		}
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{}}}
		maps.Copy(n.Labels, g.Template.Labels)
		maps.Copy(n.Labels, g.config.Labels)
		if labeled {
			n.Labels[gpuPresentLabel] = "true"
		}
		n.Spec.Taints = g.expectedTaints()
		why, remedy := plugins.obstacle(n)
		if why == "" {
			continue
		}
		if unseen, _ := discovery.obstacle(n); len(discovery) > 0 && unseen == "" {
			continue // Node Feature Discovery will add the missing label.
		}
		findings = append(findings, Finding{
			Severity: Error,
			Object:   g.object(),
			Remedy:   remedy,
			Message:  fmt.Sprintf("its nodes will offer no GPUs: %s will not run on them: %s", plugins, why),
		})
	}
	return slices.Compact(findings) // The groups of one NodePool have the same finding.
}

// setsGPULabel reports whether new nodes can be expected to get gpuPresentLabel from their image. It judges by the oldest
// kubelet in the cluster, because new nodes have at least that version. If no version is known, it returns true.
func setsGPULabel(nodes []corev1.Node) bool {
	for _, n := range nodes {
		v, err := version.ParseGeneric(n.Status.NodeInfo.KubeletVersion)
		if err == nil && v.LessThan(nodeadmSetsLabel) {
			return false
		}
	}
	return true
}

// hasGPUs reports whether a node has GPUs, according to its labels or its node group.
func hasGPUs(n *corev1.Node, groups []observedGroup) bool {
	if n.Labels["k8s.amazonaws.com/accelerator"] != "" ||
		n.Labels["nvidia.com/gpu.product"] != "" || n.Labels[gpuPresentLabel] == "true" {
		return true
	}
	return slices.ContainsFunc(groups, func(g observedGroup) bool { return g.Template.GPUs > 0 && g.has(n) })
}

// lacksGPUs returns the finding for a node that has been ready for a long time but offers no GPUs.
func lacksGPUs(n *corev1.Node, ready string, plugins daemonSets) Finding {
	f := Finding{
		Severity: Error,
		Object:   "node/" + n.Name,
		Remedy:   installDevicePlugin,
		Message: fmt.Sprintf("has been ready for %s and has neither allocatable %s nor a ResourceSlice of a "+
			"DRA driver", ready, v1alpha1.GPUResource),
	}
	if len(plugins) == 0 {
		return f
	}
	f.Message += ", although there is " + plugins.String()
	f.Remedy = "kubectl get pods -A --field-selector spec.nodeName=" + n.Name
	if why, remedy := plugins.obstacle(n); why != "" {
		f.Message += ", which does not run there: " + why
		f.Remedy = remedy
	}
	return f
}
