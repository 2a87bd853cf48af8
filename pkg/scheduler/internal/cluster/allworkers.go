package cluster

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// mustNotStartShort reports whether a gang is a RayJob that is about to start, and may need more for that than its minimum.
func mustNotStartShort(g *snapshot.Gang) bool {
	isStarting := g.RunsRayJob() && (g.Ray.NeedsAllPodsToStart || !g.HasRunningPods())
	needsAll := !g.MayStartShort() && slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool { return allPodsOf(&grp) > grp.Min })
	return isStarting && (needsAll || len(g.Ray.FirstRun.Workers) > 0)
}

// allPodsOf returns the pods with which a subgroup starts if nothing is guessed.
func allPodsOf(grp *snapshot.Subgroup) int {
	w := grp.Workers
	if w == nil || w.HasDeclaredMinimum {
		return grp.Min
	}
	return min(w.AskedReplicas(), w.DesiredReplicas) * w.Hosts
}

// requireAllWorkers raises the minimum of the jobs that must not start short, in a copy of the snapshot. The cache cannot do that, because
// the number depends on the limits and the nodes.
func (s *State) requireAllWorkers() {
	if len(s.needingAllWorkers) == 0 {
		return
	}
	s.Snapshot = new(*s.Snapshot)
	s.Snapshot.Gangs = slices.Clone(s.Snapshot.Gangs)
	for _, id := range slices.Sorted(maps.Keys(s.needingAllWorkers)) {
		info := s.Gangs[id]
		s.Current = info.Gang
		g := *info.Gang
		g.Groups = slices.Clone(g.Groups)
		var needed []int
		needed, g.Ray.Net.NeedsSpot = s.podsForStart(info)
		for k, pods := range needed {
			grp := &g.Groups[k]
			if grp.Workers != nil {
				g.Ray.StartsWith += max(pods, grp.Min)
			}
			if pods <= grp.Min {
				continue
			}
			// This also applies to a job that is partly bound, because KubeRay goes on waiting for as long as the replicas are not lowered.
			grp.Workers = new(*grp.Workers)
			grp.Workers.MinReplicas = grp.Workers.ReplicasFor(pods)
			if len(info.Running) == 0 || runningIn(info, grp) < pods {
				grp.Min, grp.Workers.AddedForStart = pods, pods-grp.Min
				g.BelowMinimumSince = cmp.Or(g.BelowMinimumSince, s.partlyBoundSince(info))
			}
		}
		s.replaceGang(&g)
	}
}

func runningIn(g *gang.Info, grp *snapshot.Subgroup) (n int) {
	for _, p := range g.Running {
		if p.Group == grp.Name {
			n++
		}
	}
	return n
}

// partlyBoundSince returns when a job last gained or lost a pod, or zero if it has none on a node. Its program has not begun, so it is
// stopped like any gang that has never had its minimum, unless the rest is on its way.
func (s *State) partlyBoundSince(g *gang.Info) (since time.Time) {
	lostAt := s.Snapshot.Losses[g.ReplacedBy()].GoneAt()
	for _, p := range g.Running {
		since = times.Latest(since, times.Latest(cmp.Or(p.Started, s.Snapshot.Now), lostAt)) // A binding may not be confirmed yet.
	}
	return since
}

// podsForStart returns how many pods each subgroup needs for the start. A job that runs again gets no fewer than it had, even if it has
// to wait for money. needsSpot is true if only the Spot nodes that it had make that affordable.
func (s *State) podsForStart(g *gang.Info) (pods []int, needsSpot bool) {
	pods = make([]int, len(g.Groups))
	if !g.MayStartShort() {
		pods = s.mostPodsOf(s.Snapshot, g, allPodsOf)
	}
	first := g.Ray.FirstRun
	if len(first.Workers) == 0 {
		return pods, false
	}
	asBefore := func(grp *snapshot.Subgroup) int {
		if w := grp.Workers; w != nil {
			return max(grp.Min, min(first.Workers[grp.Name], min(w.AskedReplicas(), w.DesiredReplicas)*w.Hosts)/w.Hosts*w.Hosts)
		}
		return grp.Min
	}
	withSpot := *g.Gang
	withSpot.Ray.Net.NeedsSpot = first.HadSpot
	for k, had := range s.mostPodsOf(withoutHourlyBudgets(s.Snapshot), gang.New(&withSpot), asBefore) {
		if had > pods[k] {
			pods[k], needsSpot = had, first.HadSpot
		}
	}
	return pods, needsSpot
}

// withoutHourlyBudgets returns a shallow copy of a snapshot in which money is no obstacle.
func withoutHourlyBudgets(s *snapshot.Snapshot) *snapshot.Snapshot {
	s = new(*s)
	s.Limits.MaxHourlyCost, s.PurchaseLimits = nil, maps.Clone(s.PurchaseLimits)
	for name, limits := range s.PurchaseLimits {
		if limits.MaxHourlyCost != nil { // Without the budget, the default limits that it replaces would apply again.
			limits.MaxHourlyCost = new(snapshot.Dollars(math.MaxInt64 / 2))
			s.PurchaseLimits[name] = limits
		}
	}
	if s.DefaultPurchaseLimits != nil {
		s.DefaultPurchaseLimits = new(*s.DefaultPurchaseLimits)
		s.DefaultPurchaseLimits.MaxHourlyCost = nil
	}
	return s
}

// mostPodsOf returns how many of its wanted pods each subgroup could have if the gang were alone in the cluster. Waiting for more would
// never end.
func (s *State) mostPodsOf(limits *snapshot.Snapshot, g *gang.Info, wanted func(*snapshot.Subgroup) int) (most []int) {
	mostInAll := -1
	for cluster := range scaling.EmptyClusters(limits, s.Nodes, g.Gang, s.Queues.Path) {
		pods, lacksNodes := s.fill(cluster, g, wanted)
		if !lacksNodes {
			return pods
		}
		inAll := 0
		for _, n := range pods {
			inAll += n
		}
		if inAll > mostInAll {
			most, mostInAll = pods, inAll
		}
	}
	return most
}

// fill adds a gang's minimum to an empty cluster, and then a replica of each worker group in turn, as far as its queue allows. A
// subgroup whose minimum does not fit gets no pods.
func (s *State) fill(cluster *scaling.EmptyCluster, g *gang.Info, wanted func(*snapshot.Subgroup) int) (pods []int, lacksNodes bool) {
	var request snapshot.Resources
	var growing []int
	for k, grp := range g.Groups {
		needed := grp.Min
		if grp.NotElastic { // The submitter is no part of the minimum, but the job does not start without it.
			needed = grp.Desired
		}
		request = request.Add(grp.Template.Request.Times(int64(needed)))
		if !cluster.Add(grp.Template, needed) {
			pods, lacksNodes = append(pods, 0), true
			continue
		}
		pods, growing = append(pods, grp.Min), append(growing, k)
	}
	for ; len(growing) > 0; growing = growing[1:] {
		k := growing[0]
		grp := &g.Groups[k]
		if pods[k] >= wanted(grp) {
			continue
		}
		more := request.Add(grp.Template.Request.Times(int64(grp.Workers.Hosts)))
		switch {
		case s.Queues.Exceeded(g, more, queue.Nothing) != nil:
		case !cluster.Add(grp.Template, grp.Workers.Hosts):
			lacksNodes = true
		default:
			request, pods[k], growing = more, pods[k]+grp.Workers.Hosts, append(growing, k)
		}
	}
	return pods, lacksNodes
}
