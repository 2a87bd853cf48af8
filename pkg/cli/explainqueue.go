package cli

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/spelling"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// queueExplanation has the usage of a queue and every limit that applies to it.
type queueExplanation struct {
	Name          string         `json:"name"`
	AllocatedGPUs float64        `json:"allocatedGPUs"`
	RequestedGPUs float64        `json:"requestedGPUs"`
	QuotaGPUs     float64        `json:"quotaGPUs"`
	Limits        []queueLimit   `json:"limits,omitempty"`
	Notes         []string       `json:"notes,omitempty"`
	Budgets       []usage.Budget `json:"budgets,omitempty"`

	GPUModels []overview.ModelUse `json:"gpuModels,omitempty"`

	// path has the queue and its ancestors, starting with the queue itself.
	path []string
	// hasAllLimits is false if the configuration or an ancestor could not be read.
	hasAllLimits bool
	// noPurchases has the reasons why capmgr never buys nodes for the queue. They are among the notes too.
	noPurchases []string
	// belowQuota has the limits that let capmgr buy only a part of the quota.
	belowQuota []string
	// cheapest is the node group with the lowest price. It is nil unless the configuration has the prices of all groups.
	cheapest *v1alpha1.NodeGroup
}

type queueLimit struct {
	Field string `json:"field"`
	Value string `json:"value"`
	Place string `json:"place"`
}

// explainQueue prints a queue of the cluster. It tolerates missing permissions for the ancestors and the configuration, because
// members of a team often may not read them.
func explainQueue(cmd *cobra.Command, p Printer, c client.Client, name string, budgets func() []usage.Budget) error {
	queues, listed := map[string]*queuev2.Queue{}, listQueues(cmd.Context(), c)
	for next := name; next != "" && queues[next] == nil; next = queues[next].Spec.ParentQueue {
		q := &queuev2.Queue{}
		err := c.Get(cmd.Context(), client.ObjectKey{Name: next}, q)
		// The client refuses to ask for some invalid names, and spec.parentQueue can be any text.
		if next != name && (isHidden(err) || len(validation.IsDNS1123Subdomain(next)) > 0) {
			break
		}
		if apierrors.IsNotFound(err) {
			return fmt.Errorf("get queue %s: %w%s", next, err, spelling.Suggestion(next, slices.Sorted(maps.Keys(listed))))
		}
		if err != nil {
			return fmt.Errorf("get queue %s: %w", next, err)
		}
		queues[next] = q
	}
	maps.Copy(queues, listed) // The siblings and children are needed to add up their quotas.
	config, err := ConfigOf(cmd)
	if err != nil && !isHidden(err) {
		return err
	}
	if !mayNameModels(listed) { // That saves a request to the manager.
		p.ModelUses = nil
	}
	return p.Queue(name, queues, config, budgets)
}

// listQueues returns the cluster's queues by name, or nil if they cannot be listed.
func listQueues(ctx context.Context, c client.Client) map[string]*queuev2.Queue {
	list := &queuev2.QueueList{}
	if c.List(ctx, list) != nil {
		return nil
	}
	return lint.ByName(list)
}

func isHidden(err error) bool { return apierrors.IsNotFound(err) || apierrors.IsForbidden(err) }

// WhyNoPurchases returns the reasons why capmgr never buys nodes for a queue. queues has the queue and its ancestors.
func WhyNoPurchases(name string, queues map[string]*queuev2.Queue, config *v1alpha1.Config) []string {
	return explanationOf(name, queues, config).noPurchases
}

func explanationOf(name string, queues map[string]*queuev2.Queue, config *v1alpha1.Config) *queueExplanation {
	q := queues[name]
	e := &queueExplanation{
		Name:          name,
		QuotaGPUs:     ptr.Deref(q.Spec.Resources, queuev2.QueueResources{}).GPU.Quota,
		AllocatedGPUs: q.Status.Allocated.Name(v1alpha1.GPUResource, resource.DecimalSI).AsApproximateFloat64(),
		RequestedGPUs: q.Status.Requested.Name(v1alpha1.GPUResource, resource.DecimalSI).AsApproximateFloat64(),
		cheapest:      cheapestGroup(config),
	}
	var path []string
	for next := name; next != "" && !slices.Contains(path, next); next = queues[next].Spec.ParentQueue {
		path = append(path, next)
		if queues[next] == nil {
			e.Notes = append(e.Notes, "Its ancestor "+lint.QuoteIfInvalid(next)+" does not exist, or you may not read it")
			break
		}
		e.addQueue(queues[next])
		e.addGPUModels(queues[next])
		e.addIdlePolicy(queues[next])
	}
	if claimed := lint.ClaimedNamespaces(q); len(claimed) > 0 {
		e.Notes = append(e.Notes, fmt.Sprintf("It is the default queue of the namespaces %q, and no others may use it", claimed))
	}
	if namespaces := lint.UnscheduledNamespaces(q, config); len(namespaces) > 0 {
		effect, remedy := lint.UnscheduledTexts(namespaces)
		e.Notes = append(e.Notes, effect+". "+remedy)
	}
	e.addMistakes(q, queues)
	e.addScalingLimits(path, queues, config)
	e.addConfiguration(config, path)
	e.path, e.hasAllLimits = path, config != nil && queues[path[len(path)-1]] != nil
	return e
}

// Queue prints the usage and the limits of a queue, including the limits of its ancestors. config may be nil. budgets returns the
// known spending of all queues, and is called only if a monthly budget may apply.
func (p Printer) Queue(name string, queues map[string]*queuev2.Queue, config *v1alpha1.Config, budgets func() []usage.Budget) error {
	e := explanationOf(name, queues, config)
	e.addSpending(budgets)
	if p.ModelUses != nil {
		e.GPUModels = p.ModelUses(name)
	}
	if p.JSON {
		return PrintJSON(p.Out, e)
	}
	out, quota := p.Out, fmt.Sprint(e.QuotaGPUs)
	if e.QuotaGPUs == queuev2.Unlimited {
		quota = "all"
	}
	fmt.Fprintf(out, "queue/%s\n\n  GPUs: %.6g in use, %.6g requested, %s guaranteed.\n", name, e.AllocatedGPUs,
		e.RequestedGPUs, quota)
	for _, u := range e.GPUModels {
		fmt.Fprintf(out, "  %s.\n", modelUseText(u))
	}
	for _, b := range e.Budgets {
		fmt.Fprintf(out, "  %s.\n", spendingText(b))
	}
	for _, note := range e.Notes {
		if !strings.HasSuffix(note, "?") && !strings.HasSuffix(note, "}'") { // A period would be copied with the command.
			note += "."
		}
		fmt.Fprintf(out, "  %s\n", note)
	}
	if len(e.Limits) > 0 {
		t := NewTable("Limit", "Value", "Set in")
		for _, l := range e.Limits {
			t.AppendRow([]any{l.Field, l.Value, l.Place})
		}
		fmt.Fprintf(out, "\n%s\n", t.Render())
	}
	return nil
}

// addMistakes adds notes about mistakes that cannot be seen from any single limit.
func (e *queueExplanation) addMistakes(q *queuev2.Queue, queues map[string]*queuev2.Queue) {
	e.Notes = append(e.Notes, lint.QueueKeys(q)...)
	for _, c := range q.Status.Conditions {
		if c.Type == queuev2.QueueActive && c.Reason == "AboveLimit" {
			e.Notes = append(e.Notes, "The queue is above its limit: "+c.Message)
		}
	}
	quotas := lint.QuotasOf(queues)
	for _, conflict := range []*lint.QuotaConflict{quotas.Check(q.Name), quotas.CheckChildren(q.Name)} {
		if conflict != nil {
			e.Notes = append(e.Notes, message.Plain(conflict.String()).Capitalized().String())
		}
	}
}

// addQueue adds the pause and the limits of a Queue, and repeats the manager's warning about its budgets.
func (e *queueExplanation) addQueue(q *queuev2.Queue) {
	if note := lint.PauseNote(q.Annotations); note != "" {
		e.Notes = append(e.Notes, "Queue "+q.Name+" "+note)
	}
	r := ptr.Deref(q.Spec.Resources, queuev2.QueueResources{})
	for k, limit := range []float64{r.GPU.Limit, r.CPU.Limit, r.Memory.Limit} {
		if limit != queuev2.Unlimited {
			addLimit(e, "spec.resources."+[]string{"gpu", "cpu", "memory"}[k]+".limit", &limit, "queue "+q.Name)
		}
	}
	for _, c := range q.Status.Conditions {
		if c.Type == queuev2.QueueOverBudget && c.Message != "" {
			e.Notes = append(e.Notes, c.Message)
		}
	}
}

// addIdlePolicy adds the idle policy in the annotation of a Queue.
func (e *queueExplanation) addIdlePolicy(q *queuev2.Queue) {
	text, annotated := q.Annotations[v1alpha1.IdlePolicyAnnotation]
	if !annotated {
		return
	}
	place := "annotation " + v1alpha1.IdlePolicyAnnotation + " of queue " + q.Name
	if policy, err := v1alpha1.ParseIdlePolicyAnnotation(text); err != nil {
		e.Notes = append(e.Notes, fmt.Sprintf("The %s is invalid, and counts as {action: Report}: %v", place, err))
	} else {
		e.addIdleFields(policy, "", place)
	}
}

func (e *queueExplanation) addIdleFields(p *v1alpha1.IdlePolicy, prefix, place string) {
	if p == nil {
		return
	}
	if p.Action != "" {
		addLimit(e, prefix+"idlePolicy.action", &p.Action, place)
	}
	if p.After != nil {
		addLimit(e, prefix+"idlePolicy.after", &p.After.Duration, place)
	}
	if p.MaxRuntime != nil {
		addLimit(e, prefix+"idlePolicy.maxRuntime", &p.MaxRuntime.Duration, place)
	}
}

func (e *queueExplanation) addConfiguration(config *v1alpha1.Config, path []string) {
	if config == nil {
		e.Notes = append(e.Notes, "The configuration of capmgr could not be read, and may have more limits")
		return
	}
	const place = "configuration"
	for _, name := range path {
		e.addIdleFields(config.Queues[name].IdlePolicy, "queues."+name+".", place)
	}
	if policy := config.Defaults.IdlePolicy; !reflect.DeepEqual(policy, new(v1alpha1.DefaultIdlePolicy())) {
		e.addIdleFields(policy, "defaults.", place)
	}
}

// addLimit adds a limit if it is set.
func addLimit[T any](e *queueExplanation, field string, value *T, place string) {
	if value != nil {
		e.Limits = append(e.Limits, queueLimit{field, fmt.Sprint(*value), place})
	}
}

// LimitsBelowQuota describes the limits that let capmgr buy some, but not all, of the GPUs that a queue is guaranteed.
func LimitsBelowQuota(name string, queues map[string]*queuev2.Queue, config *v1alpha1.Config) []string {
	return explanationOf(name, queues, config).belowQuota
}
