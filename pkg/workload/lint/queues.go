package lint

import (
	"fmt"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/models"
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

// QueueGPUs has what the check of quotas needs to know about a queue. A negative amount is unlimited.
type QueueGPUs struct {
	Parent       string
	Quota, Limit float64
}

// Quotas checks whether the limits in a tree of queues leave room for the GPU quotas below them.
type Quotas struct {
	queues     map[string]QueueGPUs
	ofChildren map[string]float64
}

// NewQuotas takes the queues by name. Some ancestors may be missing.
func NewQuotas(queues map[string]QueueGPUs) Quotas {
	sums := map[string]float64{}
	for _, q := range queues {
		sums[q.Parent] += max(0, q.Quota)
	}
	return Quotas{queues, sums}
}

// QuotasOf is NewQuotas for Queue objects.
func QuotasOf(objects map[string]*queuev2.Queue) Quotas {
	queues := make(map[string]QueueGPUs, len(objects))
	for name, q := range objects {
		gpus := ptr.Deref(q.Spec.Resources, queuev2.QueueResources{}).GPU
		queues[name] = QueueGPUs{q.Spec.ParentQueue, gpus.Quota, gpus.Limit}
	}
	return NewQuotas(queues)
}

// Check returns why a queue may not get its GPU quota, or nil if its ancestors can honor it.
func (t Quotas) Check(name string) *QuotaConflict {
	q := t.queues[name]
	if q.Quota <= 0 {
		return nil
	}
	seen := map[string]bool{name: true} // The parents may form a cycle.
	for ancestor := q.Parent; !seen[ancestor]; ancestor = t.queues[ancestor].Parent {
		seen[ancestor] = true
		if t.exceedsLimit(ancestor, q.Quota) {
			return &QuotaConflict{Ancestor: ancestor, Limit: t.queues[ancestor].Limit, Quota: q.Quota}
		}
	}
	return t.CheckChildren(q.Parent)
}

// CheckChildren returns a conflict if the GPU quotas of a queue's children add up to more than its limit, and nil otherwise.
func (t Quotas) CheckChildren(name string) *QuotaConflict {
	if sum := t.ofChildren[name]; t.exceedsLimit(name, sum) {
		return &QuotaConflict{Ancestor: name, Limit: t.queues[name].Limit, Quota: sum, IsSum: true}
	}
	return nil
}

func (t Quotas) exceedsLimit(name string, gpus float64) bool {
	const tolerance = 1e-6 // The sum of fractions is not exact.
	q, exists := t.queues[name]
	return exists && q.Limit >= 0 && gpus > q.Limit+tolerance
}

// ByName indexes a list of queues.
func ByName(list *queuev2.QueueList) map[string]*queuev2.Queue {
	queues := make(map[string]*queuev2.Queue, len(list.Items))
	for k := range list.Items {
		queues[list.Items[k].Name] = &list.Items[k]
	}
	return queues
}

// InvalidAnnotations describes the annotations of a Queue whose values cannot be read.
func InvalidAnnotations(q *queuev2.Queue) (mistakes []string) {
	for _, a := range queueAnnotations {
		if text, set := q.Annotations[a.key]; set {
			if err := a.check(text); err != nil {
				mistakes = append(mistakes, fmt.Sprintf("%s, because its annotation %s is invalid: %v", a.effect, a.key, err))
			}
		}
	}
	return mistakes
}

// queueAnnotations lists the Queue annotations that can be invalid, with the effect of an invalid value.
var queueAnnotations = []struct {
	key, effect string
	check       func(string) error
}{
	{v1alpha1.ScalingAnnotation, "no nodes are bought for it", checkWith(v1alpha1.ParseScalingAnnotation)},
	{v1alpha1.MaxMonthlyCostAnnotation, "no nodes are bought for it", checkWith(v1alpha1.ParseDollars)},
	{v1alpha1.GPUModelsAnnotation, "its quotas and limits for GPU models do not all apply", checkWith(models.ParseQuotas)},
	{v1alpha1.IdlePolicyAnnotation, "its idle GPUs are only reported", checkWith(v1alpha1.ParseIdlePolicyAnnotation)},
}

func checkWith[T any](parse func(string) (T, error)) func(string) error {
	return func(text string) error {
		_, err := parse(text)
		return err
	}
}
