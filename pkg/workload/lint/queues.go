package lint

import (
	"fmt"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

// QueueKeys returns warnings about the labels and annotations of a Queue that capmgr ignores.
func QueueKeys(q *queuev2.Queue) []string {
	m := metadata{q.Labels, q.Annotations}
	guessed := m.checkKeysWithoutDomain([]metadata{m}, true)
	slices.Sort(guessed)
	return append(m.checkKeys(true), guessed...)
}

// QuoteIfInvalid puts quotes around a name that no object can have. Fields such as spec.parentQueue accept any text,
// which could otherwise pass for a part of the message or change how it is displayed.
func QuoteIfInvalid(name string) string {
	if len(validation.IsDNS1123Subdomain(name)) > 0 {
		return strconv.Quote(name)
	}
	return name
}

// QuotaConflict says that the GPU limit of a queue is too low for the quotas that are guaranteed below it.
type QuotaConflict struct {
	// Ancestor is the queue that has the limit.
	Ancestor string
	Limit    float64
	// Quota is the quota of one queue, or the sum for all children of the ancestor if IsSum is true.
	Quota float64
	IsSum bool
}

func (c *QuotaConflict) String() string {
	if c.IsSum {
		return fmt.Sprintf("the quotas of the children of queue %s add up to %.6g GPUs, but its limit is %g, "+
			"so they cannot all get their quota at once", c.Ancestor, c.Quota, c.Limit)
	}
	return fmt.Sprintf("its quota of %g GPUs cannot be guaranteed, because its ancestor %s has a limit of %g", c.Quota, c.Ancestor, c.Limit)
}

// CheckQuota returns why a queue may not get its GPU quota, or nil if its ancestors can honor it. The map has the queues by name, and
// may lack some.
func CheckQuota(q *queuev2.Queue, queues map[string]*queuev2.Queue) *QuotaConflict {
	quota, parent := gpusOf(q).Quota, queues[q.Spec.ParentQueue]
	if quota <= 0 || parent == nil {
		return nil
	}
	seen := map[string]bool{q.Name: true} // The parents may form a cycle.
	for a := parent; a != nil && !seen[a.Name]; a = queues[a.Spec.ParentQueue] {
		seen[a.Name] = true
		if limit := gpusOf(a).Limit; limit != queuev2.Unlimited && quota > limit {
			return &QuotaConflict{Ancestor: a.Name, Limit: limit, Quota: quota}
		}
	}
	return checkSum(parent, q.Name, quota, queues)
}

// CheckChildren returns a conflict if the GPU quotas of a queue's children add up to more than its limit, and nil otherwise.
func CheckChildren(parent *queuev2.Queue, queues map[string]*queuev2.Queue) *QuotaConflict {
	return checkSum(parent, "", 0, queues)
}

// checkSum compares the quotas of a queue's children with its limit. The quota of the child with the given name is passed separately,
// because that child may not have been created yet.
func checkSum(parent *queuev2.Queue, name string, quota float64, queues map[string]*queuev2.Queue) *QuotaConflict {
	for _, child := range queues {
		if child.Spec.ParentQueue == parent.Name && child.Name != name {
			quota += max(0, gpusOf(child).Quota)
		}
	}
	const tolerance = 1e-6 // The sum of fractions is not exact.
	if limit := gpusOf(parent).Limit; limit != queuev2.Unlimited && quota > limit+tolerance {
		return &QuotaConflict{Ancestor: parent.Name, Limit: limit, Quota: quota, IsSum: true}
	}
	return nil
}

func gpusOf(q *queuev2.Queue) queuev2.QueueResource {
	return ptr.Deref(q.Spec.Resources, queuev2.QueueResources{}).GPU
}

// ByName indexes a list of queues.
func ByName(list *queuev2.QueueList) map[string]*queuev2.Queue {
	queues := make(map[string]*queuev2.Queue, len(list.Items))
	for k := range list.Items {
		queues[list.Items[k].Name] = &list.Items[k]
	}
	return queues
}
