package state

import (
	"maps"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// Reports is what a manager has learned by polling Ray heads, dcgm-exporter and events. The saved state leaves it out, because the next
// leader can ask again. A simulation cannot, so snapshot files store this value, and the names of its fields must not change.
type Reports struct {
	// Heads is indexed by RayCluster, and GPUs by pod.
	Heads map[types.UID]headReport `json:"heads,omitempty"`
	GPUs  map[types.UID]gpuReport  `json:"gpus,omitempty"`

	PodEvents   map[types.UID]podWarnings        `json:"podEvents,omitempty"`
	OwnerEvents map[types.UID]containers.Warning `json:"ownerEvents,omitempty"`
}

// headReport is the stored form of a rayHead.
type headReport struct {
	State        demand.State           `json:"state"`
	At           time.Time              `json:"at,omitzero"`
	Error        *gcs.StoredError       `json:"error,omitempty"`
	Failed       time.Time              `json:"failed,omitzero"`
	IdleSince    map[string]time.Time   `json:"idleSince,omitempty"`
	BusySince    time.Time              `json:"busySince,omitzero"`
	WaitingSince time.Time              `json:"waitingSince,omitzero"`
	Samples      map[string]demand.Node `json:"samples,omitempty"`
}

// gpuReport is the stored form of an exportedUse.
type gpuReport struct {
	Node        string               `json:"node"`
	Use         snapshot.Use         `json:"use"`
	Utilization snapshot.Utilization `json:"utilization"`
}

// Reports returns the latest reports. Later changes of the cache do not affect the result.
func (c *Cache) Reports() Reports {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := Reports{
		Heads: map[types.UID]headReport{}, GPUs: map[types.UID]gpuReport{},
		PodEvents: maps.Clone(c.podCache.warnings), OwnerEvents: maps.Clone(c.podCache.ownerWarnings),
	}
	for uid, head := range c.headCache.byCluster {
		if rc := c.rayCache.clusters[uid]; rc != nil {
			r.Heads[uid] = head.report(rc)
		}
	}
	for node, uses := range c.gpuCache.exported {
		for uid, u := range uses {
			r.GPUs[uid] = gpuReport{Node: node, Use: u.use, Utilization: u.utilization}
		}
	}
	return r
}

// RestoreReports adds the reports of another manager to a cache that already has the objects.
func (c *Cache) RestoreReports(r Reports) {
	c.changeAll(func() {
		maps.Copy(c.podCache.warnings, r.PodEvents)
		maps.Copy(c.podCache.ownerWarnings, r.OwnerEvents)
		for uid, report := range r.Heads {
			if rc := c.rayCache.clusters[uid]; rc != nil {
				c.headCache.byCluster[uid] = report.head(rc)
			}
		}
		for uid, report := range r.GPUs {
			if c.gpuCache.exported[report.Node] == nil {
				c.gpuCache.exported[report.Node] = map[types.UID]exportedUse{}
			}
			c.gpuCache.exported[report.Node][uid] = exportedUse{measurement: measurement{report.Use, report.Utilization}}
		}
	})
}

// ForgetActivity drops what Ray heads and dcgm-exporter have reported.
func (c *Cache) ForgetActivity() {
	c.change(func() {
		for uid := range c.headCache.byCluster {
			delete(c.headCache.byCluster, uid)
			c.markWorkload(uid)
		}
		for node := range c.gpuCache.exported {
			c.changeMeasurements(node, func() { delete(c.gpuCache.exported, node) })
		}
	})
}

// report leaves out the specs of the samples, which may contain secrets. It therefore keeps only the samples of the current specs.
func (h *rayHead) report(rc *rayv1.RayCluster) headReport {
	r := headReport{
		State: h.status.State, At: h.status.At, Error: gcs.Store(h.status.Err), Failed: h.status.Failed,
		IdleSince: h.idleSince, BusySince: h.busySince, WaitingSince: h.waitingSince, Samples: map[string]demand.Node{},
	}
	for k := range rc.Spec.WorkerGroupSpecs {
		spec := &rc.Spec.WorkerGroupSpecs[k]
		if sample := h.samples[spec.GroupName]; sample.describes(spec) {
			r.Samples[spec.GroupName] = sample.node
		}
	}
	return r
}

func (r headReport) head(rc *rayv1.RayCluster) *rayHead {
	h := &rayHead{
		status:    gcs.HeadStatus{State: r.State, At: r.At, Failed: r.Failed},
		idleSince: r.IdleSince, busySince: r.BusySince, waitingSince: r.WaitingSince, samples: map[string]groupSample{},
	}
	if r.Error != nil {
		h.status.Err = r.Error
	}
	for k := range rc.Spec.WorkerGroupSpecs {
		spec := &rc.Spec.WorkerGroupSpecs[k]
		if node, isKnown := r.Samples[spec.GroupName]; isKnown {
			h.samples[spec.GroupName] = groupSample{node, spec}
		}
	}
	return h
}
