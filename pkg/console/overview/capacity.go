package overview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
)

// This file finds out why the cloud provides no nodes for a gang, and why no node is large enough.

// waitForCloud is for gangs for which the cloud refuses to launch nodes.
func (f *finder) waitForCloud(w waiter) {
	g := f.refusedGroup(w)
	if g == nil {
		f.waitForMessage(w)
		return
	}
	b := scaling.BackoffOf(g, f.Snapshot.Now)
	id := "refused/" + b.Cause + "/" + g.Name
	problem := f.refusedRequest
	switch b.Cause {
	case snapshot.InsufficientCapacity:
		id = strings.Join([]string{"refused", b.Cause, g.InstanceType, g.Zone, g.CapacityType}, "/")
		problem = f.noCapacity
	case snapshot.QuotaExceeded:
		id, problem = "refused/"+b.Cause+"/"+familyOf(g)+"/"+g.CapacityType, f.noQuota
	}
	f.wait(id, w, func(all []waiter) Problem {
		p := problem(g, all)
		p.Since, p.Action = b.First, Text{plain("Tries again at " + Clock(b.Until, f.Snapshot.Now))}
		return p
	})
}

// refusedGroup returns the first node group of a gang's queue that is large enough and that the cloud has refused.
func (f *finder) refusedGroup(w waiter) (first *snapshot.NodeGroup) {
	names, _ := f.nodeGroupsOf(w.Queue)
	largest := largestPod(w.Gang)
	for _, g := range f.Snapshot.NodeGroups {
		if !scaling.BackoffOf(g, f.Snapshot.Now).Active() || len(names) > 0 && !slices.Contains(names, g.Name) ||
			g.Template != nil && g.Template.Allocatable.MilliGPU < largest.MilliGPU {
			continue
		}
		if first == nil || slices.Index(names, g.Name) < slices.Index(names, first.Name) {
			first = g
		}
	}
	return first
}

// nodeGroupsOf returns the node groups that are configured for a queue, nil for all, and the setting of the
// configuration that has them, which may name a queue.
func (f *finder) nodeGroupsOf(queue string) (names []string, setting Part) {
	for q := range withAncestors(f.Snapshot, queue) {
		if limits, ok := f.Snapshot.PurchaseLimits[q.Name]; ok {
			return limits.NodeGroups, onQueue(q.Name, "queues: {"+q.Name+": {scaling: {nodeGroups: [%s]}}}")
		}
	}
	if d := f.Snapshot.DefaultPurchaseLimits; d != nil {
		return d.NodeGroups, plain("defaults: {scaling: {nodeGroups: [%s]}}")
	}
	return nil, Part{}
}

// nodesFor returns how many nodes of a group have the GPUs that some gangs need.
func nodesFor(all []waiter, g *snapshot.NodeGroup) int {
	needed, perNode := int64(0), max(1, g.Template.Allocatable.MilliGPU)
	for _, w := range all {
		needed += w.gpus()
	}
	return int((needed + perNode - 1) / perNode)
}

func (f *finder) noCapacity(g *snapshot.NodeGroup, all []waiter) Problem {
	where := "The cloud"
	if g.Zone != "" {
		where = g.Zone
	}
	instances := g.InstanceType
	if g.CapacityType == "spot" {
		instances += " spot"
	}
	p := Problem{Class: KeepsWaiting, Cause: Text{plain(where + " has no capacity for " + instances + " instances")}}
	p.Help, p.Command = f.otherGroup(g, all)
	return p
}

// otherGroup proposes a node group with GPUs that the cloud has not refused.
func (f *finder) otherGroup(refused *snapshot.NodeGroup, all []waiter) (help, command Text) {
	allowed, setting := f.nodeGroupsOf(all[0].Queue)
	for _, g := range f.Snapshot.NodeGroups {
		if g.Template == nil || refused.Template == nil ||
			g.Template.Allocatable.MilliGPU < refused.Template.Allocatable.MilliGPU ||
			scaling.BackoffOf(g, f.Snapshot.Now).Active() || g.ObservationError != "" {
			continue
		}
		nodes := len(g.Instances) + nodesFor(all, g)
		where := g.Name
		if g.Zone != "" && g.Zone != refused.Zone {
			where += ", in " + g.Zone
		}
		if len(allowed) > 0 && !slices.Contains(allowed, g.Name) {
			setting.Text = fmt.Sprintf(setting.Text, strings.Join(append(slices.Clone(allowed), g.Name), ", "))
			return Text{forOperators("Let the queue use " + where)}, Text{setting.needing(ListNodes)}
		}
		if nodes > g.Max {
			return Text{forOperators("Allow " + plan.Count(nodes-g.Max, "more node") + " of " + where)},
				Text{
					forOperators(fmt.Sprintf("nodeGroups: [{name: %s, maxNodes: %d}]   # now %d",
						g.Name, nodes, g.Max)),
				}
		}
	}
	return Text{plain("Configure a node group in another zone")}, f.initCommand()
}

// ec2Quotas has the codes of the quotas on vCPUs by capacity type and the first letter of the instance type. Source:
// "Amazon EC2 instance type quotas" in the Amazon EC2 User Guide.
var ec2Quotas = map[string]string{
	"on-demand/g": "L-DB2E81BA",
	"spot/g":      "L-3819A6DF",
	"on-demand/p": "L-417A185B",
	"spot/p":      "L-7212CCBC",
}

func (f *finder) noQuota(g *snapshot.NodeGroup, all []waiter) Problem {
	family, kind := strings.ToUpper(familyOf(g)), "on-demand"
	if g.CapacityType == "spot" {
		kind = "spot"
	}
	p := Problem{
		Class:   KeepsWaiting,
		Cause:   Text{plain(fmt.Sprintf("The account's quota for %s %s instances is used up", kind, family))},
		Help:    Text{plain("Have the quota raised")},
		Command: explainCommand(all[0].Gang),
	}
	code := ec2Quotas[kind+"/"+familyOf(g)]
	if code == "" || g.Provider != "aws" || g.Template == nil {
		return p
	}
	cpus := nodesFor(all, g) * cpusOf(g)
	for _, other := range f.Snapshot.NodeGroups {
		if familyOf(other) == familyOf(g) && other.CapacityType == g.CapacityType && other.Template != nil {
			cpus += len(other.Instances) * cpusOf(other)
		}
	}
	p.Help = Text{plain("Have the quota raised"), forOperators(fmt.Sprintf(" to %d vCPUs", cpus))}
	p.Command = Text{
		forOperators(fmt.Sprintf("aws service-quotas request-service-quota-increase --service-code ec2 --quota-code "+
			"%s --desired-value %d", code, cpus)),
	}
	return p
}

// familyOf returns the first letter of an instance type: families with the same letter share a quota.
func familyOf(g *snapshot.NodeGroup) string {
	if g.InstanceType == "" {
		return ""
	}
	return g.InstanceType[:1]
}

// cpusOf returns the vCPUs of a node. The kubelet reserves less than one.
func cpusOf(g *snapshot.NodeGroup) int { return int((g.Template.Allocatable.MilliCPU + 999) / 1000) }

func (f *finder) refusedRequest(g *snapshot.NodeGroup, all []waiter) Problem {
	b := scaling.BackoffOf(g, f.Snapshot.Now)
	list := Permission{Verb: "list", Group: "capmgr.io", Resource: "capacityrequests", Namespace: all[0].Namespace}
	p := Problem{
		Class:   KeepsWaiting,
		Cause:   Text{plain("No nodes of " + g.Name + " can be launched: " + explain.Backoff(g, b))},
		Help:    Text{plain("Fix the permission or launch template that the CapacityRequest names")},
		Command: kubectl(list, "describe", "capacityrequests"),
	}
	switch b.Cause {
	case snapshot.Throttled, scaling.SpotInterrupted:
		p.Class, p.Help, p.Command = ResolvesItself, nil, nil
	case snapshot.NodeGroupFull:
		p.Help = Text{plain("Raise what the CapacityRequest names as used up")}
	}
	return p
}

// fitsNowhere is for gangs with pods that would not even fit an empty node.
func (f *finder) fitsNowhere(w waiter) {
	f.wait("fit/"+w.Queue+"/"+w.PodSetHash+"/"+w.status.Message, w, func(all []waiter) Problem {
		first := all[0]
		where := "node"
		if first.status.Reason == plan.NoMatchingNodeGroup {
			where = "node group of its queue"
		}
		if first.status.Reason == plan.TopologyPlacementFailed {
			where = "domain of its required topology level"
		}
		p := Problem{
			Class:   KeepsWaiting,
			Cause:   Text{workload(first.Ref()), plain(" fits no " + where)},
			Help:    statusText(first.status, first.status.Advice),
			Effect:  statusText(first.status, first.status.Message),
			Command: explainCommand(first.Gang),
		}
		if setting := f.fittingRequest(first.Gang); setting != "" {
			p.Help = Text{plain("Request what the largest node offers")}
			p.Command = Text{private(first.Namespace, setting)}
		}
		return p
	})
}

func largestPod(g *snapshot.Gang) (largest snapshot.Resources) {
	for _, group := range g.Groups {
		if group.Request.MilliGPU >= largest.MilliGPU &&
			(group.Request.MilliGPU > largest.MilliGPU || group.Request.MilliCPU > largest.MilliCPU) {
			largest = group.Request
		}
	}
	return largest
}

// fittingRequest returns the setting that makes the largest pod of a gang fit a node; "" if its size is not the
// obstacle.
func (f *finder) fittingRequest(g *snapshot.Gang) string {
	request := largestPod(g)
	var best *snapshot.Resources // what the node offers that lacks the fewest resources
	fewest := int(snapshot.NumDimensions) + 1
	consider := func(offered snapshot.Resources) {
		lacks := 0
		for d := range snapshot.NumDimensions {
			if d.Of(request) > d.Of(offered) {
				lacks++
			}
		}
		if lacks < fewest || lacks == fewest && best.MilliGPU < offered.MilliGPU {
			best, fewest = &offered, lacks
		}
	}
	for _, group := range f.Snapshot.NodeGroups {
		if group.Template != nil {
			consider(group.Template.Free())
		}
	}
	for _, n := range f.Snapshot.Nodes {
		consider(n.Allocatable)
	}
	if best == nil || fewest == 0 {
		return ""
	}
	var fields, now []string
	if request.MilliGPU > best.MilliGPU {
		fields = append(fields, "nvidia.com/gpu: "+snapshot.FormatMilli(best.MilliGPU))
		now = append(now, snapshot.FormatMilli(request.MilliGPU))
	}
	if request.MilliCPU > best.MilliCPU {
		fields = append(fields, fmt.Sprintf("cpu: %dm", best.MilliCPU))
		now = append(now, fmt.Sprintf("%dm", request.MilliCPU))
	}
	if request.Memory > best.Memory {
		fields = append(fields, fmt.Sprintf("memory: %dMi", best.Memory>>20))
		now = append(now, fmt.Sprintf("%dMi", request.Memory>>20))
	}
	return "requests: {" + strings.Join(fields, ", ") + "}   # now " + strings.Join(now, ", ")
}
