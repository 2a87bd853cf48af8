package reference

import (
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// readRayService adds a gang for each cluster of a RayService.
func (c *cluster) readRayService(s *rayv1.RayService) {
	byName := map[string]*gang{}
	for _, rc := range store.Owned[*rayv1.RayCluster](c.world.Objects, s.UID) {
		if !waitsForUser(s, ptr.Deref(rc.Spec.Suspend, false)) {
			g := c.readRayCluster(rc, rc)
			g.workload, g.keepsWork, byName[rc.Name] = "rayservice/"+s.Namespace+"/"+s.Name, true, g
		}
	}
	if pending := byName[s.Status.PendingServiceStatus.RayClusterName]; pending != nil {
		pending.upgrades = byName[s.Status.ActiveServiceStatus.RayClusterName]
	}
}

func (g *gang) isRayService() bool { return strings.HasPrefix(g.workload, "rayservice/") }

// isReplica reports whether a gang is one of the independent replicas of a service.
func (g *gang) isReplica() bool {
	kind, _, _ := strings.Cut(g.workload, "/")
	return slices.Contains([]string{"deployment", "statefulset", "leaderworkerset"}, kind)
}

// mayCauseOutage reports whether a victim has the last replicas of a service, given what else the plan evicts.
func (d *decision) mayCauseOutage(v victim) bool {
	g := v.gang
	switch {
	case g.isRayService():
		return v.takesDownRayService()
	case !g.isReplica() || !v.stopsGang():
		return false
	}
	// The oldest replica counts as the last one. Among equally old ones, capmgr is free to choose, but one of them is always dispensable.
	return !slices.ContainsFunc(d.gangs, func(o *gang) bool {
		return o != g && o.workload == g.workload && d.staysWhole(o) && !o.firstPodCreated().After(g.firstPodCreated())
	})
}

// takesDownRayService reports whether a victim has the minimum of a serving cluster, or the last worker of one of its groups.
func (v victim) takesDownRayService() bool {
	g := v.gang
	isEmptied := func(r *role) bool { return len(r.running) > 0 && len(without(r.running, v.pods)) == 0 }
	return g.isRayService() && g.upgrades == nil && (v.stopsGang() || slices.ContainsFunc(g.roles, isEmptied))
}

// namesNoClass reports whether the owner of a gang has chosen neither its priority nor its preemptibility.
func (g *gang) namesNoClass() bool {
	return g.labels[v1alpha1.PriorityClassLabel] == "" && g.labels[v1alpha1.PreemptibilityLabel] == ""
}

func (g *gang) firstPodCreated() time.Time { return g.running()[0].object.CreationTimestamp.Time }
