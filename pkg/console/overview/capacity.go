package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
)

// This file reports gangs for which the cloud provides no nodes, and gangs for which no node is large enough.

// waitForCloud reports a gang for which the cloud refuses to launch nodes.
func (f *finder) waitForCloud(w waiter) {
	g := f.Snapshot.NodeGroup(w.status.Obstacle.RefusedNodeGroup)
	var b scaling.Backoff
	if g != nil {
		g = f.inFullSubnet(g)
		b = backoffInAllZones(g, f.Snapshot.Now)
	}
	if !b.Active() {
		f.waitForMessage(w)
		return
	}
	problem := f.refusedRequest
	if b.Cause == snapshot.InsufficientCapacity {
		problem = f.noCapacity
	} else if b.Cause == snapshot.QuotaExceeded && !b.OfOtherQuota {
		problem = f.noQuota
	}
	f.wait(refusalID(b.Cause, g), w, func(all []waiter) finding {
		p := problem(g, all)
		p.Since, p.Action = b.First, message.Format("capmgr tries again at %s", Clock(b.Until, f.Snapshot.Now))
		return p
	})
}

// backoffInAllZones returns the back-off of a node group. If each of its zones is sold out, it returns the back-off that ends first.
func backoffInAllZones(g *snapshot.NodeGroup, now time.Time) (first scaling.Backoff) {
	if b := scaling.BackoffOf(g, now); b.Active() {
		return b
	}
	for _, z := range g.Zones {
		switch b := scaling.BackoffOf(g.In(z.Name), now); {
		case z.NotSold:
		case b.Cause != snapshot.InsufficientCapacity:
			return scaling.Backoff{}
		case !first.Active() || b.Until.Before(first.Until):
			first = b
		}
	}
	return first
}

// isRefusedAtItsTurn reports whether a gang waits for a limit, but would have started if the cloud had launched its nodes.
func (f *finder) isRefusedAtItsTurn(w waiter) bool {
	r, reason := f.Snapshot.RefusalOf(w.Gang), w.status.Reason
	waitsForLimit := reason == plan.WaitingForQuota || reason == plan.ScalingLimitReached || reason == plan.BudgetExceeded
	return r != nil && waitsForLimit && !w.status.Obstacle.AwaitsNodeGroup
}

// waitForRefusedTurn reports such a gang with the shortage, because a higher limit would not help it.
func (f *finder) waitForRefusedTurn(w waiter) {
	r := f.Snapshot.RefusalOf(w.Gang)
	g, problem := f.Snapshot.NodeGroup(r.Group), f.noCapacity
	if r.VCPUs > 0 {
		problem = f.noQuota
	}
	isShortage := r.VCPUs > 0 || r.Cause == snapshot.InsufficientCapacity
	if !isShortage || !f.Snapshot.Now.Before(r.KeepsRoomUntil().Add(time.Hour)) { // An older shortage may well be over.
		f.waitForMessage(w)
		return
	}
	f.wait(refusalID(r.Cause, g), w, func(all []waiter) finding {
		p := problem(g, all)
		p.Since, p.Action = r.First, actionOf(all[0])
		return p
	})
}

// refusalID is the same for the node groups that the cloud refuses for the same cause.
func refusalID(cause string, g *snapshot.NodeGroup) string {
	switch cause {
	case snapshot.InsufficientCapacity:
		return strings.Join([]string{"refused", cause, g.InstanceType, g.Zone, g.CapacityType}, "/")
	case snapshot.QuotaExceeded:
		return strings.Join([]string{"refused", cause, g.InstanceType, g.CapacityType}, "/")
	case snapshot.SubnetFull:
		return "refused/" + cause + "/" + g.Zone
	}
	return "refused/" + cause + "/" + g.Name
}

// inFullSubnet returns a group in the first of its zones whose subnet is full, or else the group itself. Of all failures in a single
// zone, only this one needs an administrator.
func (f *finder) inFullSubnet(g *snapshot.NodeGroup) *snapshot.NodeGroup {
	for _, z := range g.Zones {
		if in := g.In(z.Name); scaling.BackoffOf(in, f.Snapshot.Now).Cause == snapshot.SubnetFull {
			return in
		}
	}
	return g
}

// addToLists suggests the configuration that adds a node group to some lists.
func addToLists(lists []limits.Settings, group string) suggestion {
	var entries []string
	for _, list := range lists {
		entry := "{scaling: {nodeGroups: [" + strings.Join(list.NodeGroups, ", ") + ", " + group + "]}}"
		if list.Source == limits.InDefaults { // No other list applies beside the default one.
			return suggestToOperators("defaults: " + entry)
		}
		entries = append(entries, list.Queue+": "+entry)
	}
	return suggest("queues: {"+strings.Join(entries, ", ")+"}", queueObject(lists[0].Queue), ListNodes)
}

func (f *finder) noCapacity(g *snapshot.NodeGroup, all []waiter) finding {
	where := "The cloud"
	if g.Zone != "" {
		where = g.Zone
	}
	instances := g.InstanceType
	if g.CapacityType == "spot" {
		instances += " spot"
	}
	p := finding{Class: KeepsWaiting, Cause: message.Format("%s has no capacity for %s instances", where, instances)}
	p.remedy = func() (message.Text, suggestion) { return f.otherGroup(g, all) }
	return p
}

// otherGroup suggests another node group that has at least as many GPUs per node, and that the cloud has not refused.
func (f *finder) otherGroup(refused *snapshot.NodeGroup, all []waiter) (message.Text, suggestion) {
	for _, g := range f.Snapshot.NodeGroups {
		if g.Name == refused.Name || g.Template == nil || refused.Template == nil ||
			g.Template.Allocatable.MilliGPU < refused.Template.Allocatable.MilliGPU ||
			backoffInAllZones(g, f.Snapshot.Now).Active() || g.ObservationError != "" {
			continue
		}
		needed, suffices := whatif.NodesFor(f.Snapshot, gangsOf(all), g)
		if !suffices {
			continue
		}
		nodes := len(g.Instances) + needed
		where := g.Name
		if g.Zone != "" && g.Zone != refused.Zone {
			where += ", in " + g.Zone
		}
		if lists := limits.ListsExcluding(f.Snapshot, all[0].Queue, g.Name); len(lists) > 0 {
			return forOperators("Let the queue use %s", where), addToLists(lists, g.Name)
		}
		if nodes > g.Max {
			return forOperators("Allow %s of %s", plan.Count(nodes-g.Max, "more node"), where),
				suggestToOperators(fmt.Sprintf("nodeGroups: [{name: %s, maxNodes: %d}]   # now %d",
					g.Name, nodes, g.Max))
		}
	}
	return message.Plain("Configure a node group in another zone"), f.initCommand()
}

// ec2Quotas maps a capacity type and the first letter of an instance type to the code of its vCPU quota. The codes come from
// "Amazon EC2 instance type quotas" in the Amazon EC2 User Guide.
var ec2Quotas = map[string]string{
	"on-demand/g": "L-DB2E81BA",
	"spot/g":      "L-3819A6DF",
	"on-demand/p": "L-417A185B",
	"spot/p":      "L-7212CCBC",
}

func (f *finder) noQuota(g *snapshot.NodeGroup, all []waiter) finding {
	family, kind := strings.ToUpper(familyOf(g)), "on-demand"
	if g.CapacityType == "spot" {
		kind = "spot"
	}
	p := finding{
		Class:   KeepsWaiting,
		Cause:   message.Format("The account's quota for %s %s instances is used up", kind, family),
		Help:    message.Plain("Request a higher quota"),
		Command: f.explainCommand(all[0].Gang),
	}
	if f.hasSmallerOnSale(g) {
		p.Cause = message.Format("The account's quota for %s %s instances has no room for a %s", kind, family, g.InstanceType)
	}
	if g.Quota.Name != "" {
		p.Effect = message.Format(`Each %s needs %d vCPUs of the EC2 quota "%s"`, g.InstanceType, g.Quota.PerNode, g.Quota.Name)
	}
	code := ec2Quotas[kind+"/"+familyOf(g)]
	if code == "" || (g.Provider != "aws" && g.Quota.Name == "") || g.Template == nil {
		return p
	}
	p.remedy = func() (message.Text, suggestion) {
		nodes, _ := whatif.NodesFor(f.Snapshot, gangsOf(all), g)
		cpus := nodes * cpusOf(g)
		for _, other := range f.Snapshot.NodeGroups {
			if familyOf(other) == familyOf(g) && other.CapacityType == g.CapacityType && other.Template != nil {
				cpus += len(other.Instances) * cpusOf(other)
			}
		}
		return message.Format("Request a higher quota%s", forOperators(" of %d vCPUs", cpus)), suggestToOperators(fmt.Sprintf(
			"aws service-quotas request-service-quota-increase --service-code ec2 --quota-code %s --desired-value %d",
			code, cpus))
	}
	return p
}

// hasSmallerOnSale reports whether the quota that has refused a node group may still allow smaller instances.
func (f *finder) hasSmallerOnSale(refused *snapshot.NodeGroup) bool {
	return slices.ContainsFunc(f.Snapshot.NodeGroups, func(g *snapshot.NodeGroup) bool {
		isSmaller := g.Quota.Name == refused.Quota.Name && g.Quota.PerNode < refused.Quota.PerNode
		return isSmaller && scaling.BackoffOf(g, f.Snapshot.Now).Cause != snapshot.QuotaExceeded
	})
}

// familyOf returns the first letter of an instance type, because families with the same letter share a quota.
func familyOf(g *snapshot.NodeGroup) string {
	if g.InstanceType == "" {
		return ""
	}
	return g.InstanceType[:1]
}

// cpusOf returns the vCPUs of a node. Rounding the allocatable CPU up is enough, because the kubelet reserves less than one vCPU.
func cpusOf(g *snapshot.NodeGroup) int {
	return cmp.Or(g.Quota.PerNode, int((g.Template.Allocatable.MilliCPU+999)/1000))
}

func (f *finder) refusedRequest(g *snapshot.NodeGroup, all []waiter) finding {
	b := scaling.BackoffOf(g, f.Snapshot.Now)
	list := Permission{Verb: "list", Group: "capmgr.io", Resource: "capacityrequests", Namespace: all[0].Namespace}
	p := finding{
		Class:   KeepsWaiting,
		Cause:   message.Format("No nodes of %s can be launched: %s", g.Name, explain.Backoff(g, b)),
		Help:    message.Plain("Read the error in the CapacityRequest, and correct the permission or the launch template"),
		Command: kubectl(list, "describe", "capacityrequests"),
	}
	switch b.Cause {
	case snapshot.Throttled, scaling.SpotInterrupted:
		p.Class, p.Help, p.Command = ResolvesItself, message.Text{}, nil
	case snapshot.SubnetFull:
		p.Help = message.Format("Free IP addresses, or add a subnet in %s", g.Zone)
	case snapshot.NoSpotRole, snapshot.QuotaExceeded:
		p.Help = statusText(all[0].status, all[0].status.Advice)
	case snapshot.NodeGroupFull:
		p.Help = message.Plain("Read in the CapacityRequest which limit of the cloud was reached, and raise that limit")
	}
	return p
}

// fitsNowhere reports a gang whose pods would not fit even on an empty node.
func (f *finder) fitsNowhere(w waiter) {
	f.wait("fit/"+w.Queue+"/"+w.PodSetHash+"/"+string(w.status.Reason), w, func(all []waiter) finding {
		first := all[0]
		where := "node"
		if first.status.Reason == plan.NoMatchingNodeGroup {
			where = "node group of its queue"
		}
		if first.status.Reason == plan.TopologyPlacementFailed {
			where = "domain of its required topology level"
		}
		p := finding{
			Class:   KeepsWaiting,
			Cause:   message.Format("%s fits no %s", workload(first.Ref()), where),
			Help:    statusText(first.status, first.status.Advice),
			Effect:  statusText(first.status, first.status.Message),
			Command: f.explainCommand(first.Gang),
		}
		if setting := f.fittingRequest(first.Gang); setting != nil {
			p.Help = message.Plain("Request what the largest node offers")
			p.Command = setting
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

// fittingRequest suggests the resource requests with which the largest pod of a gang would fit on a node. It returns nil if the
// pod's size is not the obstacle.
func (f *finder) fittingRequest(g *snapshot.Gang) suggestion {
	request := largestPod(g)
	var best *snapshot.Resources // These are the resources of the node that comes closest.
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
		return nil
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
	setting := "requests: {" + strings.Join(fields, ", ") + "}   # now " + strings.Join(now, ", ")
	return suggest(setting, message.Object{Namespace: g.Namespace}, Permission{})
}
