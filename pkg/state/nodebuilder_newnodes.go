package state

import (
	"cmp"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// settleTime is how long a new node may keep changing after its GPUs have appeared. It can still gain labels and resources and lose taints,
// because feature discovery, other device plugins, and network and storage drivers start in any order.
const settleTime = 5 * time.Minute

// awaitNewNode keeps a new node unusable while it still lacks something that is needed by the gang for which it was bought. Otherwise the
// purchase would fail, and other gangs would take the node. If the gang can use the node as it is, there is no wait.
func (b *nodeBuilder) awaitNewNode(n *snapshot.Node, m member) {
	seen, known := b.memory.Boots[n.Name]
	g := b.snapshot.NodeGroup(n.Group)
	if n.UnusableReason != "" || g == nil || g.Template == nil || seen.WasUsable && seen.Group != "" {
		return
	}
	// The wait has to end well before the purchase times out, because a timeout would not say what did not fit.
	wait := min(settleTime, g.ProvisionTimeout/3)
	until := b.snapshot.Now.Add(wait)
	if known && !seen.ReadySince.IsZero() {
		until = seen.ReadySince.Add(wait)
	}
	pods, expected := b.podsAwaiting(n, m), g.In(n.Zone).Template.Object
	if !b.snapshot.Now.Before(until) {
		for _, name := range awaitedResources(n.Object, expected, pods) {
			b.memory.AddAbsentResource(memory.AbsentResource{Group: g.Name, Name: name, LaunchVersion: b.groups.observed[g.Name].LaunchVersion, At: b.snapshot.Now})
		}
		b.memory.ForgetMissingZoneLabels(n)
		return
	}
	n.UnusableReason = cmp.Or(
		lateTaint(n.Object, expected, pods), lateLabel(n.Object, expected, pods),
		lateResource(n.Object, expected, pods), b.lateVolumeLabel(n, pods))
	if n.UnusableReason != "" {
		n.AwaitedUntil = until
		// What the node waits for depends on gangs and purchases. Changes to those do not mark the node, so every snapshot checks it again.
		b.fireAtOnce(nodeTimer(n.Name))
	}
}

// podsAwaiting returns one pod of each class for which a node may have been bought.
func (b *nodeBuilder) podsAwaiting(n *snapshot.Node, m member) (pods []*corev1.Pod) {
	classes := map[string]bool{}
	for _, r := range b.requests {
		if m.request != "" && m.request != r.Namespace+"/"+r.Name || isClosed(r) || !b.purchases.exists(r) ||
			!slices.ContainsFunc(r.Spec.Nodes,
				func(part v1alpha1.NodeRequest) bool { return part.NodeGroup == n.Group }) {
			continue
		}
		for _, p := range podsByGPURequest(buyerOf(b.snapshot, r), n.Allocatable.MilliGPU > 0) {
			if !classes[p.Class] {
				classes[p.Class], pods = true, append(pods, p.Object)
			}
		}
	}
	return pods
}

// podsByGPURequest returns the pending and planned pods of a gang that request GPUs or, if gpus is false, that request none. If there are no such
// pods, it returns all pending and planned pods.
func podsByGPURequest(g *snapshot.Gang, gpus bool) []*snapshot.Pod {
	pods := slices.DeleteFunc(describedPods(g), func(p *snapshot.Pod) bool { return p.Node != "" })
	isOther := func(p *snapshot.Pod) bool { return p.Request.MilliGPU > 0 != gpus }
	if ofKind := slices.DeleteFunc(slices.Clone(pods), isOther); len(ofKind) > 0 {
		return ofKind
	}
	return pods
}

// lateTaint describes an unexpected taint that none of the pods tolerates. It returns "" if the node has no such taint.
func lateTaint(n, expected *corev1.Node, pods []*corev1.Pod) string {
	for _, taint := range n.Spec.Taints {
		tolerates := func(t corev1.Toleration) bool { return t.ToleratesTaint(klog.Background(), &taint, true) }
		if len(pods) > 0 && taint.Effect != corev1.TaintEffectPreferNoSchedule && !hasTaint(expected, taint.Key) &&
			!slices.ContainsFunc(pods,
				func(p *corev1.Pod) bool { return slices.ContainsFunc(p.Spec.Tolerations, tolerates) }) {
			return "it has the taint " + taint.Key + ", which is in neither taints nor startupTaints of its node group"
		}
	}
	return ""
}

// lateLabel describes an expected label that the node does not have yet, and that one of the pods needs in order to select the node. It
// returns "" if there is none.
func lateLabel(n, expected *corev1.Node, pods []*corev1.Pod) string {
	for _, p := range pods {
		affinity := nodeaffinity.GetRequiredNodeAffinity(p)
		later := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: n.Name, Labels: maps.Clone(n.Labels)}}
		selects := func() bool {
			matches, err := affinity.Match(later)
			return matches && err == nil
		}
		if selects() {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(expected.Labels)) {
			if metav1.HasLabel(n.ObjectMeta, key) {
				continue
			}
			metav1.SetMetaDataLabel(&later.ObjectMeta, key, expected.Labels[key])
			if selects() {
				return "it does not have the label " + key + " yet"
			}
		}
	}
	return ""
}

// lateVolumeLabel describes a zone label that the volumes of a pod may require, and that a storage driver has yet to add. It waits only for
// labels that earlier nodes of the group had, because the driver may not run on these nodes at all.
func (b *nodeBuilder) lateVolumeLabel(n *snapshot.Node, pods []*corev1.Pod) string {
	isClaim := func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil || v.Ephemeral != nil }
	hasClaim := func(p *corev1.Pod) bool { return slices.ContainsFunc(p.Spec.Volumes, isClaim) }
	if key := b.memory.MissingZoneLabel(n); key != "" && slices.ContainsFunc(pods, hasClaim) {
		return "it does not have the label " + key + " yet"
	}
	return ""
}

// lateResource describes an expected resource that one of the pods requests and the node does not offer yet. It returns "" if there is
// none.
func lateResource(n, expected *corev1.Node, pods []*corev1.Pod) string {
	if names := awaitedResources(n, expected, pods); len(names) > 0 {
		return "its kubelet does not offer " + string(names[0]) + " yet"
	}
	return ""
}

// awaitedResources returns the expected resources that one of the pods requests and the node does not offer.
func awaitedResources(n, expected *corev1.Node, pods []*corev1.Pod) []corev1.ResourceName {
	return slices.DeleteFunc(missingResources(n, expected.Status.Allocatable), func(name corev1.ResourceName) bool {
		return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return requestsResource(p, name) })
	})
}

func missingResources(n *corev1.Node, expected corev1.ResourceList) []corev1.ResourceName {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(expected)), func(name corev1.ResourceName) bool {
		want, got := expected[name], n.Status.Allocatable[name]
		return want.IsZero() || !got.IsZero()
	})
}
