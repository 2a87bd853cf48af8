package state

import (
	"cmp"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// queueCache has the queues.
type queueCache struct {
	byName    map[string]*queuev2.Queue
	changed   bool
	published []*snapshot.Queue // in the last snapshot, by name
}

func newQueueCache() queueCache { return queueCache{byName: map[string]*queuev2.Queue{}} }

func (c *Cache) setQueue(q *queuev2.Queue) {
	old := c.queues.byName[q.Name]
	c.queues.byName[q.Name], c.queues.changed = q, true
	if old == nil || old.Spec.ParentQueue != q.Spec.ParentQueue {
		c.markRayJobs()
	}
}

func (c *Cache) removeQueue(q *queuev2.Queue) {
	delete(c.queues.byName, q.Name)
	c.queues.changed = true
	c.markRayJobs()
}

// markRayJobs marks all RayJobs as changed: whether one starts suspended may depend on the ancestors of its queue.
func (c *Cache) markRayJobs() {
	for uid := range c.ray.jobs {
		c.markWorkload(uid)
	}
}

// addQueues adds the queues. Equal queues keep their pointers, and an equal list too: the scheduler starts over when
// the list changes.
func (b *builder) addQueues() {
	queues := &b.cache.queues
	if queues.changed {
		queues.changed = false
		list := b.convertQueues()
		for k, q := range list {
			if old := find(queues.published, q.Name, queueName); old != nil && reflect.DeepEqual(old, q) {
				list[k] = old
			}
		}
		if !slices.Equal(queues.published, list) {
			queues.published = list
		}
	}
	b.snapshot.Queues = queues.published
}

// convertQueues converts the queues from KAI's units: GPUs, millicores and 10^6 bytes. -1 is unlimited. An unset field
// is 0: a limit that allows nothing, or no quota or weight.
func (b *builder) convertQueues() []*snapshot.Queue {
	var queues []*snapshot.Queue
	for name, q := range b.cache.queues.byName {
		out := &snapshot.Queue{
			Name:              name,
			UID:               string(q.UID),
			Parent:            q.Spec.ParentQueue,
			Created:           q.CreationTimestamp.Time,
			Priority:          q.Spec.EffectivePriority(),
			PreemptMinRuntime: duration(q.Spec.PreemptMinRuntime),
			ReclaimMinRuntime: duration(q.Spec.ReclaimMinRuntime),
			Namespaces:        allowedNamespaces(q.Annotations),
			Invalid:           b.invalidAncestors(q),
		}
		out.Scaling = annotatedLimits(q.Annotations, b.cache.config.NodeGroups)
		if out.Invalid == "" {
			out.DisruptionBudgetTimeout = b.disruptionBudgetTimeout(q)
			b.setReclaim(out)
		}
		if c := b.cache.config.Queues[name]; c.ReserveAfter != nil && c.ReserveFor != nil {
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

// defaultDisruptionBudgetTimeout applies where neither a queue nor an ancestor has another value.
const defaultDisruptionBudgetTimeout = time.Hour

// disruptionBudgetTimeout returns the value of a queue or of its nearest ancestor that has one.
func (b *builder) disruptionBudgetTimeout(q *queuev2.Queue) *time.Duration {
	for ; q != nil; q = b.cache.queues.byName[q.Spec.ParentQueue] {
		if d := b.cache.config.Queues[q.Name].DisruptionBudgetTimeout; d != nil {
			return &d.Duration
		}
	}
	return new(defaultDisruptionBudgetTimeout)
}

// allowedNamespaces returns the namespaces that may use a queue, sorted; nil for all.
func allowedNamespaces(annotations map[string]string) []string {
	text, set := annotations[v1alpha1.AllowedNamespacesAnnotation]
	if !set {
		return nil
	}
	names := []string{}
	for name := range strings.SplitSeq(text, ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func duration(d *metav1.Duration) *time.Duration {
	if d == nil {
		return nil
	}
	return &d.Duration
}

// invalidAncestors returns what is wrong with the ancestors of a queue, "" if nothing is.
func (b *builder) invalidAncestors(q *queuev2.Queue) string {
	seen := map[string]bool{q.Name: true}
	for parent := q.Spec.ParentQueue; parent != ""; {
		p := b.cache.queues.byName[parent]
		switch {
		case p == nil:
			return "its ancestor " + parent + " does not exist"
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

// Defaults of the protection of running work from gangs that are owed a fair share.
const (
	defaultReclaimWaitFactor = 3

	// After the timeout, a gang evicts whatever its victims lose. In a long overload, many gangs wait for half a day,
	// so a timeout of that order destroys a large part of all work.
	defaultReclaimTimeout = 7 * 24 * time.Hour
)

// setReclaim sets that protection for a queue with valid ancestors: each field from the nearest one that has it.
func (b *builder) setReclaim(out *snapshot.Queue) {
	var factor *int32
	var timeout *metav1.Duration
	config, queues := b.cache.config, b.cache.queues.byName
	for q := queues[out.Name]; q != nil; q = queues[q.Spec.ParentQueue] {
		factor = cmp.Or(factor, config.Queues[q.Name].ReclaimWaitFactor)
		timeout = cmp.Or(timeout, config.Queues[q.Name].ReclaimTimeout)
	}
	out.ReclaimWaitFactor = int(ptr.Deref(cmp.Or(factor, config.Defaults.ReclaimWaitFactor), defaultReclaimWaitFactor))
	out.ReclaimTimeout = ptr.Deref(duration(cmp.Or(timeout, config.Defaults.ReclaimTimeout)), defaultReclaimTimeout)
}
