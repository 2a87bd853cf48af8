package overview

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
)

// This file puts the remedies for limits into words. Package whatif works out which limits have to be raised, and by how much.

// raiseLimits returns the remedy for gangs that a limit or quota of a queue keeps waiting. A wait that cannot end by itself
// needs the higher limit even if nodes are lacking too.
func (f *finder) raiseLimits(advice string, class Class, all []waiter) func() (message.Text, suggestion) {
	return func() (message.Text, suggestion) {
		first := all[0]
		if setting := f.fittingRequest(first.Gang); setting != nil && len(all) == 1 {
			return message.Plain("No node is large enough either, so request what the largest one offers"), setting
		}
		r := f.remedyFor(all)
		if r.LacksNodes && len(all) > 1 && class == ResolvesItself { // There may be enough nodes for the first of them.
			r = f.remedyFor(all[:1])
		}
		if r.LacksNodes && class == ResolvesItself {
			return message.Plain("A higher limit would not help, because too few suitable nodes are free or can be bought"), nil
		}
		settings := message.Private(first.Namespace, scalingText("To buy the nodes, also set", r))
		return message.Sentences(message.Plain(advice), settings), patchQueues(r.Queues)
	}
}

// allowPurchases returns the remedy for gangs whose queue is not allowed to buy nodes.
func (f *finder) allowPurchases(all []waiter) func() (message.Text, suggestion) {
	return func() (message.Text, suggestion) {
		remedy, first := f.remedyFor(all), all[0]
		advice := statusText(first.status, first.status.Advice)
		k := slices.IndexFunc(remedy.Scaling, func(r limits.Raise) bool { return r.Kind == limits.NotConfigured })
		if k < 0 {
			return advice, f.explainCommand(first.Gang)
		}
		setting := fmt.Sprintf("queues: {%s: {scaling: {maxGPUs: %s}}}", first.Queue, remedy.Scaling[k].Value())
		remedy.Scaling = slices.Delete(remedy.Scaling, k, k+1)
		others := message.Private(first.Namespace, scalingText("Also set", remedy))
		if others.IsZero() {
			others = assumption(remedy)
		}
		return message.Sentences(advice, others), suggest(setting, queueObject(first.Queue), ListNodes)
	}
}

func (f *finder) remedyFor(all []waiter) whatif.Remedy {
	return whatif.RemedyFor(f.Snapshot, f.Plan, gangsOf(all)...)
}

// scalingText lists the scaling limits of a remedy after some opening words. It is empty if there are none.
func scalingText(opening string, r whatif.Remedy) message.Text {
	if len(r.Scaling) == 0 {
		return message.Text{}
	}
	return message.Sentences(message.Format("%s %s", opening, Settings(r.Scaling)), assumption(r))
}

func gangsOf(all []waiter) (gangs []*snapshot.Gang) {
	for _, w := range all {
		gangs = append(gangs, w.Gang)
	}
	return gangs
}

// assumption says what the suggested values for some gangs do not take into account. It is empty if their pods have no such rules.
func assumption(r whatif.Remedy) message.Text {
	if !r.MayNeedMore {
		return message.Text{}
	}
	return message.Plain("This assumes that pod affinities, topology spread, host ports, volumes and device claims require no further nodes")
}

// Settings says where some limits on purchases are set and which values they need, as in "maxNodes of ... to 5".
func Settings(raises []limits.Raise) message.Text {
	var settings []message.Text
	for _, r := range raises {
		settings = append(settings, message.Format("%s to %s", explain.Setting(&r.Exceeded), valueWithUnit(r)))
	}
	return message.List(settings...)
}

// valueWithUnit returns the new value of a limit. The unit of a budget is in parentheses, because it must not be copied into the setting.
func valueWithUnit(r limits.Raise) string {
	switch r.Kind.Unit() {
	case limits.DollarsPerHour:
		return r.Value() + " (dollars per hour)"
	case limits.DollarsPerMonth:
		return r.Value() + " (dollars per month)"
	default:
		return r.Value()
	}
}

// patchQueues returns the commands that raise limits and quotas. Each queue gets one command for its spec, and one for its GPU models.
func patchQueues(raises []whatif.QueueRaise) (commands suggestion) {
	for len(raises) > 0 {
		first, count := raises[0], 1
		for count < len(raises) && raises[count].Queue == first.Queue && (raises[count].GPUModel == "") == (first.GPUModel == "") {
			count++
		}
		if len(commands) > 0 {
			commands = append(commands, suggestToAll(" && ")...)
		}
		if first.GPUModel == "" {
			commands = append(commands, patchSpec(raises[:count])...)
		} else {
			commands = append(commands, annotateQueue(first)...)
		}
		raises = raises[count:]
	}
	return commands
}

// patchSpec returns the command that raises some limits and quotas in the spec of one queue.
func patchSpec(raises []whatif.QueueRaise) suggestion {
	queue, resources := raises[0].Queue, map[string]map[string]json.Number{}
	for _, r := range raises {
		resource := r.Resource.String()
		if resources[resource] == nil {
			resources[resource] = map[string]json.Number{}
		}
		resources[resource][r.Field()] = queueValue(r)
	}
	//nolint:errchkjson // It has only strings and valid numbers.
	patch, _ := json.Marshal(map[string]any{"spec": map[string]any{"resources": resources}})
	command := Command("kubectl", "patch", "queue", queue, "--type", "merge", "-p", string(patch))
	return suggest(command, queueObject(queue), QueuePermission("patch", queue))
}

// PatchCommand returns the command that makes one change to a queue.
func PatchCommand(r whatif.QueueRaise) string { return patchQueues([]whatif.QueueRaise{r})[0].Text }

// queueValue returns the new value of a limit or quota, in GPUs, millicores or megabytes.
func queueValue(r whatif.QueueRaise) json.Number {
	switch r.Resource {
	case snapshot.GPU:
		return json.Number(snapshot.FormatMilli(r.To))
	case snapshot.Memory:
		return json.Number(fmt.Sprint((r.To + 999_999) / 1_000_000))
	}
	return json.Number(fmt.Sprint(r.To))
}
