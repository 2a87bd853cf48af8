package overview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
)

// This file finds all limits between waiting gangs and their start, so that a suggestion does not lead to the next one.

// raiseLimits returns the remedy for gangs that a limit or quota of a queue keeps waiting.
func (f *finder) raiseLimits(advice string, all []waiter) func() (help, command Text) {
	return func() (help, command Text) {
		first := all[0]
		if setting := f.fittingRequest(first.Gang); setting != "" && len(all) == 1 {
			return Text{plain("No node is large enough either: request what the largest one offers")},
				Text{private(first.Namespace, setting)}
		}
		settings := settingsText(first.Namespace, "For the nodes, also set ", f.raises(all))
		return sentences(Text{plain(advice)}, settings), f.patchQueues(all)
	}
}

// allowPurchases returns the remedy for gangs of a queue for which no nodes are bought.
func (f *finder) allowPurchases(all []waiter) func() (help, command Text) {
	return func() (help, command Text) {
		raises, first := f.raises(all), all[0]
		k := slices.IndexFunc(raises, func(r scaling.Raise) bool { return r.Kind == scaling.NotConfigured })
		if k < 0 {
			return statusText(first.status, first.status.Advice), explainCommand(first.Gang)
		}
		setting := fmt.Sprintf("queues: {%s: {scaling: {maxGPUs: %s}}}", first.Queue, raises[k].Value())
		others := settingsText(first.Namespace, "Also set ", slices.Delete(raises, k, k+1))
		return sentences(statusText(first.status, first.status.Advice), others),
			Text{onQueue(first.Queue, setting).needing(ListNodes)}
	}
}

func settingsText(namespace, begin string, raises []scaling.Raise) Text {
	var settings []Text
	for _, r := range raises {
		settings = append(settings, Text{plain(explain.Setting(&r.ExceededLimit) + " to " + r.Value())})
	}
	if len(settings) == 0 {
		return nil
	}
	return Text{private(namespace, begin+join(settings).String())}
}

// patchQueues returns the commands that make room for some gangs in their queues and all ancestors.
func (f *finder) patchQueues(all []waiter) (commands Text) {
	needed, nonPreemptible := map[string]snapshot.Resources{}, map[string]snapshot.Resources{}
	for _, w := range all {
		for q := range withAncestors(f.Snapshot, w.Queue) {
			needed[q.Name] = needed[q.Name].Add(w.minimum())
			if w.NonPreemptible {
				nonPreemptible[q.Name] = nonPreemptible[q.Name].Add(w.minimum())
			}
		}
	}
	for _, q := range f.Snapshot.Queues {
		status := queueStatus(f.Plan, q.Name)
		if status == nil {
			continue
		}
		var resources []string
		for d := range snapshot.NumDimensions {
			fields := slices.Concat(raisedField("limit", d, q.Limit, status.Allocated, needed[q.Name]),
				raisedField("quota", d, q.Quota, status.NonPreemptible, nonPreemptible[q.Name]))
			if len(fields) > 0 {
				resources = append(resources, fmt.Sprintf("%q:{%s}", d, strings.Join(fields, ",")))
			}
		}
		if len(resources) == 0 {
			continue
		}
		if len(commands) > 0 {
			commands = append(commands, plain(" && "))
		}
		command := patchQueue(q.Name, strings.Join(resources, ","))
		commands = append(commands, onQueue(q.Name, command).needing(QueuePermission("patch", q.Name)))
	}
	return commands
}

func patchQueue(name, resources string) string {
	return Command("kubectl", "patch", "queue", name, "--type", "merge", "-p", `{"spec":{"resources":{`+resources+`}}}`)
}

// raisedField returns a field of a Queue as JSON, with room for more of a resource; nothing if it has that already.
func raisedField(name string, d snapshot.Dimension, is snapshot.ResourceLimit, used, more snapshot.Resources) []string {
	total := d.Of(used) + d.Of(more)
	if d.Of(more) == 0 || total <= is.Of(d) {
		return nil
	}
	value := fmt.Sprint(total) // millicores
	switch d {
	case snapshot.GPU:
		value = snapshot.FormatMilli(total)
	case snapshot.Memory:
		value = fmt.Sprint((total + 999_999) / 1_000_000) // megabytes
	}
	return []string{fmt.Sprintf("%q:%s", name, value)}
}

// raises returns the limits on purchases that the nodes for some gangs would exceed. If the gangs are in several
// queues, only the first queue counts. It knows the sizes of pods, and not their other constraints.
func (f *finder) raises(all []waiter) (fewest []scaling.Raise) {
	queue := all[0].Queue
	pods := f.withoutFreeNode(slices.DeleteFunc(slices.Clone(all), func(w waiter) bool { return w.Queue != queue }))
	if len(pods) == 0 {
		return nil
	}
	allowed, _ := f.nodeGroupsOf(queue)
	limits, cheapest := scaling.NewLimits(f.Snapshot, nil, f.pathOf, &scaling.Occupancy{}), snapshot.Dollars(0)
	for _, g := range f.Snapshot.NodeGroups {
		nodes := newNodesFor(pods, g)
		if nodes == 0 || len(allowed) > 0 && !slices.Contains(allowed, g.Name) {
			continue
		}
		raises, cost := limits.Raises(f.pathOf(queue), g, nodes), g.Price*snapshot.Dollars(nodes)
		if len(raises) == 0 {
			return nil
		}
		if fewest == nil || cmp.Or(cmp.Compare(len(raises), len(fewest)), cmp.Compare(cost, cheapest)) < 0 {
			fewest, cheapest = raises, cost
		}
	}
	return fewest
}

func (f *finder) pathOf(queue string) (path []string) {
	for q := range withAncestors(f.Snapshot, queue) {
		path = append(path, q.Name)
	}
	return path
}

// withoutFreeNode counts the pods with GPUs of some gangs for which no node has room, by their requests.
func (f *finder) withoutFreeNode(all []waiter) map[snapshot.Resources]int {
	pods := map[snapshot.Resources]int{}
	for _, w := range all {
		for _, group := range w.Groups {
			if group.Request.MilliGPU > 0 {
				pods[group.Request] += group.Min
			}
		}
	}
	largestFirst := slices.SortedFunc(maps.Keys(pods), func(a, b snapshot.Resources) int { return b.Compare(a) })
	for _, n := range f.Snapshot.Nodes {
		if !n.Usable {
			continue
		}
		free := n.Free()
		for _, request := range largestFirst {
			for request.FitsIn(free) && pods[request] > 0 {
				free = free.Sub(request)
				pods[request]--
			}
		}
	}
	maps.DeleteFunc(pods, func(_ snapshot.Resources, count int) bool { return count == 0 })
	return pods
}

// newNodesFor returns how many nodes of a group are enough for some pods; 0 if one of them is too large.
func newNodesFor(pods map[snapshot.Resources]int, g *snapshot.NodeGroup) (nodes int) {
	if g.Template == nil {
		return 0
	}
	for request, count := range pods {
		perNode := 0
		for free := g.Template.Free(); request.FitsIn(free); free = free.Sub(request) {
			perNode++
		}
		if perNode == 0 {
			return 0
		}
		nodes += (count + perNode - 1) / perNode
	}
	return nodes
}
