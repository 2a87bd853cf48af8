package state

import (
	"cmp"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// setRayProgram says how the program depends on its workers, according to the last answer of the head, however old that is.
func setRayProgram(g *snapshot.Gang, head *rayHead) {
	program, report := &g.Ray.Program, &head.status.State
	setBatches(g, head)
	if program.ToleratesLoss {
		return
	}
	program.IsReported = head.status.Known() && !report.ActorsUnknown
	program.AwaitsFragileWorkers, program.Serves = report.PendingWork.Fragile, report.PendingWork.Serves
	program.HasOnlyHelpers = hasOnlyHelpers(report)
	work, fragileUnits := map[string]demand.Work{}, map[string]bool{}
	for _, n := range report.Nodes {
		work[n.ID] = n.Work
		if n.Work.Fragile && n.Work.Unit != "" {
			fragileUnits[n.Work.Unit] = true
		}
	}
	for _, p := range g.Members {
		if p.RayNode != nil {
			w := work[p.RayNode.ID]
			p.RayWork = snapshot.RayWork{IsFragile: w.Fragile || fragileUnits[w.Unit], Unit: w.Unit}
			program.IsFragile, program.Serves = program.IsFragile || w.Fragile, program.Serves || w.Serves
		}
	}
	joinUnitsOfReplicas(g)
	spreadLossOfNodes(g)
}

// spreadLossOfNodes marks the workers that leave because another one of their unit loses its node. They need successors just as soon.
func spreadLossOfNodes(g *snapshot.Gang) {
	losing := map[string]bool{}
	for _, p := range g.Members {
		if p.LosesNode && p.RayWork.Unit != "" {
			losing[p.RayWork.Unit] = true
		}
	}
	for _, p := range g.Members {
		p.LosesNode = p.LosesNode || (p.Terminating && losing[p.RayWork.Unit])
	}
}

func hasOnlyHelpers(report *demand.State) bool {
	fragile := []demand.Work{report.PendingWork}
	for _, n := range report.Nodes {
		fragile = append(fragile, n.Work)
	}
	fragile = slices.DeleteFunc(fragile, func(w demand.Work) bool { return !w.Fragile })
	return len(fragile) > 0 && !slices.ContainsFunc(fragile, func(w demand.Work) bool { return !w.OnlyHelpers })
}

// joinUnitsOfReplicas makes one unit of those that share a multi-host replica, because its hosts can only leave together.
func joinUnitsOfReplicas(g *snapshot.Gang) {
	firstHosts := map[string]*snapshot.Pod{}
	for _, p := range g.Members {
		if p.Replica == "" || p.RayWork.Unit == "" {
			continue
		}
		firstHosts[p.Replica] = cmp.Or(firstHosts[p.Replica], p)
		from, to := p.RayWork.Unit, firstHosts[p.Replica].RayWork.Unit
		if from == to {
			continue
		}
		for _, other := range g.Members {
			if other.RayWork.Unit == from {
				other.RayWork.Unit = to
			}
		}
	}
}

// setBatches sets which replicas are useful only together. If a program tolerates any number of workers, or its placement group needs more
// than the desired replicas, these still come one by one.
func setBatches(g *snapshot.Gang, head *rayHead) {
	for _, grp := range g.Groups {
		w := grp.Workers
		if w == nil {
			continue
		}
		desired := w.DesiredReplicas
		if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay {
			desired = w.UserMaxReplicas
		}
		for _, batch := range head.needs[grp.Name].Batches {
			if g.Ray.Program.ToleratesLoss || batch.To > desired {
				batch.From = max(batch.From, desired)
			}
			if batch.From < batch.To {
				w.DemandBatches = append(w.DemandBatches, batch)
			}
		}
	}
}

// setDeadline finds the first of KubeRay's clocks that would fail a RayJob.
func (b *rayGangBuilder) setDeadline(g *snapshot.Gang, j *rayv1.RayJob, s ray.Settings) {
	if j.Status.StartTime == nil || g.Suspended || g.Deleted {
		return
	}
	field, limit := ray.DeadlineOf(j)
	if field == "" {
		return
	}
	needsPods := slices.ContainsFunc(b.config.NodeGroups, func(group v1alpha1.NodeGroup) bool { return providerTraits[group.Provider].NeedsPods })
	admission := b.queues.admissionOf(b.queues.queueFor(j.Namespace, s.Queue), s.Annotations)
	keepsPods := needsPods || ray.SuspendOwner(j) != "" || admission == v1alpha1.AdmissionImmediate
	g.Ray.Deadline = snapshot.Deadline{
		Field: field, Since: j.Status.StartTime.Time, At: j.Status.StartTime.Add(limit), CanBeStopped: isSuspendable(j) && !keepsPods,
	}
}

// obstacleOfGuests returns the SuspensionObstacle of the RayJobs that run on a cluster which they do not own, or "" if there are none.
func (c *rayCache) obstacleOfGuests(rc *rayv1.RayCluster) string {
	for uid := range c.jobsBySelector[types.NamespacedName{Namespace: rc.Namespace, Name: rc.Name}] {
		if j := c.jobs[uid]; j != nil && !rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus) {
			return ray.SuspensionObstacle(j)
		}
	}
	return ""
}
