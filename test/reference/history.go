package reference

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// history is what the reference remembers of earlier plans. Gangs are identified by their keys.
type history struct {
	// hasLostPods has the gangs that have ever been victims.
	hasLostPods map[string]bool
	// displaced has the gangs that have lost pods to another gang, and have had none bound since.
	displaced map[string]bool
	// prepared has the gangs for which nodes were bought or other pods were evicted.
	prepared map[string]bool
	// startedWith has the priority with which each gang last started.
	startedWith map[string]int
	// lowestMinimum has the lowest minimum of each role during the current run. capmgr does not raise the minimum of a running gang.
	lowestMinimum map[string]int
	// goesOn has the Ray workloads that have kept their head in a preemption, and have not got their minimum back. The value is the UID of
	// a worker that was taken.
	goesOn map[string]string
	// mostPods has the most pods that each role has had at a time.
	mostPods map[string]int
	// hadOneModel has the roles whose pods all had the same GPU model when their minimum was last complete.
	hadOneModel map[string]bool
	// held has the gangs for which the previous plan held capacity that they could not use yet.
	held map[string]bool
	// reservations has the latest reservation of each gang that still waits for it.
	reservations map[string]plan.Reservation

	// succeeded has the pods that have succeeded. They still count for their workload after they were deleted with their node.
	succeeded map[types.UID]*corev1.Pod

	// hasFailed has the node groups that have ever refused a launch, delivered useless nodes, or lost a Spot instance.
	hasFailed map[string]bool
	// timedOut has the purchases from a single node group whose nodes did not join. Any bind clears it.
	timedOut map[attempt]bool

	// lastUsed has the last time at which a node was new or had work. lastWanted also counts the times at which a gang may have needed it.
	lastUsed, lastWanted map[string]time.Time
	// wasUsed and wereWanted describe the nodes as of the previous plan.
	wasUsed       map[string]bool
	wereWanted    bool
	lastNodeCheck time.Time
	// returns counts the plans since the last bind that have terminated a working node which was launched since then.
	returns  int
	lastBind time.Time
}

// attempt identifies a gang's purchases from a node group in one zone.
type attempt struct{ gang, group, zone string }

func (j *Judge) past() *history {
	if j.history == nil {
		j.history = &history{
			hasLostPods: map[string]bool{}, held: map[string]bool{}, reservations: map[string]plan.Reservation{},
			displaced: map[string]bool{}, prepared: map[string]bool{}, hasFailed: map[string]bool{}, timedOut: map[attempt]bool{},
			succeeded: map[types.UID]*corev1.Pod{}, lastUsed: map[string]time.Time{}, lastWanted: map[string]time.Time{},
			startedWith: map[string]int{}, lowestMinimum: map[string]int{}, mostPods: map[string]int{}, goesOn: map[string]string{},
			hadOneModel: map[string]bool{},
		}
	}
	return j.history
}

func (h *history) noteSuccesses(pods []*corev1.Pod) {
	for _, p := range pods {
		if p.Status.Phase == corev1.PodSucceeded {
			h.succeeded[p.UID] = p
		}
	}
}

func (h *history) noteMinimums(gangs []*gang) {
	for _, g := range gangs {
		for _, r := range g.roles {
			if len(g.running()) == 0 {
				delete(h.lowestMinimum, r.key())
			}
			h.lowestMinimum[r.key()] = h.lowestMinimumOf(r)
			h.mostPods[r.key()] = max(h.mostPods[r.key()], len(r.running))
		}
	}
}

// lowerMinimum lets a gang that goes on below its minimum have the minimum that it runs with.
func (h *history) lowerMinimum(g *gang) {
	isTaken := func(p *pod) bool { return string(p.object.UID) == h.goesOn[g.key()] }
	if isBack := len(g.missing()) == 0 && !slices.ContainsFunc(g.running(), isTaken); isBack || len(g.running()) == 0 {
		delete(h.goesOn, g.key())
	}
	for _, r := range g.roles {
		if h.goesOn[g.key()] != "" && r.name != "headgroup" && len(r.running) < r.minimum {
			r.formerMinimum, r.minimum = r.minimum, len(r.running)/r.unit*r.unit
		}
	}
}

func (h *history) lowestMinimumOf(r *role) int {
	if lowest, isKnown := h.lowestMinimum[r.key()]; isKnown {
		return min(lowest, r.startsWith())
	}
	return r.startsWith()
}

func (r *role) key() string { return r.gang.key() + "/" + r.name }

// noteFailures must be called before a plan is judged, because the plan already reacts to these failures.
func (h *history) noteFailures(s *snapshot.Snapshot, p *plan.Plan) {
	for _, g := range s.NodeGroups {
		isInterrupted := slices.ContainsFunc(g.Zones, func(z snapshot.GroupZone) bool { return !g.In(z.Name).InterruptedAt.IsZero() })
		if hasJustRefused(s.Now)(g) || isInterrupted || !g.InterruptedAt.IsZero() {
			h.hasFailed[g.Name] = true
		}
	}
	for _, step := range p.Steps {
		update, is := step.(plan.UpdateCapacityRequest)
		if !is || update.State != plan.RequestFailed {
			continue
		}
		for _, r := range only(s.CapacityRequests, func(r *snapshot.CapacityRequest) bool { return r.Request == update.Request }) {
			for _, part := range r.Nodes {
				h.hasFailed[part.Group] = true
			}
			if g := s.Gang(r.Gang); g != nil && len(r.Nodes) == 1 && update.Reason == "ProvisionTimeout" {
				h.timedOut[attempt{g.Ref().String(), r.Nodes[0].Group, r.Nodes[0].Zone}] = true
			}
		}
	}
}

// notePlan must be called after a plan has been judged.
func (h *history) notePlan(p *plan.Plan) {
	for _, step := range p.Steps {
		switch step := step.(type) {
		case plan.Evict:
			h.hasLostPods[step.Gang.String()] = true
			if step.LowersMinimum && !step.Relocates {
				h.goesOn[step.Gang.String()] = step.Pods[0].UID
			}
		case plan.Bind:
			h.returns, h.lastBind = 0, p.Now
			clear(h.timedOut)
		}
	}
	clear(h.held)
	awaitsPods := map[string]bool{}
	for _, s := range p.Statuses {
		if waitsWithCapacity(s) {
			h.held[s.Gang.String()], awaitsPods[s.Gang.String()] = true, s.Reason == plan.WaitingForPreemption
		}
	}
	// A plan need not list a reservation while the work that it has waited for terminates.
	maps.DeleteFunc(h.reservations, func(gang string, _ plan.Reservation) bool { return !awaitsPods[gang] })
	for _, r := range p.Reservations {
		h.reservations[r.Gang.String()], h.held[r.Gang.String()] = r, true
	}
}

func waitsWithCapacity(s *plan.Status) bool {
	return slices.Contains([]plan.Reason{
		plan.GangIncomplete, plan.WaitingForPreemption, plan.WaitingForNodes, plan.WaitingForVolumes, plan.BindRejected,
	}, s.Reason)
}
