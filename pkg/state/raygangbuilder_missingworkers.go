package state

import (
	"cmp"
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// KubeRay creates workers one by one. The decision plans for those that are still missing, so that a growing group
// gets its nodes in one purchase. This file finds the signs that they will not come.

// setMissingWorkers records how many pods each worker group is missing, and since when. It must run after the gated pods have been removed
// from the gang.
func (b *rayGangBuilder) setMissingWorkers(g *snapshot.Gang) {
	if g.Ray.Cluster.UID == "" || g.Suspended {
		return
	}
	existing := map[string]int{}
	for _, p := range g.Members {
		existing[p.Group]++
	}
	before := b.last.gang(string(g.ID))
	for k := range g.Groups {
		grp, w := &g.Groups[k], g.Groups[k].Workers
		if w == nil || existing[grp.Name] >= w.AskedReplicas()*w.Hosts {
			continue
		}
		w.Missing, w.MissingSince = w.AskedReplicas()*w.Hosts-existing[grp.Name], b.snapshot.Now
		switch {
		case before == nil:
			// A restart of the manager is no sign that the pods are closer to being created, so the wait does not begin again.
			w.MissingSince = slices.MaxFunc([]time.Time{g.Created, w.LastScaleUp}, time.Time.Compare)
		case missingWorkers(before, grp.Name) == w.Missing:
			w.MissingSince = before.Group(grp.Name).Workers.MissingSince
		}
		w.Withheld = grp.Gated || g.Ray.CreationError != "" || b.podsWillNotArrive(types.UID(g.Ray.Cluster.UID), w.Index)
	}
}

// podsWillNotArrive reports whether the missing pods of a worker group will not reach capmgr, because its template has scheduling gates, or
// because they go to another scheduler. A pod that another scheduler has bound may be older than capmgr, so it is no proof by itself.
func (b *rayGangBuilder) podsWillNotArrive(cluster types.UID, index int) bool {
	rc, w := b.ray.clusters[cluster], b.index.byKey[cluster]
	spec := &rc.Spec.WorkerGroupSpecs[index]
	goesElsewhere := func(p *pod) bool {
		if p.ours || p.object.Labels[ray.GroupLabel] != spec.GroupName {
			return false
		}
		return p.object.Spec.NodeName == "" || !b.getsPodsOf(rc, &spec.Template)
	}
	return len(spec.Template.Spec.SchedulingGates) > 0 || (w != nil && slices.ContainsFunc(w.pods, goesElsewhere))
}

func missingWorkers(g *snapshot.Gang, group string) int {
	if grp := g.Group(group); grp != nil && grp.Workers != nil {
		return grp.Workers.Missing
	}
	return 0
}

// maxCreationError limits the length of an error that goes into a status.
const maxCreationError = 500

// creationError returns why KubeRay could not create a pod of a RayCluster the last time that it tried, for example
// because of a ResourceQuota. It returns "" if nothing was refused.
func creationError(rc *rayv1.RayCluster) string {
	c := meta.FindStatusCondition(rc.Status.Conditions, string(rayv1.RayClusterReplicaFailure))
	if c == nil || c.Status != metav1.ConditionTrue || !strings.HasPrefix(c.Reason, "FailedCreate") {
		return ""
	}
	// KubeRay repeats the reason in the first line of the message.
	text := strings.Join(strings.Fields(strings.TrimPrefix(c.Message, c.Reason)), " ")
	return cmp.Or(strings.ToValidUTF8(text[:min(len(text), maxCreationError)], ""), c.Reason)
}
