package controlplane

import (
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// AwaitedRuntime is how long a pod runs if other pods wait for its success, as they do for the download of a data set.
const AwaitedRuntime = time.Minute

// genericOperator stands for the operators of all kinds without a Go type, such as PyTorchJob and JobSet. It creates the
// pods of a workload stage by stage, and replaces lost pods until the workload has ended. The differences between the
// operators are in startup.go.
type genericOperator struct {
	passive

	api   *APIServer
	kinds func() kinds.Table

	gangs map[types.UID][]*gang          // The key is the UID of the workload.
	slots map[types.NamespacedName]*slot // The key is the name of the pod.

	// later holds the work that ends pods. That work is not done in direct reaction to a write, because the same step of a plan may be
	// about to bind or evict these pods.
	later timeline.Events
}

func newGenericOperator(api *APIServer, table func() kinds.Table) *genericOperator {
	return &genericOperator{api: api, kinds: table, gangs: map[types.UID][]*gang{}, slots: map[types.NamespacedName]*slot{}}
}

// create stores a workload as capmgr's informers would trim it, and creates its first pods. A PodGroup of KAI Scheduler
// counts as a workload without pods.
func (c *genericOperator) create(u *unstructured.Unstructured) error {
	what := strings.ToLower(u.GetKind()) + "/" + u.GetName()
	layout, sets, err := c.kinds().PodSets(u)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", what, err)
	case layout == nil:
		return fmt.Errorf("%s cannot be simulated: its kind has no roles in workloadKinds of the configuration", what)
	case layout.Gangs*countPods(sets) > ray.MaxPods:
		return fmt.Errorf("%s: a workload may have at most %d pods; got %d", what, ray.MaxPods, layout.Gangs*countPods(sets))
	}
	stored := c.kinds().Trim(u)
	c.api.Put(stored)
	for index := range layout.Gangs {
		g := newGang(stored, layout, sets, index)
		applyOperatorRules(g, u)
		c.gangs[stored.GetUID()] = append(c.gangs[stored.GetUID()], g)
		for _, s := range g.slots() {
			if c.slots[s.key()] != nil || c.isTaken(s) { // A workload of another kind has the same name.
				s.name += fmt.Sprintf("-%d", c.api.Objects.NextVersion())
			}
			c.slots[s.key()] = s
		}
		c.createMissingPods(g)
	}
	return nil
}

func countPods(sets []kinds.PodSet) (n int) {
	for _, s := range sets {
		n += s.Pods
	}
	return n
}

// reconcile creates the pods of a gang that a change has made possible, unless its workload has ended.
func (c *genericOperator) reconcile(g *gang) {
	u := store.ByUID[*unstructured.Unstructured](c.api.Objects, g.workload.GetUID())
	if !g.creating && !g.restarting && u != nil && c.kinds().End(u) == nil {
		c.createMissingPods(g)
	}
}

// createMissingPods creates the pods of a gang that have nothing to wait for.
func (c *genericOperator) createMissingPods(g *gang) {
	g.creating = true
	defer func() { g.creating = false }()
	for _, st := range g.stages {
		if !st.begin() {
			continue
		}
		for _, s := range st.slots {
			if !s.requested && !c.isTaken(s) && !c.createPod(s) {
				return
			}
		}
	}
}

// createPod creates the pod of a slot unless it has to wait. It returns false if the simulation has become too large.
func (c *genericOperator) createPod(s *slot) bool {
	p := s.newPod(c.api.Objects)
	if p == nil {
		return true
	}
	owner := metav1.GetControllerOfNoCopy(p).UID // One controller serves all Jobs of a workload, so they share its pace.
	if s.job != nil {
		s.job.adopt(c.api, p)
	}
	s.requested = true // This is set first, because podWritten is called before the next call returns.
	s.requested = c.api.createPodOf(owner, p)
	return s.requested
}

func (c *genericOperator) isTaken(s *slot) bool {
	return store.Get[*corev1.Pod](c.api.Objects, s.gang.workload.GetNamespace(), s.name) != nil
}

func (c *genericOperator) podWritten(p *corev1.Pod) {
	s := c.slots[nameOf(p)]
	if s == nil || !s.requested || p.DeletionTimestamp != nil {
		return
	}
	wasBound, hadSucceeded := s.isBound(), s.pod != nil && hasSucceeded(s.pod)
	s.pod = p
	if s.job != nil && hasSucceeded(p) && !hadSucceeded {
		s.job.countSuccess(c.api)
	}
	if s.stage.awaited && s.isBound() && !wasBound {
		c.after(AwaitedRuntime, func() {
			if s.pod != nil && s.pod.UID == p.UID && c.slots[s.key()] == s && !Terminated(s.pod) {
				c.api.CompletePod(s.pod)
			}
		})
	}
	if e := s.exclusive; e != nil && len(e.strays(c.api.Objects)) > 0 {
		c.after(0, func() {
			for _, stray := range e.strays(c.api.Objects) {
				c.api.deletePod(stray, c.api.Now)
			}
		})
	}
	c.reconcile(s.gang)
}

func (c *genericOperator) podLost(lost *corev1.Pod) {
	s := c.slots[nameOf(lost)]
	if s == nil || s.pod == nil || s.pod.UID != lost.UID {
		return
	}
	s.requested, s.pod = false, nil
	if !s.stage.keepsNames {
		delete(c.slots, s.key())
		s.name = c.api.generateName(s.name)
		c.slots[s.key()] = s
	}
	if g := s.gang; s.stage.vital && !g.restarting {
		g.restarting = true
		c.after(0, func() { c.restart(g) })
	}
	c.reconcile(s.gang)
}

// restart deletes the remaining pods of a gang, and begins again with its first stage.
func (c *genericOperator) restart(g *gang) {
	for _, s := range g.slots() {
		if s.pod != nil {
			c.api.deletePod(s.pod, c.api.Now)
		} else if s.requested {
			c.api.pacer.cancel(s.key())
		}
		s.requested, s.pod, s.stage.begun = false, nil, false
	}
	g.restarting = false
	c.reconcile(g)
}

func (c *genericOperator) deleted(o store.Object) {
	switch o := o.(type) {
	case *corev1.Pod:
		if s := c.slots[nameOf(o)]; s != nil {
			c.reconcile(s.gang) // The replacement may have waited for the name.
		}
	case *unstructured.Unstructured:
		c.deleteWorkload(o)
	}
}

// deleteWorkload removes the pods of a workload without a grace period, because a successor needs their names.
func (c *genericOperator) deleteWorkload(u *unstructured.Unstructured) {
	for _, g := range c.gangs[u.GetUID()] {
		for _, s := range g.slots() {
			delete(c.slots, s.key())
			s.pod = nil
		}
	}
	delete(c.gangs, u.GetUID())
	pods := c.api.ownedPods(u)
	for _, j := range store.Owned[*batchv1.Job](c.api.Objects, u.GetUID()) {
		pods = append(pods, c.api.ownedPods(j)...)
		c.api.Delete(j)
	}
	for _, p := range pods {
		for _, worker := range c.api.ownedPods(p) {
			c.api.Delete(worker)
		}
		c.api.Delete(p)
	}
}

// createsPodsOf reports whether a Job is a child of one of the operator's workloads.
func (c *genericOperator) createsPodsOf(j *batchv1.Job) bool {
	owner := metav1.GetControllerOfNoCopy(j)
	return owner != nil && c.gangs[owner.UID] != nil
}

func (c *genericOperator) after(delay time.Duration, do func()) {
	c.later.Add(c.api.Now.Add(delay), func() error { do(); return nil })
}

func (c *genericOperator) nextDue() time.Time { return c.later.Next() }

func (c *genericOperator) resync() { _ = c.later.Run(c.api.Now) } // None of the work can fail.

// IsStarting reports whether a gang still has a later stage in which no pod has a node. If capacity is on its way for the gang, a single
// later pod without a node is enough. uid identifies the workload or its leader pod. Only workloads that were created during the simulation
// are known.
func (c *Cluster) IsStarting(uid types.UID, awaitsCapacity bool) bool {
	isStarting := func(g *gang) bool {
		some, wholeStage := g.unboundLaterPods()
		return wholeStage || some && awaitsCapacity
	}
	if leader := store.ByUID[*corev1.Pod](c.Objects, uid); leader != nil {
		s := c.operators.slots[nameOf(leader)]
		return s != nil && isStarting(s.gang)
	}
	return slices.ContainsFunc(c.operators.gangs[uid], isStarting)
}

func leaderReference(leader *corev1.Pod) metav1.OwnerReference {
	return *metav1.NewControllerRef(leader, corev1.SchemeGroupVersion.WithKind("Pod"))
}
