package state

import (
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// setServe says how the deployments of Ray Serve are doing. An old report does not show that all replicas run. Neither does one that counts
// a worker whose pod is leaving or gone, which Ray may take a minute to notice.
func setServe(g *snapshot.Gang, rc *rayv1.RayCluster, report *demand.State) {
	serve := &g.Ray.Program.Serve
	serve.IgnoresDrains = (report.Serve.Known || g.Ray.Program.Serves) && !ray.ServeHonorsDrains(rc, report.Version)
	if !report.Serve.Known {
		return
	}
	serve.IsKnown, serve.IsComplete, serve.ShutdownTime = true, report.Serve.Complete && g.Ray.Status.Fresh, report.Serve.ShutdownTime
	staying := map[string]*snapshot.Pod{}
	for _, p := range g.Members {
		if p.RayNode != nil && !p.Terminating {
			staying[p.RayNode.ID] = p
		}
	}
	for _, n := range report.Nodes {
		if p := staying[n.ID]; p != nil {
			p.RayWork.HasLastReplica = n.Work.HasLastReplica
		} else if n.Work.Serves && n.Pod != "" {
			serve.IsComplete = false
		}
	}
}
