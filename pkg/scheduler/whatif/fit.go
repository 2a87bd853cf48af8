package whatif

import (
	"slices"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	corev1helpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// byNode checks the rules that depend only on a pod and a node: the GPU model, taints, node selectors and required node affinity. The other
// filters of kube-scheduler need the state of the scheduling loop, which this package cannot use. See HasUncheckedRules.
type byNode struct{}

// modelLabel is the label by which a pod in a snapshot asks for a GPU model.
const modelLabel = "ray.io/accelerator-type"

func (f byNode) Fits(p *snapshot.Pod, n *snapshot.Node, _ []snapshot.PlannedChange, _ bool) (string, error) {
	return f.FitsClass(p, n), nil
}

func (byNode) FitsClass(p *snapshot.Pod, n *snapshot.Node) string {
	if p.Object == nil || n.Object == nil {
		return ""
	}
	for k := range n.Object.Spec.Taints {
		taint := &n.Object.Spec.Taints[k]
		if taint.Effect != corev1.TaintEffectPreferNoSchedule &&
			!corev1helpers.TolerationsTolerateTaint(logr.Discard(), p.Object.Spec.Tolerations, taint, false) {
			return "a taint is not tolerated"
		}
	}
	if matches, _ := nodeaffinity.GetRequiredNodeAffinity(p.Object).Match(n.Object); !matches { // An invalid term matches no node.
		return "the node is not selected"
	}
	if asked := p.Object.Labels[modelLabel]; asked != "" && n.GPUModel != "" && !snapshot.IsModel(n.GPUModel, asked) {
		return "the node has another GPU model"
	}
	return ""
}

// HasUncheckedRules reports whether some gangs have pods whose place also depends on other pods, volumes or devices. They may need more
// nodes than NodesFor and ScalingRaises assume.
func HasUncheckedRules(gangs ...*snapshot.Gang) bool {
	return slices.ContainsFunc(gangs, func(g *snapshot.Gang) bool {
		return slices.ContainsFunc(slices.Concat(g.Members, gang.New(g).Missing), func(p *snapshot.Pod) bool { return p.NeedsPerNodeCheck })
	})
}
