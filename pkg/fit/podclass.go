package fit

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/component-helpers/resource"

	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// PodClass returns a hash that is equal for pods of a namespace that no Filter plugin can tell apart. It covers
// requests, node selector, required node affinity, tolerations, resource claims, shared GPUs, the GPU model and the features that the
// node must declare. Other labels are not part of it, because only the anti-affinity of other pods reads them, which Checker
// looks at separately. Preferred affinity and spread with ScheduleAnyway exclude no node.
//
// Pods of different namespaces have different classes, because what is learned from pods, such as that kubelets reject
// them, must not affect other tenants.
//
// If perNode is true, the class of a node is not enough to check the pod, because the result depends on other pods or on labels that
// differ on every node. The hash then covers everything that the plugins read from the pod.
func PodClass(pod *corev1.Pod, claims ...*resourcev1.ResourceClaim) (class string, perNode bool) {
	perNode = needsPerNodeCheck(pod)
	spec := &pod.Spec
	var d digest
	d.set("namespace", []string{quoted(pod.Namespace)})
	d.set("requests", quotedResources(podRequests(pod, resource.PodResourcesOptions{SkipPodLevelResources: true})))
	if spec.Resources != nil {
		d.set("pod requests", quotedResources(podRequests(pod, resource.PodResourcesOptions{})))
	}
	d.set("node selector", quotedPairs(spec.NodeSelector))
	if terms, required := nodeAffinity(pod); required {
		d.set("node affinity", quotedTerms(terms))
	}
	d.set("tolerations", quotedTolerations(spec.Tolerations))
	if len(claims) > 0 {
		specs := make([]resourcev1.ResourceClaimSpec, 0, len(claims))
		for _, c := range claims {
			specs = append(specs, c.Spec)
		}
		d.set("resource claims", encoded(specs))
	}
	if shared, err := sharing.RequestOf(pod); err == nil && shared.GPUs > 0 {
		d.set("shared GPUs", []string{shared.String()})
	}
	if model := pod.Labels[models.Label]; model != "" {
		d.set("GPU model", []string{quoted(model)})
	}
	if features := requiredFeatures(pod); len(features) > 0 {
		d.set("features", features)
	}
	if perNode {
		addPerNodeInputs(&d, pod)
	}
	return d.sum(), perNode
}

// needsPerNodeCheck reports whether a Filter plugin reads more than the class of the node for the pod.
func needsPerNodeCheck(pod *corev1.Pod) bool {
	return hasPodAffinity(pod) ||
		slices.ContainsFunc(pod.Spec.TopologySpreadConstraints, isRequired) ||
		len(hostPorts(pod)) > 0 ||
		slices.ContainsFunc(pod.Spec.Volumes, affectsScheduling) ||
		usesUncountedResources(pod) ||
		selectsPerNodeLabel(pod)
}

func hasPodAffinity(pod *corev1.Pod) bool {
	a := pod.Spec.Affinity
	return a != nil &&
		(a.PodAffinity != nil && len(a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0 ||
			a.PodAntiAffinity != nil && len(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0)
}

func isRequired(c corev1.TopologySpreadConstraint) bool {
	return c.WhenUnsatisfiable != corev1.ScheduleAnyway
}

// hostPorts returns the host ports of all containers. kube-scheduler ignores the ports of init containers that are not sidecars.
// Counting them here costs at most an unnecessary per-node check.
func hostPorts(pod *corev1.Pod) []corev1.ContainerPort {
	var ports []corev1.ContainerPort
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for _, c := range containers {
			for _, p := range c.Ports {
				if p.HostPort > 0 {
					ports = append(ports, p)
				}
			}
		}
	}
	return ports
}

// affectsScheduling reports whether Filter plugins may read a volume. It is true for types that this version does not
// know.
func affectsScheduling(v corev1.Volume) bool {
	ignored := v.EmptyDir != nil || v.HostPath != nil || v.Secret != nil || v.ConfigMap != nil ||
		v.DownwardAPI != nil || v.Projected != nil || v.NFS != nil || v.GitRepo != nil || v.Image != nil
	return !ignored
}

// usesUncountedResources reports whether the pod requests a resource that the scheduler does not account for, so that
// the plugins have to count what other pods use.
func usesUncountedResources(pod *corev1.Pod) bool {
	for name, q := range podRequests(pod, resource.PodResourcesOptions{}) {
		switch name {
		case corev1.ResourceCPU, corev1.ResourceMemory, gpu:
		default:
			if !q.IsZero() {
				return true
			}
		}
	}
	return false
}

// selectsPerNodeLabel reports whether the pod selects nodes by name or by a label that is different on every node.
func selectsPerNodeLabel(pod *corev1.Pod) bool {
	for key := range pod.Spec.NodeSelector {
		if isPerNodeLabel(key) {
			return true
		}
	}
	terms, _ := nodeAffinity(pod)
	for _, t := range terms {
		if len(t.MatchFields) > 0 || slices.ContainsFunc(t.MatchExpressions, func(
			r corev1.NodeSelectorRequirement,
		) bool {
			return isPerNodeLabel(r.Key)
		}) {
			return true
		}
	}
	return false
}

// nodeAffinity returns the required node affinity. If it is required and has no terms, it matches no node.
func nodeAffinity(pod *corev1.Pod) (terms []corev1.NodeSelectorTerm, required bool) {
	a := pod.Spec.Affinity
	if a == nil || a.NodeAffinity == nil || a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return nil, false
	}
	return a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms, true
}

func quotedTerms(terms []corev1.NodeSelectorTerm) []string {
	lines := make([]string, 0, len(terms))
	for _, t := range terms {
		lines = append(lines, strings.Join(quotedRequirements(t.MatchExpressions), " and ")+
			" fields "+strings.Join(quotedRequirements(t.MatchFields), " and "))
	}
	return lines
}

func quotedRequirements(requirements []corev1.NodeSelectorRequirement) []string {
	lines := make([]string, 0, len(requirements))
	for _, r := range requirements {
		values := slices.Sorted(slices.Values(r.Values))
		lines = append(lines, quoted(append([]string{r.Key, string(r.Operator)}, slices.Compact(values)...)...))
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// quotedTolerations omits tolerationSeconds, which matter only for running pods.
func quotedTolerations(tolerations []corev1.Toleration) []string {
	lines := make([]string, 0, len(tolerations))
	for _, t := range tolerations {
		operator := t.Operator
		if operator == "" {
			operator = corev1.TolerationOpEqual
		}
		lines = append(lines, quoted(t.Key, string(operator), t.Value, string(t.Effect)))
	}
	return lines
}

// addPerNodeInputs adds the fields that Filter plugins read only if a pod needs a per-node check.
func addPerNodeInputs(d *digest, pod *corev1.Pod) {
	d.set("labels", quotedPairs(pod.Labels))
	if a := pod.Spec.Affinity; a != nil {
		d.set("pod affinity", encoded([]*corev1.PodAffinity{a.PodAffinity}))
		d.set("pod anti-affinity", encoded([]*corev1.PodAntiAffinity{a.PodAntiAffinity}))
	}
	d.set("spread", encoded(pod.Spec.TopologySpreadConstraints))
	d.set("ports", encoded(hostPorts(pod)))
	d.set("volumes", encoded(slices.DeleteFunc(slices.Clone(pod.Spec.Volumes), func(v corev1.Volume) bool {
		return !affectsScheduling(v)
	})))
	if slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Ephemeral != nil }) {
		d.set("name", []string{quoted(pod.Name)}) // The claims of ephemeral volumes are named after the pod.
	}
}

// classInputsOf returns the object of a pod without the requirements that the class of a node cannot answer.
func classInputsOf(p *snapshot.Pod) *corev1.Pod {
	if !p.NeedsPerNodeCheck {
		return p.Object
	}
	pod := new(*p.Object)
	pod.Spec.Affinity, pod.Spec.TopologySpreadConstraints, pod.Spec.Volumes = nil, nil, nil
	if selectsPerNodeLabel(p.Object) {
		pod.Spec.NodeSelector = maps.Clone(pod.Spec.NodeSelector)
		maps.DeleteFunc(pod.Spec.NodeSelector, func(key, _ string) bool { return isPerNodeLabel(key) })
	} else if a := p.Object.Spec.Affinity; a != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: a.NodeAffinity}
	}
	return pod
}
