package overview

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
)

// This file puts the remedies for limits into words. Package whatif works out which limits have to be raised, and by how much.

// raiseLimits returns the remedy for gangs that a limit or quota of a queue keeps waiting.
func (f *finder) raiseLimits(advice string, all []waiter) func() (message.Text, suggestion) {
	return func() (message.Text, suggestion) {
		first := all[0]
		if setting := f.fittingRequest(first.Gang); setting != nil && len(all) == 1 {
			return message.Plain("No node is large enough either, so request what the largest one offers"), setting
		}
		settings := settingsText(all, "To buy the nodes, also set", f.scalingRaises(all))
		help := message.Sentences(message.Plain(advice), settings, lackOfNodes(f.Snapshot, gangsOf(all)))
		return help, patchQueues(whatif.QueueRaises(f.Snapshot, f.Plan, gangsOf(all)...))
	}
}

// lackOfNodes warns that higher limits may not start some gangs. It is empty if there would be nodes for all of them.
func lackOfNodes(s *snapshot.Snapshot, gangs []*snapshot.Gang) message.Text {
	if !whatif.LacksNodes(s, gangs) {
		return message.Text{}
	}
	return message.Plain("Even then, too few suitable nodes are free or can be bought, " +
		"so a workload may still have to wait or to preempt others")
}

// allowPurchases returns the remedy for gangs whose queue is not allowed to buy nodes.
func (f *finder) allowPurchases(all []waiter) func() (message.Text, suggestion) {
	return func() (message.Text, suggestion) {
		raises, first := f.scalingRaises(all), all[0]
		advice := statusText(first.status, first.status.Advice)
		k := slices.IndexFunc(raises, func(r scaling.Raise) bool { return r.Kind == scaling.NotConfigured })
		if k < 0 {
			return advice, f.explainCommand(first.Gang)
		}
		setting := fmt.Sprintf("queues: {%s: {scaling: {maxGPUs: %s}}}", first.Queue, raises[k].Value())
		others := settingsText(all, "Also set", slices.Delete(raises, k, k+1))
		if others.IsZero() {
			others = assumption(gangsOf(all)...)
		}
		return message.Sentences(advice, others), suggest(setting, queueObject(first.Queue), ListNodes)
	}
}

// scalingRaises returns the limits on purchases that are too low for some gangs. If the gangs are in several queues, it
// considers only the queue of the first one.
func (f *finder) scalingRaises(all []waiter) []scaling.Raise {
	inOtherQueue := func(g *snapshot.Gang) bool { return g.Queue != all[0].Queue }
	return whatif.ScalingRaises(f.Snapshot, slices.DeleteFunc(gangsOf(all), inOtherQueue))
}

func gangsOf(all []waiter) (gangs []*snapshot.Gang) {
	for _, w := range all {
		gangs = append(gangs, w.Gang)
	}
	return gangs
}

func settingsText(all []waiter, begin string, raises []scaling.Raise) message.Text {
	if len(raises) == 0 {
		return message.Text{}
	}
	return message.Private(all[0].Namespace, message.Sentences(message.Format("%s %s", begin, Settings(raises)), assumption(gangsOf(all)...)))
}

// assumption says what the suggested values for some gangs do not take into account. It is empty if their pods have no such rules.
func assumption(gangs ...*snapshot.Gang) message.Text {
	if !whatif.HasUncheckedRules(gangs...) {
		return message.Text{}
	}
	return message.Plain("This assumes that pod affinities, topology spread, host ports, volumes and device claims require no further nodes")
}

// Settings says where some limits on purchases are set and which values they need, as in "maxNodes of ... to 5".
func Settings(raises []scaling.Raise) message.Text {
	var settings []message.Text
	for _, r := range raises {
		settings = append(settings, message.Format("%s to %s", explain.Setting(&r.ExceededLimit), valueWithUnit(r)))
	}
	return message.List(settings...)
}

// valueWithUnit returns the new value of a limit. The unit of a budget is in parentheses, because it must not be copied into the setting.
func valueWithUnit(r scaling.Raise) string {
	switch r.Kind {
	case scaling.MaxHourlyCost:
		return whatif.Value(r) + " (dollars per hour)"
	case scaling.MaxMonthlyCost:
		return whatif.Value(r) + " (dollars per month)"
	default:
		return whatif.Value(r)
	}
}

// patchQueues returns the commands that raise limits and quotas, one command for each queue.
func patchQueues(raises []whatif.QueueRaise) (commands suggestion) {
	for len(raises) > 0 {
		queue := raises[0].Queue
		resources := map[string]map[string]json.Number{}
		for ; len(raises) > 0 && raises[0].Queue == queue; raises = raises[1:] {
			resource := raises[0].Resource.String()
			if resources[resource] == nil {
				resources[resource] = map[string]json.Number{}
			}
			field, value := queueField(raises[0])
			resources[resource][field] = value
		}
		if len(commands) > 0 {
			commands = append(commands, suggestToAll(" && ")...)
		}
		//nolint:errchkjson // It has only strings and valid numbers.
		patch, _ := json.Marshal(map[string]any{"spec": map[string]any{"resources": resources}})
		command := Command("kubectl", "patch", "queue", queue, "--type", "merge", "-p", string(patch))
		commands = append(commands, suggest(command, queueObject(queue), QueuePermission("patch", queue))...)
	}
	return commands
}

// PatchCommand returns the command that makes one change to a queue.
func PatchCommand(r whatif.QueueRaise) string { return patchQueues([]whatif.QueueRaise{r})[0].Text }

// queueField returns the Queue field that a change sets, and its new value in GPUs, millicores or megabytes.
func queueField(r whatif.QueueRaise) (field string, value json.Number) {
	field = "limit"
	if r.IsQuota {
		field = "quota"
	}
	switch r.Resource {
	case snapshot.GPU:
		return field, json.Number(snapshot.FormatMilli(r.To))
	case snapshot.Memory:
		return field, json.Number(fmt.Sprint((r.To + 999_999) / 1_000_000))
	}
	return field, json.Number(fmt.Sprint(r.To))
}
