package controlplane

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// gang is what an operator knows about the pods of a workload, or about one replica of a LeaderWorkerSet.
type gang struct {
	workload *unstructured.Unstructured
	stages   []*stage

	// leader is the pod that owns the other pods. It is nil if the workload owns all of them.
	leader *slot

	restarting bool // A vital pod was lost, and the other pods are about to be deleted.
	creating   bool // The operator is creating pods, so it need not react to each of them.
}

// stage holds the pods of one role, and what they have to wait for.
type stage struct {
	set   kinds.PodSet
	slots []*slot

	// after lists what must hold before the first pod is created. Once the stage has begun, lost pods are replaced
	// regardless.
	after []dependency
	begun bool

	// awaited is true if a later stage waits until the pods have succeeded.
	awaited bool
	// keepsNames is true if a replacement has the name of the lost pod, and so has to wait until that pod is gone.
	keepsNames bool
	// vital is true if the whole gang starts again when one of the pods is lost.
	vital bool
	// restartPolicy replaces the policy of the template, unless it is empty.
	restartPolicy corev1.RestartPolicy
}

// dependency is met when all pods of an earlier stage have reached a given state.
type dependency struct {
	stage   *stage
	reached func(*corev1.Pod) bool
}

// slot is the place of one pod in a gang. A replacement takes over the slot of the lost pod.
type slot struct {
	gang   *gang
	stage  *stage
	name   string
	number int // number is the argument for PodSet.Pod.

	// exclusive is nil unless the pod belongs to a group that has a topology domain to itself.
	exclusive *exclusiveGroup

	// job is nil unless the pod belongs to a Job.
	job *childJob

	// requested is true from when the operator decides to create the pod until the pod is lost.
	requested bool
	// pod is the latest version of the pod. It is nil if the pod has not been created yet, or was lost.
	pod *corev1.Pod
}

// newGang returns the gang with the given index, with one stage for each role. The stages do not depend on each other yet.
func newGang(u *unstructured.Unstructured, layout *kinds.Layout, sets []kinds.PodSet, index int) *gang {
	g := &gang{workload: u}
	for role, set := range sets {
		st := &stage{set: set}
		for k := range set.Pods {
			s := &slot{gang: g, stage: st, number: k, name: fmt.Sprintf("%s-%s-%d", u.GetName(), set.Name, k)}
			if layout.HasLeaders {
				s.number, s.name = k+role, fmt.Sprintf("%s-%d-%d", u.GetName(), index, k+role)
			}
			st.slots = append(st.slots, s)
		}
		g.stages = append(g.stages, st)
	}
	if layout.HasLeaders {
		g.leader = g.stages[0].slots[0]
	}
	return g
}

// stage returns the stage of a role, or nil.
func (g *gang) stage(role string) *stage {
	if k := slices.IndexFunc(g.stages, func(st *stage) bool { return st.set.Name == role }); k >= 0 {
		return g.stages[k]
	}
	return nil
}

// slots returns all slots, in the order in which their pods are created.
func (g *gang) slots() (all []*slot) {
	for _, st := range g.stages {
		all = append(all, st.slots...)
	}
	return all
}

// unboundLaterPods looks at the pods that have to wait for others. some reports whether any of them has no node, and wholeStage whether
// there is a stage in which none of them has one.
func (g *gang) unboundLaterPods() (some, wholeStage bool) {
	for _, st := range g.stages {
		later := slices.DeleteFunc(slices.Clone(st.slots), func(s *slot) bool { return len(st.after) == 0 && !s.follows() })
		unbound := slices.DeleteFunc(slices.Clone(later), (*slot).isBound)
		some, wholeStage = some || len(unbound) > 0, wholeStage || len(unbound) > 0 && len(unbound) == len(later)
	}
	return some, wholeStage
}

// waitFor makes the stage wait until all pods of another stage have reached a state. It does nothing if either stage is nil.
func (st *stage) waitFor(other *stage, reached func(*corev1.Pod) bool) {
	if st != nil && other != nil {
		st.after = append(st.after, dependency{other, reached})
	}
}

// begin lets the stage begin if its dependencies hold, and reports whether it has begun.
func (st *stage) begin() bool {
	st.begun = st.begun || !slices.ContainsFunc(st.after, func(d dependency) bool {
		return slices.ContainsFunc(d.stage.slots, func(s *slot) bool { return s.pod == nil || !d.reached(s.pod) })
	})
	return st.begun
}

// newPod returns the pod for a slot, or nil if it has to wait for the leader or for the first pod of its exclusive group.
func (s *slot) newPod(objects *store.Store) *corev1.Pod {
	u, leader := s.gang.workload, s.gang.leader
	owner := *metav1.NewControllerRef(u, u.GroupVersionKind())
	if leader != nil && leader != s {
		if leader.pod == nil {
			return nil
		}
		owner = leaderReference(leader.pod)
	}
	if s.follows() && !s.exclusive.slots[0].isBound() {
		return nil
	}
	p := s.stage.set.Pod(s.number)
	p.Namespace, p.Name, p.OwnerReferences = u.GetNamespace(), s.name, []metav1.OwnerReference{owner}
	p.Spec.RestartPolicy = cmp.Or(s.stage.restartPolicy, p.Spec.RestartPolicy)
	if s.exclusive != nil && !s.exclusive.admit(s, p, objects) {
		return nil
	}
	return p
}

func (s *slot) key() types.NamespacedName {
	return types.NamespacedName{Namespace: s.gang.workload.GetNamespace(), Name: s.name}
}

func (s *slot) isBound() bool { return s.pod != nil && s.pod.Spec.NodeName != "" }

// follows reports whether the pod has to go where the first pod of its exclusive group is.
func (s *slot) follows() bool { return s.exclusive != nil && s.exclusive.slots[0] != s }

func hasSucceeded(p *corev1.Pod) bool { return p.Status.Phase == corev1.PodSucceeded }

// hasStarted reports whether a pod is ready, or has even succeeded.
func hasStarted(p *corev1.Pod) bool {
	return hasSucceeded(p) || !Terminated(p) && slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
