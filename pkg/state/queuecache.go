package state

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/configured"
	"github.com/capmgr/capmgr/pkg/state/memory"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// queueCache holds the queues.
type queueCache struct {
	*tracker
	*settings
	ray *rayCache

	byName    map[string]*queuev2.Queue
	claimants map[string][]string // See lint.Claimants.
	published []*snapshot.Queue   // The queues in the last snapshot, sorted by name.
	outdated  bool                // A queue has changed since the last snapshot.
}

func newQueueCache(t *tracker, s *settings, ray *rayCache) *queueCache {
	return &queueCache{tracker: t, settings: s, ray: ray, byName: map[string]*queuev2.Queue{}}
}

func (c *queueCache) setQueue(q *queuev2.Queue) {
	old := c.byName[q.Name]
	c.byName[q.Name], c.outdated = q, true
	c.updateClaims(old, q)
	if old == nil || old.Spec.ParentQueue != q.Spec.ParentQueue {
		c.ray.markRayJobs()
	}
}

func (c *queueCache) removeQueue(q *queuev2.Queue) {
	old := c.byName[q.Name]
	delete(c.byName, q.Name)
	c.updateClaims(old, nil)
	c.outdated = true
	c.ray.markRayJobs()
}

// addTo adds the queues to a snapshot. The scheduler starts over whenever the list changes, so queues that are unchanged keep
// their pointers, and so does the list.
func (c *queueCache) addTo(snap *snapshot.Snapshot, m *memory.Memory) {
	if c.outdated {
		c.outdated = false
		list := c.convertQueues()
		m.CompleteQueues(list, snap.Now)
		for k, q := range list {
			if old := find(c.published, q.Name, queueName); old != nil && reflect.DeepEqual(old, q) {
				list[k] = old
			}
		}
		if !slices.Equal(c.published, list) {
			c.stale.all = c.stale.all || changesDefaultQuota(c.published, list, c.config.DefaultQueue)
			c.published = list
		}
	}
	snap.Queues = c.published
}

// convertQueues converts the queues from the units of KAI Scheduler, which are GPUs, millicores and 10^6 bytes. As there, -1 means
// unlimited and a missing field means 0, so a missing limit allows nothing.
func (c *queueCache) convertQueues() []*snapshot.Queue {
	var queues []*snapshot.Queue
	for name, q := range c.byName {
		out := &snapshot.Queue{
			Name:              name,
			UID:               string(q.UID),
			Parent:            q.Spec.ParentQueue,
			Created:           q.CreationTimestamp.Time,
			Priority:          q.Spec.EffectivePriority(),
			PreemptMinRuntime: duration(q.Spec.PreemptMinRuntime),
			ReclaimMinRuntime: duration(q.Spec.ReclaimMinRuntime),
			Namespaces:        lint.AllowedNamespaces(q),
			ClaimsNamespaces:  len(lint.ClaimedNamespaces(q)) > 0,
			Pause:             pauseIn(q.Annotations),
			Warnings:          lint.QueueKeys(q),
			Invalid:           c.invalidAncestors(q),
			SmallFirst:        c.config.Scheduling.QueueOrder == v1alpha1.SmallFirst,
		}
		out.UnscheduledNamespaces = lint.UnscheduledNamespaces(q, c.config)
		out.Scaling = configured.AnnotatedLimits(q.Annotations, c.config)
		out.MonthlyBudget = configured.AnnotatedBudget(q.Annotations)
		out.GPUModels, out.InvalidGPUModels = annotatedGPUModels(q)
		if out.Invalid == "" {
			out.DisruptionBudgetTimeout = c.disruptionBudgetTimeout(q)
			c.setReclaim(out)
			out.IdlePolicy = c.idlePolicy(q)
		}
		if c := c.config.Queues[name]; c.ReserveAfter != nil && c.ReserveFor != nil {
			out.ReserveAfter, out.ReserveFor = c.ReserveAfter.Duration, c.ReserveFor.Duration
		}
		if r := q.Spec.Resources; r == nil {
			out.Invalid = "spec.resources is missing"
		} else {
			convert := resourceConverter{queue: out}
			out.Quota = convert.limit("quota", r.GPU.Quota, r.CPU.Quota, r.Memory.Quota)
			out.Limit = convert.limit("limit", r.GPU.Limit, r.CPU.Limit, r.Memory.Limit)
			out.Weight = snapshot.Resources{
				MilliGPU: convert.number("gpu.overQuotaWeight", r.GPU.OverQuotaWeight, 1000),
				MilliCPU: convert.number("cpu.overQuotaWeight", r.CPU.OverQuotaWeight, 1000),
				Memory:   convert.number("memory.overQuotaWeight", r.Memory.OverQuotaWeight, 1000),
			}
		}
		queues = append(queues, out)
	}
	slices.SortFunc(queues, func(x, y *snapshot.Queue) int { return strings.Compare(x.Name, y.Name) })
	return queues
}

// disruptionBudgetTimeout returns the value of a queue or of its nearest ancestor that has one.
func (c *queueCache) disruptionBudgetTimeout(q *queuev2.Queue) *time.Duration {
	for ; q != nil; q = c.byName[q.Spec.ParentQueue] {
		if d := c.config.Queues[q.Name].DisruptionBudgetTimeout; d != nil {
			return &d.Duration
		}
	}
	return new(v1alpha1.DefaultDisruptionBudgetTimeout)
}

func duration(d *metav1.Duration) *time.Duration {
	if d == nil {
		return nil
	}
	return &d.Duration
}

// invalidAncestors returns what is wrong with the ancestors of a queue, or "" if nothing is.
func (c *queueCache) invalidAncestors(q *queuev2.Queue) string {
	seen := map[string]bool{q.Name: true}
	for parent := q.Spec.ParentQueue; parent != ""; {
		p := c.byName[parent]
		switch {
		case p == nil:
			return "its ancestor " + lint.QuoteIfInvalid(parent) + " does not exist"
		case seen[parent]:
			return "its parents form a cycle through " + parent
		}
		seen[parent] = true
		parent = p.Spec.ParentQueue
	}
	return ""
}

// resourceConverter converts the amounts of a queue, and sets Invalid to the first one that is out of range.
type resourceConverter struct{ queue *snapshot.Queue }

func (r resourceConverter) limit(field string, gpu, cpu, memory float64) snapshot.ResourceLimit {
	return snapshot.ResourceLimit{
		MilliGPU: r.numberOrUnlimited("gpu."+field, gpu, 1000),
		MilliCPU: r.numberOrUnlimited("cpu."+field, cpu, 1),
		Memory:   r.numberOrUnlimited("memory."+field, memory, 1e6),
	}
}

func (r resourceConverter) numberOrUnlimited(field string, value, unit float64) int64 {
	if value == queuev2.Unlimited {
		return snapshot.Unlimited
	}
	return r.number(field, value, unit)
}

// maxAmount is larger than any cluster, and small enough that sums do not overflow.
const maxAmount = 1 << 60

func (r resourceConverter) number(field string, value, unit float64) int64 {
	if value < 0 || math.IsNaN(value) || value*unit >= maxAmount {
		if r.queue.Invalid == "" {
			r.queue.Invalid = "spec.resources." + field + " must be -1 or a number from 0 up"
		}
		return 0
	}
	return int64(math.Round(value * unit))
}

// setReclaim sets ReclaimWaitFactor and ReclaimTimeout. Each comes from the nearest queue that has it, so the ancestors must be valid.
func (c *queueCache) setReclaim(out *snapshot.Queue) {
	var factor *int32
	var timeout *metav1.Duration
	config, queues := c.config, c.byName
	for q := queues[out.Name]; q != nil; q = queues[q.Spec.ParentQueue] {
		factor = cmp.Or(factor, config.Queues[q.Name].ReclaimWaitFactor)
		timeout = cmp.Or(timeout, config.Queues[q.Name].ReclaimTimeout)
	}
	out.ReclaimWaitFactor = int(*cmp.Or(factor, config.Defaults.ReclaimWaitFactor))
	out.ReclaimTimeout = cmp.Or(timeout, config.Defaults.ReclaimTimeout).Duration
}

// Queues returns the event handler for queues.
func (c *queueCache) Queues() cache.ResourceEventHandler {
	return handler(func(q *queuev2.Queue) {
		c.change(func() { c.setQueue(q) })
	}, func(q *queuev2.Queue) {
		c.change(func() { c.removeQueue(q) })
	})
}

// Queue returns the latest known version of a queue, or nil if there is none.
func (c *queueCache) Queue(name string) *queuev2.Queue {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byName[name]
}

// StartsSuspended reports whether a RayJob of a queue with these annotations waits suspended until it is admitted.
func (c *queueCache) StartsSuspended(queue string, annotations map[string]string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.admissionOf(queue, annotations) == v1alpha1.AdmissionSuspendUntilAdmitted
}

// admissionOf reads the annotation of the RayJob, or else the configuration of its queue and then of the queue's
// ancestors.
func (c *queueCache) admissionOf(queue string, annotations map[string]string) string {
	admission := v1alpha1.Annotation(annotations, v1alpha1.AdmissionAnnotation)
	if admission != v1alpha1.AdmissionImmediate && admission != v1alpha1.AdmissionSuspendUntilAdmitted {
		admission = "" // The webhook warns about other values.
	}
	queue = cmp.Or(queue, c.config.DefaultQueue)
	for seen := map[string]bool{}; admission == "" && queue != "" && !seen[queue]; {
		seen[queue] = true
		admission = c.config.Queues[queue].Admission
		q := c.byName[queue]
		if q == nil {
			break
		}
		queue = q.Spec.ParentQueue
	}
	return admission
}

// LimitsNewNodes reports whether the number of new nodes per hour is limited, for the cluster or any queue.
func (c *queueCache) LimitsNewNodes() bool {
	limits := func(s *v1alpha1.Scaling) bool { return s != nil && s.MaxNewNodesPerHour != nil }
	if c.config.Limits.MaxNewNodesPerHour != nil || limits(c.config.Defaults.Scaling) {
		return true
	}
	for _, q := range c.config.Queues {
		if limits(q.Scaling) {
			return true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.published, func(q *snapshot.Queue) bool {
		return q.Scaling != nil && q.Scaling.MaxNewNodesPerHour != nil
	})
}
