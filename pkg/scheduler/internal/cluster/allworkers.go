package cluster

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// mustNotStartShort reports whether a gang is a RayJob without a safety net that is about to start, and has replicas above its minimum.
func mustNotStartShort(g *snapshot.Gang) bool {
	return !g.AllowsGuesses() && (g.Ray.NeedsAllPodsToStart || !g.HasRunningPods()) &&
		slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool { return allPodsOf(&grp) > grp.Min })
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
		for k, pods := range s.mostPodsOf(info) {
			grp := &g.Groups[k]
			if pods <= grp.Min {
				continue
			}
			// The minimum of a bound gang never rises, but KubeRay goes on waiting for as long as the replicas are not lowered.
			grp.Workers = new(*grp.Workers)
			grp.Workers.MinReplicas = grp.Workers.ReplicasFor(pods)
			if len(info.Running) == 0 {
				grp.Min = pods
			}
		}
		s.replaceGang(&g)
	}
}

// mostPodsOf returns how many of its pods each subgroup could have if the gang were alone in the cluster. Waiting for more would never end.
func (s *State) mostPodsOf(g *gang.Info) (most []int) {
	mostInAll := -1
	for cluster := range scaling.EmptyClusters(s.Snapshot, s.Nodes, g.Gang, s.Queues.Path) {
		pods, lacksNodes := s.fill(cluster, g)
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

// fill adds a gang's minimum to an empty cluster, and then a replica of each worker group in turn, as far as its queue allows.
func (s *State) fill(cluster *scaling.EmptyCluster, g *gang.Info) (pods []int, lacksNodes bool) {
	var request snapshot.Resources
	var growing []int
	for k, grp := range g.Groups {
		needed := grp.Min
		if grp.NotElastic { // The submitter is no part of the minimum, but the job does not start without it.
			needed = grp.Desired
		}
		lacksNodes = !cluster.Add(grp.Template, needed) || lacksNodes
		request = request.Add(grp.Template.Request.Times(int64(needed)))
		pods, growing = append(pods, grp.Min), append(growing, k)
	}
	for ; len(growing) > 0; growing = growing[1:] {
		k := growing[0]
		grp := &g.Groups[k]
		if pods[k] >= allPodsOf(grp) {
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
