// Package invariants checks what must hold after every step of a plan in a simulated cluster.
package invariants

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/test/judge"
)

// World is a simulated cluster whose Apply checks the invariants.
type World struct {
	*simulate.World

	Evictions map[string]int // Evictions counts the steps that evicted pods of each gang. The key is "kind/namespace/name".

	// lostHolder has the pods that were sharing a GPU when DeleteGPUHolders deleted its holder.
	lostHolder map[types.UID]bool

	// Judge sees the cluster before and after each plan. By default, it checks the limits.
	Judge interface {
		Note(judge.Cluster)
		Check(judge.Cluster) []judge.Violation
	}

	// requests caches requestsOf.
	requests map[*corev1.Pod]snapshot.Resources

	// lastPlan is the latest plan, which was made for lastObjects and lastGroups.
	lastPlan    *plan.Plan
	lastObjects []store.Object
	lastGroups  []cloud.NodeGroup
}

// Check returns a World that checks the plans for a simulated cluster.
func Check(w *simulate.World) *World {
	return &World{
		World: w, Evictions: map[string]int{}, Judge: &judge.Limits{},
		lostHolder: map[types.UID]bool{}, requests: map[*corev1.Pod]snapshot.Resources{},
	}
}

// Decide returns the plan for the current state.
func (w *World) Decide() *plan.Plan {
	w.lastPlan = w.World.Decide()
	w.lastObjects, w.lastGroups = w.Objects.Objects(), w.ListedGroups()
	return w.lastPlan
}

// Apply carries out a plan. The error lists the violated invariants.
func (w *World) Apply(p *plan.Plan) error {
	var errs []error
	current := p == w.lastPlan && slices.Equal(w.Objects.Objects(), w.lastObjects) && reflect.DeepEqual(w.ListedGroups(), w.lastGroups)
	seen := w.list()
	w.Judge.Note(w.visible())
	if current {
		errs = append(errs, seen.checkQueueUsage(p))
	}
	errs = append(errs, w.ApplyWith(p, w.applyStep))
	if len(p.Steps) > 0 {
		seen = w.list()
		for _, v := range w.Judge.Check(w.visible()) {
			errs = append(errs, v)
		}
	}
	errs = append(errs, seen.checkNodes())
	if current && slices.ContainsFunc(w.Skipped(), func(s string) bool { return strings.HasPrefix(s, "skipped") && !isOfSuspendedJob(s, p) }) {
		errs = append(errs, fmt.Errorf("steps of a current plan were skipped: %v", w.Skipped()))
	}
	return errors.Join(errs...)
}

// ShowJudge lets the judge see what others have done to the cluster.
func (w *World) ShowJudge() { w.Judge.Note(w.visible()) }

// AsCapmgr makes a change for which the judge holds capmgr responsible. It serves to test the judge.
func (w *World) AsCapmgr(change func()) []judge.Violation {
	w.ShowJudge()
	change()
	return w.Judge.Check(w.visible())
}

// isOfSuspendedJob reports whether a step was skipped because the same plan suspends a RayJob, whose cluster the simulated KubeRay deletes
// at once.
func isOfSuspendedJob(skipped string, p *plan.Plan) bool {
	return strings.HasSuffix(skipped, "the RayCluster no longer exists") && slices.ContainsFunc(p.Steps, func(step plan.Step) bool {
		s, _ := step.(plan.Suspend)
		return s.Object.Kind == "RayJob" && strings.Contains(skipped, "raycluster/"+s.Object.Namespace+"/"+s.Object.Name+"-")
	})
}

func (w *World) applyStep(p *plan.Plan, step plan.Step) error {
	skipped := len(w.Skipped())
	violation := w.checkBefore(p, step)
	err := w.ApplyStep(p, step)
	skipped = len(w.Skipped()) - skipped
	switch s := step.(type) {
	case plan.Bind:
		if skipped > 0 {
			return err
		}
		violation = errors.Join(violation, w.list().checkGang(s))
	case plan.Evict:
		if skipped < len(s.Pods) {
			w.Evictions[s.Gang.String()]++
		}
	case plan.ResizeWorkerGroup:
		if len(s.Beneficiaries) > 0 {
			w.Evictions[s.Gang.String()]++
		}
	}
	return errors.Join(violation, err)
}

// checkBefore checks a step against the state that it is applied to.
func (w *World) checkBefore(p *plan.Plan, step plan.Step) (err error) {
	switch s := step.(type) {
	case plan.Evict:
		return w.list().checkEviction(s)
	case plan.ResizeWorkerGroup:
		return w.list().checkResize(s)
	case plan.TerminateNode:
		if g := w.Groups[s.Group]; g.Instance(s.Instance) != nil {
			return w.list().checkTermination(s, g, g.Instance(s.Instance))
		}
	case plan.Bind:
		seen := w.list()
		seen.steps = p.Steps
		for _, a := range s.Assignments {
			key := types.NamespacedName{Namespace: a.Namespace, Name: a.Pod}
			if seen.pods[key] != nil {
				bound := *seen.pods[key]
				bound.Spec.NodeName = a.Node
				err = errors.Join(err, seen.checkBind(&bound))
				seen.pods[key] = &bound
			}
		}
	}
	return err
}

// checkResize checks that a step names exactly the replicas that it removes.
func (w *objects) checkResize(s plan.ResizeWorkerGroup) error {
	replicas := map[string]bool{}
	for _, r := range s.RemovedWorkers {
		p := w.pods[types.NamespacedName{Namespace: r.Namespace, Name: r.Name}]
		if p != nil && (p.Labels[ray.ClusterLabel] != s.Cluster.Name || p.Labels[ray.GroupLabel] != s.Name) {
			return fmt.Errorf("%s names %s, which is not a pod of the worker group", s, r.Name)
		}
		replicas[cmp.Or(r.Replica, r.Name)] = true
	}
	if lowered := s.From - s.To; lowered > 0 && lowered != len(replicas) {
		return fmt.Errorf("%s removes %d replicas and names %d", s, lowered, len(replicas))
	}
	return nil
}
