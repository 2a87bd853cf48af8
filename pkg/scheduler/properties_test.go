package scheduler_test

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/test/framework/tenancy"
)

// TestDecisionIsSafe: the plan for a random cluster violates no rule.
func TestDecisionIsSafe(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := drawSnapshot(t)
		p := scheduler.New(taintFitter{}).Decide(s)
		for _, v := range violations(s, p) {
			t.Error(v)
		}
		if err := tenancy.Check(s, p); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Logf("plan:\n%s", planText(p))
		}
	})
}

// TestWorkBudgetIsSafe: truncated plans violate no rule, and repeated decisions converge.
func TestWorkBudgetIsSafe(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawSnapshot(t)
		s.WorkBudget = int64(rapid.IntRange(1, 160).Draw(t, "work budget"))
		const rounds = 60
		var plans []string
		for range rounds {
			p := scheduler.New(taintFitter{}).Decide(s)
			if v := violations(s, p); len(v) > 0 {
				t.Fatalf("%s\n%s", strings.Join(v, "\n"), planText(p))
			}
			if !hasNewSteps(p) {
				return
			}
			plans = append(plans, planText(p))
			s = apply(s, p)
		}
		t.Fatalf("no convergence after %d decisions; the last plans:\n%s", rounds, strings.Join(plans[rounds-4:], "\n"))
	})
}

// TestDecisionIsDeterministic: a decision does not modify the snapshot, and equal snapshots result in equal plans.
func TestDecisionIsDeterministic(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := drawSnapshot(t)
		before := toJSON(s)
		first := toJSON(scheduler.New(taintFitter{}).Decide(s))
		if toJSON(s) != before {
			t.Fatal("the decision modified the snapshot")
		}
		if second := toJSON(scheduler.New(taintFitter{}).Decide(clone(s))); first != second {
			t.Fatalf("two plans for the same snapshot:\n%s\n%s", first, second)
		}
	})
}

// TestDecisionsConverge: if each plan is applied and time does not pass, no steps are left after some decisions.
func TestDecisionsConverge(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := drawSnapshot(t)
		const rounds = 16
		var plans []string
		for range rounds {
			p := scheduler.New(taintFitter{}).Decide(s)
			if v := violations(s, p); len(v) > 0 {
				t.Fatalf("%s\n%s", strings.Join(v, "\n"), planText(p))
			}
			if !hasNewSteps(p) {
				return
			}
			plans = append(plans, planText(p))
			s = apply(s, p)
		}
		t.Fatalf("no convergence after %d decisions:\n%s", rounds, strings.Join(plans, "\n"))
	})
}

// hasNewSteps ignores updates of CapacityRequests to Ready, which are repeated until the gang runs.
func hasNewSteps(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Steps, func(step plan.Step) bool {
		st, ok := step.(plan.UpdateCapacityRequest)
		return !ok || st.State != plan.RequestReady
	})
}

// TestDecisionBindsGangsThatFit: first fit finds no nodes for a pending gang after the plan was applied. Gangs with
// unequal pods are skipped, because their result depends on the order of the pods.
func TestDecisionBindsGangsThatFit(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := drawSnapshot(t)
		s.Limits.IgnoresEmptyNodes = true // First fit knows no scaling limits.
		p := scheduler.New(taintFitter{}).Decide(s)
		if slices.ContainsFunc(p.Statuses, mayHoldCapacity) {
			return
		}
		if slices.ContainsFunc(stepsOf[plan.ResizeWorkerGroup](p),
			func(r plan.ResizeWorkerGroup) bool { return r.To > r.From }) {
			return // capacity is reserved for the new pods
		}
		after := apply(s, p)
		for _, v := range p.Statuses {
			switch v.Reason {
			case plan.NoNodeFits, plan.NoMatchingNodeGroup, plan.ScalingLimitReached,
				plan.BudgetExceeded, plan.CapacityUnavailable, plan.BackingOff:
				if places := placesFor(s, after, p, v.Gang); places != nil {
					t.Fatalf("%s is pending (%s), but fits: %v\n%s", v.Gang, v.Reason, places, planText(p))
				}
			}
		}
	})
}

// mayHoldCapacity reports whether capacity that looks free may be held for a gang that does not run yet.
func mayHoldCapacity(s *plan.Status) bool {
	switch s.Reason {
	case plan.WaitingForNodes, plan.WaitingForPreemption:
		return true
	case plan.GangIncomplete: // Its pods are about to be created.
		return !s.Obstacle.NeedsAction
	case plan.WaitingForQuota: // The limit is no obstacle if only terminating pods use it up.
		return s.Obstacle.Limit == plan.QueueLimit{}
	}
	return false
}

// TestDecisionSchedulesPreemptors: a gang for which pods were evicted is scheduled as soon as they have terminated.
// Gangs with unequal pods are skipped, because their result depends on the order of the pods.
func TestDecisionSchedulesPreemptors(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		s := drawSnapshot(t)
		p := scheduler.New(taintFitter{}).Decide(s)
		// Finished work loses nothing, so it is also evicted for a gang that needs new nodes besides.
		harmful := *p
		harmful.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(step plan.Step) bool {
			e, evicts := step.(plan.Evict)
			return evicts && s.Gang(e.Gang.GangID()).End != nil
		})
		preemptors := beneficiaries(&harmful)
		if len(preemptors) == 0 || slices.ContainsFunc(s.Gangs, resumedEarly) {
			return
		}
		next := scheduler.New(taintFitter{}).Decide(withoutTerminatingPods(apply(s, p)))
		for _, b := range stepsOf[plan.Bind](next) {
			delete(preemptors, b.Gang.UID)
		}
		for _, r := range stepsOf[plan.Resume](next) {
			delete(preemptors, r.Gang.UID)
		}
		for _, r := range stepsOf[plan.ResizeWorkerGroup](next) {
			if r.To > r.From {
				delete(preemptors, r.Gang.UID)
			}
		}
		for _, gang := range preemptors {
			if !equalPods(s.Gang(gang.GangID())) {
				continue
			}
			t.Fatalf("pods were evicted for %s, but it is not scheduled:\n%s\nnext plan:\n%s",
				gang, planText(p), planText(next))
		}
	})
}

// TestIndexMatchesLinearScan: the index of nodes changes no plan.
func TestIndexMatchesLinearScan(t *testing.T) {
	for seed := range uint64(500) {
		comparePlans(t, randomCluster(rand.New(rand.NewPCG(seed, 1))), classFitter{})
	}
	drawn := rapid.Custom(drawSnapshot)
	for seed := range 300 {
		comparePlans(t, drawn.Example(seed), taintFitter{})
	}
}

// TestIncrementalDecisionMatchesFull: a scheduler that reuses the state of earlier snapshots makes the same plans as a
// new one.
func TestIncrementalDecisionMatchesFull(t *testing.T) {
	const rounds = 12
	compare := func(t *testing.T, r *rand.Rand, s *snapshot.Snapshot, fit placement.Fitter) {
		sched := scheduler.New(fit)
		for round := range rounds {
			p := sched.Decide(s)
			want := scheduler.New(fit).Decide(clone(s))
			// JSON is much slower, and does not tell apart nil and empty
			if !reflect.DeepEqual(want, p) && planJSON(want) != planJSON(p) {
				diff := cmp.Diff(planJSON(want), planJSON(p))
				t.Fatalf("decision %d: plans of a new scheduler (-) and of the same one (+):\n%s", round, diff)
			}
			s = reuseUnchanged(s, randomChanges(r, apply(s, p)))
		}
	}
	for seed := range uint64(400) {
		r := rand.New(rand.NewPCG(seed, 2)) //nolint:gosec // repeatable, not secret
		compare(t, r, randomCluster(r), classFitter{})
	}
	drawn := rapid.Custom(drawSnapshot)
	for seed := range 300 {
		compare(t, rand.New(rand.NewPCG(uint64(seed), 3)), drawn.Example(seed), taintFitter{}) //nolint:gosec // as above
	}
}

func comparePlans(t *testing.T, s *snapshot.Snapshot, fit placement.Fitter) {
	t.Helper()
	distinct := clone(s)
	for _, n := range distinct.Nodes {
		n.Class += "/" + n.Name // the model skips only nodes of the same class
	}
	want := scheduler.New(originalClasses{fit}).Decide(distinct)
	if diff := cmp.Diff(planJSON(want), planJSON(scheduler.New(fit).Decide(s))); diff != "" {
		t.Fatalf("plans without (-) and with the index (+):\n%s", diff)
	}
}

// originalClasses is a Fitter that ignores what follows a slash in the class of a node.
type originalClasses struct{ placement.Fitter }

func (f originalClasses) Fits(
	p *snapshot.Pod, n *snapshot.Node, c []snapshot.PlannedChange, soon bool,
) (string, error) {
	return f.Fitter.Fits(p, withOriginalClass(*n), c, soon)
}

func (f originalClasses) FitsClass(p *snapshot.Pod, n *snapshot.Node) string {
	return f.Fitter.FitsClass(p, withOriginalClass(*n))
}

func withOriginalClass(n snapshot.Node) *snapshot.Node {
	n.Class, _, _ = strings.Cut(n.Class, "/")
	return &n
}

// planJSON returns all fields of a plan.
func planJSON(p *plan.Plan) string { return p.RequeueAt.String() + toJSON(p) }

func toJSON(v any) string {
	out, err := json.MarshalIndent(v, "", " ")
	if err != nil {
		panic(err)
	}
	return string(out)
}

// resumedEarly returns whether a gang was resumed before its old pods terminated. It needs more capacity when they
// have.
func resumedEarly(g *snapshot.Gang) bool {
	return !g.Ray.ResumedAt.IsZero() &&
		slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Terminating })
}

// equalPods returns whether all pods of a gang have the same request.
func equalPods(g *snapshot.Gang) bool {
	return !slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		return grp.Request != g.Groups[0].Request
	})
}

// beneficiaries returns the gangs for which pods are evicted, by UID.
func beneficiaries(p *plan.Plan) map[string]snapshot.ObjectRef {
	out := map[string]snapshot.ObjectRef{}
	for _, e := range stepsOf[plan.Evict](p) {
		if e.Beneficiary.UID != "" {
			out[e.Beneficiary.UID] = e.Beneficiary
		}
	}
	for _, r := range stepsOf[plan.ResizeWorkerGroup](p) {
		for _, o := range r.Beneficiaries {
			out[o.UID] = o
		}
	}
	return out
}

// withoutTerminatingPods removes all terminating pods from a snapshot and returns it.
func withoutTerminatingPods(s *snapshot.Snapshot) *snapshot.Snapshot {
	terminating := func(p *snapshot.Pod) bool { return p.Terminating }
	for _, g := range s.Gangs {
		g.Members = slices.DeleteFunc(g.Members, terminating)
	}
	for _, n := range s.Nodes {
		n.Pods = slices.DeleteFunc(n.Pods, terminating)
	}
	return s
}

// placesFor returns nodes for all pods that a gang needs for its minimum, by first fit, or nil if they do not fit.
func placesFor(before, s *snapshot.Snapshot, p *plan.Plan, gang snapshot.ObjectRef) []string {
	reserved := map[string]bool{}
	for _, r := range p.Reservations {
		for _, name := range r.Nodes {
			if n := s.Node(name); r.Gang != gang && n != nil && n.InstanceID != "" {
				reserved[n.InstanceID] = true
			} else if r.Gang != gang {
				reserved[name] = true
			}
		}
	}
	for _, b := range before.CapacityRequests {
		for _, part := range b.Nodes {
			for _, id := range part.Instances {
				reserved[id] = true
			}
		}
	}
	for _, step := range p.ReportedSteps() {
		if st, ok := step.(plan.TerminateNode); ok {
			reserved[st.Instance] = true
		}
	}
	free := map[string]snapshot.Resources{}
	freePods := map[string]int{}
	for _, n := range s.Nodes {
		free[n.Name], freePods[n.Name] = n.Free(), n.FreePods()
	}
	var places []string
	for _, g := range s.Gangs {
		if g.UID != gang.UID {
			continue
		}
		pending := missingPods(g)
		for _, m := range pending {
			if m.Request != pending[0].Request {
				return nil
			}
			k := slices.IndexFunc(s.Nodes, func(n *snapshot.Node) bool {
				parts, _ := partsOf(n)
				if len(parts) > 0 && n.Allocatable.MilliGPU > 1000 ||
					m.Sharing.Count > 1 || m.Sharing.Count == 1 && len(pending) > 1 {
					return false // the free GPUs may be parts of several
				}
				return n.Usable && !reserved[n.InstanceID] && !reserved[n.Name] &&
					m.Request.FitsIn(free[n.Name]) && freePods[n.Name] > 0 && (taintFitter{}).FitsClass(m, n) == ""
			})
			if k < 0 {
				return nil
			}
			n := s.Nodes[k]
			free[n.Name] = free[n.Name].Sub(m.Request)
			freePods[n.Name]--
			places = append(places, m.Name+" on "+n.Name)
		}
	}
	return places
}

// planText returns a plan in the format of capmgr plan.
func planText(p *plan.Plan) string {
	var b strings.Builder
	plan.Fprint(&b, p)
	return b.String()
}
