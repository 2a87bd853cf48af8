package fit

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/informers"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/component-helpers/storage/volume"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/volumebinding"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/volumezone"
)

// volumeReasons adds the claim and its zone to the answers of the volume plugins, which name neither.
type volumeReasons struct {
	claims  corelisters.PersistentVolumeClaimLister
	volumes corelisters.PersistentVolumeLister
}

func newVolumeReasons(factory informers.SharedInformerFactory) volumeReasons {
	core := factory.Core().V1()
	return volumeReasons{core.PersistentVolumeClaims().Lister(), core.PersistentVolumes().Lister()}
}

// refine returns a status that names the first claim whose volume a node cannot reach. It returns any other status as it is.
func (r volumeReasons) refine(status *fwk.Status, pod *corev1.Pod, node *corev1.Node) *fwk.Status {
	isAboutReach := func(reason string) bool {
		return reason == string(volumebinding.ErrReasonNodeConflict) || reason == volumezone.ErrReasonConflict
	}
	if !status.IsRejected() || !slices.ContainsFunc(status.Reasons(), isAboutReach) {
		return status
	}
	for k := range pod.Spec.Volumes {
		claim, err := r.claims.PersistentVolumeClaims(pod.Namespace).Get(claimName(pod, &pod.Spec.Volumes[k]))
		if err != nil {
			continue
		}
		bound, err := r.volumes.Get(claim.Spec.VolumeName)
		if err != nil {
			continue
		}
		if where := whereElse(bound, node); where != "" {
			return fwk.NewStatus(status.Code(), "the volume of claim "+claim.Name+" is "+where).WithPlugin(status.Plugin())
		}
	}
	return status
}

// whereElse says where a volume is if a node cannot reach it, and returns "" otherwise. It names no node, because the reader may not be
// allowed to see that node.
func whereElse(v *corev1.PersistentVolume, node *corev1.Node) string {
	const zoneSeparator = "__" // The label of a regional disk lists several zones.
	if label := v.Labels[corev1.LabelTopologyZone]; label != "" {
		if zones := strings.Split(label, zoneSeparator); !slices.Contains(zones, node.Labels[corev1.LabelTopologyZone]) {
			return "in zone " + strings.Join(zones, " and ")
		}
	}
	if volume.CheckNodeAffinity(v, node.Labels) == nil {
		return ""
	}
	for _, term := range v.Spec.NodeAffinity.Required.NodeSelectorTerms {
		for _, e := range term.MatchExpressions {
			isZone := strings.HasSuffix(e.Key, "/zone") && e.Operator == corev1.NodeSelectorOpIn // CSI drivers have their own keys.
			if isZone && !slices.Contains(e.Values, node.Labels[corev1.LabelTopologyZone]) {
				return "in zone " + strings.Join(e.Values, " and ")
			}
		}
	}
	return "tied to other nodes"
}
