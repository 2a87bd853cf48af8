package advisor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// raiseGPULimits raises the GPU limits of the queue and its ancestors as far as a gang needs. The result is empty if they suffice.
func raiseGPULimits(in overview.Input, remedy whatif.Remedy) (all candidate) {
	for _, r := range remedy.Queues {
		if r.GPUModels != nil {
			all = all.and(raiseForModel(in, r))
		}
		if r.Resource != snapshot.GPU || r.IsQuota || r.GPUModel != "" {
			continue
		}
		all = all.and(candidate{
			name:     message.Format("Raise the limit of %s to %s", message.Queue(r.Queue), snapshot.FormatGPUs(r.To)),
			commands: []string{overview.PatchCommand(r)},
			needs:    []overview.Permission{overview.QueuePermission("patch", r.Queue)},
			edits: []edit{{in.Snapshot.Queue(r.Queue).UID, func(o metav1.Object) {
				if q, is := o.(*queuev2.Queue); is {
					q.Spec.Resources.GPU.Limit = float64(r.To) / 1000
				}
			}}},
		})
	}
	all.commands = slices.Compact(all.commands) // One command makes all changes to the GPU models of a queue.
	return all
}

func raiseForModel(in overview.Input, r whatif.QueueRaise) candidate {
	return candidate{
		name:     message.Format("Raise the %s of %s to %s", r.Field(), message.Queue(r.Queue), snapshot.FormatGPUsOfModel(r.To, r.GPUModel)),
		commands: []string{overview.PatchCommand(r)},
		needs:    []overview.Permission{overview.QueuePermission("patch", r.Queue)},
		edits:    []edit{{in.Snapshot.Queue(r.Queue).UID, annotate(v1alpha1.GPUModelsAnnotation, models.FormatQuotas(r.GPUModels))}},
	}
}

// allowPurchases returns alternatives that let capmgr buy nodes for a gang.
//
// The first one raises each limit by the amount that package whatif has found. That may be too little, because whatif ignores
// pod affinities, volumes and other waiting gangs. The second one therefore lifts all limits, and names no amount.
func allowPurchases(in overview.Input, cluster *simulate.ClusterSnapshot, g *snapshot.Gang, raises []limits.Raise) (alternatives []candidate) {
	if len(raises) > 0 {
		c := annotateQueues(cluster, raises)
		c.name, c.configured = nameOf(raises), slices.DeleteFunc(slices.Clone(raises), isAnnotated)
		if len(c.configured) > 0 { // A command would make only a part of the change.
			c.commands, c.needs, c.where = nil, nil, message.Format("Set %s", overview.Settings(raises))
		}
		alternatives = append(alternatives, c)
	}
	limited := []plan.Reason{plan.ScalingLimitReached, plan.BudgetExceeded, plan.PurchasesDisabled}
	if slices.ContainsFunc(in.Plan.Statuses, func(s *plan.Status) bool { return s.Gang == g.Ref() && slices.Contains(limited, s.Reason) }) {
		alternatives = append(alternatives, candidate{name: message.Plain("Allow capmgr to buy more nodes"), liftsPurchaseLimits: true})
	}
	return alternatives
}

func isAnnotated(r limits.Raise) bool {
	return r.Source == limits.InAnnotation || r.Source == limits.InBudgetAnnotation
}

// nameOf describes raised limits with their amounts.
func nameOf(raises []limits.Raise) message.Text {
	var names []message.Text
	for _, r := range raises {
		owner := message.Plain("the cluster")
		if r.Queue != "" {
			owner = message.Queue(r.Queue)
		}
		var name message.Text
		switch r.Kind {
		case limits.MaxHourlyCost:
			name = message.Format("Raise the budget of %s to %s/h", owner, overview.Hourly(roundUpToCent(r.To)))
		case limits.MaxMonthlyCost:
			name = message.Format("Raise the monthly budget of %s to %s", owner, overview.Sum(snapshot.Dollars(r.To)))
		case limits.MaxGPUsOfQueue, limits.NotConfigured:
			name = message.Format("Let %s buy nodes with up to %s", owner, snapshot.FormatGPUs(r.To))
		case limits.MaxNewNodesPerHour:
			name = message.Format("Let %s buy %s per hour", owner, plan.Count(int(r.To), "node"))
		case limits.MaxNodesOfCluster:
			name = message.Format("Let the cluster grow to %s", plan.Count(int(r.To), "node"))
		case limits.MaxNodesOfGroup:
			name = message.Format("Let node group %s grow to %s", r.Group.Name, plan.Count(int(r.To), "node"))
		case limits.MaxNodesOfQueue:
			name = message.Format("Let %s have %s of %s", owner, plan.Count(int(r.To), "node"), r.Group.Name)
		default:
			name = message.Format("Set %s", overview.Settings([]limits.Raise{r}))
		}
		names = append(names, name)
	}
	return message.Sentences(slices.CompactFunc(names, message.Text.Equal)...)
}

// roundUpToCent returns the amount that the suggested command sets, which must not be less than what is needed.
func roundUpToCent(micros int64) snapshot.Dollars {
	const cent = 10_000
	return snapshot.Dollars((micros + cent - 1) / cent * cent)
}

// annotateQueues makes the raises whose limits are set in the annotations of Queues.
func annotateQueues(cluster *simulate.ClusterSnapshot, raises []limits.Raise) (c candidate) {
	for _, q := range cluster.Queues() {
		changed := map[string]string{}
		for _, r := range raises {
			switch {
			case !isAnnotated(r) || r.Queue != q.Name:
			case r.Source == limits.InBudgetAnnotation:
				changed[v1alpha1.MaxMonthlyCostAnnotation] = r.Value()
			default:
				const key = v1alpha1.ScalingAnnotation
				changed[key] = withRaise(cmp.Or(changed[key], q.Annotations[key]), r)
			}
		}
		if len(changed) == 0 {
			continue
		}
		args := []string{"kubectl", "annotate", "--overwrite", "queue", q.Name}
		for _, key := range slices.Sorted(maps.Keys(changed)) {
			args = append(args, key+"="+changed[key])
			c.edits = append(c.edits, edit{string(q.UID), annotate(key, changed[key])})
		}
		c.commands = append(c.commands, overview.Command(args...))
		c.needs = append(c.needs, overview.QueuePermission("patch", q.Name))
	}
	return c
}

// withRaise returns the value of a scaling annotation in which one limit is raised, and all others are kept.
func withRaise(annotation string, r limits.Raise) string {
	limits := map[string]any{}
	_ = yaml.Unmarshal([]byte(annotation), &limits) // An invalid annotation has no limits to keep.
	value := json.Number(r.Value())
	if byGroup, ok := limits[r.Kind.Field()].(map[string]any); ok {
		byGroup[r.Group.Name] = value
	} else if !r.Kind.IsPerGroup() {
		limits[r.Kind.Field()] = value
	}
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		text, _ := json.Marshal(limits[name]) //nolint:errchkjson // The value has just been decoded from JSON.
		fields = append(fields, fmt.Sprintf("%s: %s", name, text))
	}
	return "{" + strings.Join(fields, ", ") + "}"
}
