package state

import (
	"cmp"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// isReplaced reports whether a pod is known to come back after an eviction. The operators of other kinds may count the
// eviction as a failure of the whole workload, so their pods do not qualify.
func (c *ownerCache) isReplaced(p *pod) bool {
	o := c.byUID[p.owner]
	switch {
	case p.ownerKind == "RayCluster":
		return true
	case o == nil || o.deleted:
		return false
	}
	return o.kind == replicaSetKind || o.kind == statefulSetKind || o.survivesEvictions
}

// defaultBackoffLimit is what the API server sets for a Job without spec.backoffLimit.
const defaultBackoffLimit = 6

// survivesEvictions reports whether a Job continues after all of its pods have been evicted once. The Job controller counts each evicted
// pod as a failure, unless the Job's podFailurePolicy says otherwise.
func survivesEvictions(j *batchv1.Job) bool {
	if j.Spec.Completions == nil && j.Status.Succeeded > 0 { // After its first success, such a Job creates no pods.
		return false
	}
	for _, rule := range ptr.Deref(j.Spec.PodFailurePolicy, batchv1.PodFailurePolicy{}).Rules {
		matches := slices.ContainsFunc(rule.OnPodConditions, matchesEviction)
		// The first rule that matches applies, and the exit code of an evicted container is not known.
		mayMatch := matches || rule.OnExitCodes != nil
		switch ignores := rule.Action == batchv1.PodFailurePolicyActionIgnore; {
		case ignores && matches:
			return true
		case mayMatch && rule.Action == batchv1.PodFailurePolicyActionCount:
			return hasRetriesForAllPods(j)
		case mayMatch && !ignores:
			return false
		}
	}
	return hasRetriesForAllPods(j)
}

func hasRetriesForAllPods(j *batchv1.Job) bool {
	failed := int64(j.Status.Failed)
	if u := j.Status.UncountedTerminatedPods; u != nil {
		failed += int64(len(u.Failed))
	}
	pods := ptr.Deref(j.Spec.Parallelism, 1)
	pods = min(pods, ptr.Deref(j.Spec.Completions, pods))
	if limit := j.Spec.BackoffLimitPerIndex; limit != nil {
		// In the worst case, one index has had all failures so far.
		return failed < int64(*limit) &&
			(j.Spec.BackoffLimit == nil || failed+int64(pods) <= int64(*j.Spec.BackoffLimit))
	}
	return failed+int64(pods) <= int64(ptr.Deref(j.Spec.BackoffLimit, defaultBackoffLimit))
}

func matchesEviction(c batchv1.PodFailurePolicyOnPodConditionsPattern) bool {
	return c.Type == corev1.DisruptionTarget && (c.Status == "" || c.Status == corev1.ConditionTrue)
}

// markOutdatedPods marks the pods of a Ray group if its template asks for more than they do. KubeRay leaves them
// running after such a change, and a place that suits them need not suit their replacements.
func (b *rayGangBuilder) markOutdatedPods(g *snapshot.Gang, group string, template *corev1.Pod) {
	request, isPartOf := b.convert.podRequests(template), equality.Semantic.DeepDerivative
	for _, p := range g.Members {
		if p.Group == group && (!request.FitsIn(p.Request) ||
			!isPartOf(template.Spec.NodeSelector, p.Object.Spec.NodeSelector) ||
			!isPartOf(template.Spec.Affinity, p.Object.Spec.Affinity)) {
			p.Outdated = true
		}
	}
}

// isRecreated reports whether the controller of a pod can be expected to create it again once it is lost. This is a
// weaker promise than isReplaced: an operator that describes a gang replaces its pods unless it gives up altogether.
func (b *gangBuilder) isRecreated(p *snapshot.Pod) bool {
	if !p.Irreplaceable {
		return true
	}
	owners, _ := b.owners.lineageOf(p.Object)
	return owners.gangOwner() >= 0 && owners[0].kind != jobKind
}

// isRestartable reports whether a gang comes back after all of its pods were evicted. A RayJob fails with its head,
// unless capmgr can suspend it.
func (b *gangBuilder) isRestartable(g *snapshot.Gang) bool {
	if g.Ray.Suspendable.UID != "" {
		return true
	}
	return g.Kind != "RayJob" && !slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return !b.isRecreated(p) })
}

// isNeverRestarted reports whether a gang is a pod without a controller, or belongs to a Job that fails if it loses a single pod. Other
// controllers may retry in ways that capmgr does not know.
func (b *gangBuilder) isNeverRestarted(g *snapshot.Gang) bool {
	j := b.owners.jobs[types.UID(cmp.Or(g.Controller, g.UID))]
	if j == nil {
		return g.IsSinglePod() && g.Controller == ""
	}
	withOnePod := *j
	withOnePod.Spec.Parallelism = nil
	return !survivesEvictions(&withOnePod)
}

// expectReplacements plans the successors of the terminating pods of a gang that is about to lose a node. Most
// controllers create them only when the old pods are gone, and a new node can boot in the meantime.
func (b *gangBuilder) expectReplacements(g *snapshot.Gang) {
	// The successor of a single pod is another gang.
	if g.IsSinglePod() || g.Deleted || g.Finishing || g.Suspended || g.End != nil || !g.IsLosingNode() {
		return
	}
	lacking := map[string]int{}
	for _, grp := range g.Groups {
		lacking[grp.Name] = grp.Min - len(grp.Expected)
	}
	for _, p := range g.Members {
		if !p.Terminating {
			lacking[p.Group]--
		}
	}
	for _, p := range g.Members {
		endsJob := g.Kind == "RayJob" && p.Group == ray.HeadGroup
		if p.Terminating && lacking[p.Group] > 0 && p.Overdue != snapshot.Stuck && !endsJob && b.isRecreated(p) {
			lacking[p.Group]--
			grp, successor := g.Group(p.Group), b.expectedPod(g, p.Group, b.blueprintOf(p))
			successor.Topology = p.Topology
			grp.Expected = append(grp.Expected, successor)
		}
	}
}

// losesNode reports whether the end of a pod's node had already been announced when the pod began to terminate. before is the pod in the
// last snapshot, or nil. The answer never changes afterwards, so node events do not have to mark gangs.
func (b *gangBuilder) losesNode(p, before *snapshot.Pod) bool {
	if before != nil && before.Terminating {
		return before.LosesNode
	}
	// The last snapshot also knows the ends that no taint announces, such as the end of a Capacity Block.
	object, node := b.nodes.byName[p.Node], b.last.node(p.Node)
	return object != nil && interruptionOf(object) != "" || node != nil && node.Interruption != ""
}
