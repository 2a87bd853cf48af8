package judge

import (
	"cmp"
	"slices"
	"time"
)

const (
	day = 24 * time.Hour
	// noticeTime is how long capmgr may take to find out that attempts keep failing. Each node group gets its turn first.
	noticeTime = 2 * time.Hour
	// maxDailyWaste is how many dollars a day the instances that never join may cost after that.
	maxDailyWaste = 25
	// maxStalled is for how long a workload may hold GPUs without becoming ready, over all its attempts.
	maxStalled = 8 * time.Hour
	// maxEmpty is how long a billed node may stay empty. It may be kept for half an hour for a retry, and then as spare capacity.
	maxEmpty = 90 * time.Minute
	// clearlyHigher is the ratio of two bills that another order of the same jobs does not explain.
	clearlyHigher = 1.1
)

// money is what the judge remembers about instances.
type money struct {
	bill Bill
	// failingSince is when the first instance went without having joined. It is zero again once one joins.
	failingSince time.Time
	// failedAt is when the last such instance went.
	failedAt time.Time
	wasted   []waste
	// emptySince is since when each instance has been without pods.
	emptySince map[string]time.Time
	// quietSince is when the quiet day began.
	quietSince time.Time
	// quietLaunches counts the instances that have been launched on that day since a pod last started.
	quietLaunches int
}

type waste struct {
	at      time.Time
	dollars float64
}

// Bill is what a history has cost.
type Bill struct {
	Dollars float64
	// GPUHours adds up the time of ready pods.
	GPUHours float64
	// Moves counts the pods that capmgr has stopped on sound and current nodes, for no other workload.
	Moves int
}

// Bill returns the totals so far.
func (j *Guarantees) Bill() Bill { return j.money.bill }

// CompareWith objects if the history has cost clearly more than the same one without optional moves, both in all and for each GPU-hour.
func (j *Guarantees) CompareWith(unmoved Bill) {
	if b := j.Bill(); b.Dollars > clearlyHigher*unmoved.Dollars*max(1, b.GPUHours/unmoved.GPUHours) {
		j.violated(DoesNoHarm, "moves raise the bill", "%.0f GPU-hours cost $%.0f with %d moves, and %.0f cost $%.0f without",
			b.GPUHours, b.Dollars, b.Moves, unmoved.GPUHours, unmoved.Dollars)
	}
}

// BeginQuietDay says that from now on nothing is submitted or changed, and nothing goes wrong.
func (j *Guarantees) BeginQuietDay(now time.Time) { j.money.quietSince = now }

func (v *view) machine(id string) *machine {
	if k := slices.IndexFunc(v.machines, func(m *machine) bool { return m.ID == id }); k >= 0 {
		return v.machines[k]
	}
	return nil
}

func (j *Guarantees) checkInstances() {
	a, hours := &j.money, j.since(j.before.Now).Hours()
	a.bill.GPUHours += hours * total(only(j.before.pods, (*pod).isReady), gpusOf)
	for _, m := range j.before.machines {
		if a.bill.Dollars += hours * dollars(m.whole()); m.Node != nil {
			continue
		}
		if now := j.now.machine(m.ID); now == nil && j.since(m.Launched) >= returnTime {
			j.addWaste(m)
		} else if now != nil && now.Node != nil {
			a.failingSince, j.health.concealed = time.Time{}, ""
		}
	}
	j.checkEmptyNodes()
	if !a.quietSince.IsZero() {
		j.checkRest()
	}
}

func (j *Guarantees) addWaste(m *machine) {
	a := &j.money
	a.failedAt = j.now.Now
	if j.health.concealed != "" {
		j.violated(HonestHealth, calledHealthy, "%s", j.health.concealed)
	}
	if j.track(&a.failingSince, true); j.since(a.failingSince) < noticeTime {
		return
	}
	a.wasted = append(a.wasted, waste{j.now.Now, j.since(m.Launched).Hours() * dollars(m.whole())})
	a.wasted = slices.DeleteFunc(a.wasted, func(w waste) bool { return j.since(w.at) > day })
	if sum := total(a.wasted, func(w waste) float64 { return w.dollars }); sum > maxDailyWaste {
		j.violated(DoesNoHarm, "failing launches stay expensive", "no instance has joined for %s, and the last %d of them have cost $%.0f",
			formatDuration(j.since(a.failingSince)), len(a.wasted), sum)
	}
}

// checkEmptyNodes objects to billed nodes that stay empty.
func (j *Guarantees) checkEmptyNodes() {
	before := j.money.emptySince
	j.money.emptySince = map[string]time.Time{}
	for _, m := range j.now.machines {
		if len(m.pods) > 0 || m.staysAnyway || m.Node == nil {
			continue
		}
		since := cmp.Or(before[m.ID], j.now.Now)
		if j.money.emptySince[m.ID] = since; j.since(since) > maxEmpty {
			j.violated(DoesNoHarm, "a node stays empty", "%s has been empty for %s", m.ID, formatDuration(j.since(since)))
		}
	}
}

// checkRest objects to purchases that go on although no pod starts on a quiet day.
func (j *Guarantees) checkRest() {
	a := &j.money
	if slices.ContainsFunc(j.now.pods, func(p *pod) bool { return p.isNew }) {
		a.quietLaunches = 0
	}
	a.quietLaunches += count(j.now.machines, func(m *machine) bool { return j.before.machine(m.ID) == nil })
	if a.quietLaunches > 2*max(1, len(j.now.machines), len(j.now.pods)) {
		j.violated(DoesNoHarm, "the cluster does not come to rest", "%d instances were launched, and no pod has started", a.quietLaunches)
	}
}

// checkMoves keeps track of the size of a workload for countMove, and objects if capmgr keeps stopping its pods on a quiet day.
func (j *Guarantees) checkMoves(w *workload, isByCapmgr bool) {
	w.moves = slices.DeleteFunc(w.moves, func(at time.Time) bool { return j.since(at) >= day })
	isWatched := slices.ContainsFunc(j.stops, func(s *stop) bool { return s.victim == w })
	if len(w.moves) == 0 && w.quietStops == 0 && !isWatched {
		w.mostPods = 0
	}
	w.mostPods = max(w.mostPods, count(w.pods, holdsGPUs))
	if !isByCapmgr { // The replicas that take the place of these are new ones, which have not been moved yet.
		w.moves = w.moves[min(len(w.moves), count(w.stopped, holdsGPUs)):]
		return
	}
	if j.since(j.money.quietSince) > noticeTime {
		w.quietStops += count(w.stopped, holdsGPUs)
	}
	if w.quietStops > 2*w.mostPods {
		j.violated(DoesNoHarm, "the cluster does not come to rest", "%d pods of %s were stopped on a quiet day", w.quietStops, w.GetName())
	}
}

// countMove counts the pods that capmgr has stopped for nobody. Replicas have no identity, so a service may have one move a day for each.
func (j *Guarantees) countMove(s *stop) {
	w := s.victim
	for range only(s.pods, (*pod).isReady) {
		w.moves = append(w.moves, s.after.Now)
		j.money.bill.Moves++
	}
	if hasVersions(w.Object) && len(w.moves) > w.mostPods {
		j.violated(DoesNoHarm, "a replica moves more than once a day", "the %d replicas of %s were moved %d times in %s",
			w.mostPods, w.GetName(), len(w.moves), formatDuration(j.since(w.moves[0])))
	}
}

// checkProgress objects if GPUs are billed for long for a workload that does not start.
func (j *Guarantees) checkProgress(w *workload) {
	worksAgain := j.since(w.workingSince) > returnTime && !slices.ContainsFunc(w.pods, (*pod).hasRestarted)
	w.hasCrashed = slices.ContainsFunc(w.stopped, (*pod).hasRestarted) || (w.hasCrashed && !worksAgain)
	if !w.workingSince.IsZero() {
		w.stalled = 0
	} else if !w.stalledSince.IsZero() {
		w.stalled += j.since(j.before.Now)
	}
	if j.track(&w.stalledSince, slices.ContainsFunc(w.pods, (*pod).isStalled)); w.stalled > maxStalled {
		j.violated(DoesNoHarm, "failing starts stay expensive", "%s has held GPUs for %s without starting", w.GetName(), formatDuration(w.stalled))
	}
}
