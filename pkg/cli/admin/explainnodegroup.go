package admin

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// explainNodeGroupOf reads the cluster and the cloud, and prints the state of a node group.
func explainNodeGroupOf(cmd *cobra.Command, name string) error {
	config, rc, err := configAndCluster(cmd)
	if err != nil {
		return err
	}
	terminal.SetProgress(readingCluster)
	s, err := manager.ReadState(cmd.Context(), config, rc)
	if err != nil {
		return err
	}
	return explainNodeGroup(cmd.OutOrStdout(), s, name)
}

// explainNodeGroup prints the nodes of a node group, its limits, and why no nodes are launched.
func explainNodeGroup(out io.Writer, s *snapshot.Snapshot, name string) error {
	g := s.NodeGroup(name)
	if g == nil {
		return unknownNodeGroup(s, name)
	}
	line := func(what, format string, args ...any) {
		fmt.Fprintf(out, "  %-10s %s.\n", what, fmt.Sprintf(format, args...))
	}
	fmt.Fprintf(out, "nodegroup/%s: %s\n\n", g.Name, kindOf(g))
	t := cli.NewTable("Instance", "Node", "State", "Age", "Used by")
	count, keepers := map[string]int{}, keepersOf(s, g)
	for _, i := range g.Instances {
		state, why := memberState(s, i)
		count[state]++
		t.AppendRow(table.Row{i.ID, i.Node, state + why, overview.Duration(s.Now.Sub(i.Launched)), holder(s, i)})
	}
	line("Nodes", "%d ready, %d upcoming, %d terminating; minimum %d, maximum %d",
		count[ready], count[upcoming], count[terminating], g.Min, g.Max)
	if n := count[ready] + count[upcoming]; g.Desired > n {
		line("", "The desired size is %d: %d more are expected", g.Desired, g.Desired-n)
	}
	for _, text := range awaited(s, g) {
		line("", "%s", text)
	}
	if t := g.Template; t != nil && t.GPUModel != "" {
		line("GPUs", "%s on each node", snapshot.FormatGPUsOfModel(t.Allocatable.MilliGPU, t.GPUModel))
	}
	line("Price", "%s/h each, %s/h now", g.Price, g.Cost().Billed)
	if g.PriceAssumed {
		line("", "This price is assumed; capmgr doctor says why")
	}
	for _, r := range g.Reservations {
		if r.Uncounted {
			line("Reserved", "%s, of unknown size; its nodes stay when idle", strings.TrimSuffix(r.ID+" in "+r.Zone, " in "))
			continue
		}
		line("Reserved", "%d free in %s from %s; its nodes stay when idle", r.Available, r.ID, date(r.Start))
		if !r.DrainAt.IsZero() {
			line("", "They are drained at %s", date(r.DrainAt))
		}
	}
	if g.ObservedBoots > 0 {
		line("Boot", "%s from launch to ready, the median of the last %d launches", g.ExpectedBootTime, g.ObservedBoots)
	} else {
		line("Boot", "%s expected from launch to ready; none has been observed yet", g.ExpectedBootTime)
	}
	switch {
	case g.HidesInstances:
		line("Idle", "nodes are removed by their autoscaler")
	case len(keepers) > 0:
		line("Idle", "nodes are terminated after %s, unless they are kept for %s", g.ScaleDownAfterIdle, strings.Join(keepers, " or "))
	default:
		line("Idle", "nodes are terminated after %s", g.ScaleDownAfterIdle)
	}
	switch b := scaling.BackoffOf(g, s.Now); {
	case g.ObservationError != "":
		line("Not used", "%s", g.ObservationError)
	case b.Active():
		line("Backoff", "%s; next try at %s, in %s",
			explain.Backoff(g, b), clock(b.Until), b.Until.Sub(s.Now).Round(time.Second))
	}
	for _, u := range scaling.PodSetBackoffs(g, s.Now) {
		line("Unfit", "%s; next try at %s", failureOf(s, g, u.FailedPodSet), clock(u.Until))
	}
	if t.Length() > 0 {
		fmt.Fprintf(out, "\n%s\n", t.Render())
	}
	return nil
}

func unknownNodeGroup(s *snapshot.Snapshot, name string) error {
	var names []string
	for _, g := range s.NodeGroups {
		names = append(names, g.Name)
	}
	return fmt.Errorf("node group %q is not configured; there is %s", name, strings.Join(names, ", "))
}

// keepersOf returns the settings that may keep idle nodes of a group from being terminated.
func keepersOf(s *snapshot.Snapshot, g *snapshot.NodeGroup) (settings []string) {
	if g.Min > 0 {
		settings = append(settings, fmt.Sprintf("the group's minimum of %d", g.Min))
	}
	for _, queue := range slices.Sorted(maps.Keys(s.PurchaseLimits)) {
		if l := s.PurchaseLimits[queue]; l.MinGPUs > 0 && limits.MayBuyFrom(s, queue, g.Name) {
			settings = append(settings, fmt.Sprintf("minGPUs of queue %s (%d)", queue, l.MinGPUs))
		}
	}
	switch {
	case slices.ContainsFunc(s.Buffers, snapshot.Buffer.IsDefault):
		settings = append(settings, "spare GPUs (limits.maxSparePercent)")
	case len(s.Buffers) > 0:
		settings = append(settings, "a CapacityBuffer")
	}
	return settings
}

// failureOf says which workload could not use the nodes that were bought for it, and what these nodes really offer.
func failureOf(s *snapshot.Snapshot, g *snapshot.NodeGroup, f snapshot.FailedPodSet) string {
	who := "an earlier workload"
	if k := slices.IndexFunc(s.Gangs, func(gang *snapshot.Gang) bool { return gang.PodSetHash == f.PodSetHash }); k >= 0 {
		who = s.Gangs[k].Ref().String()
	} else if f.PodSetHash == snapshot.WarmPodSet {
		who = "spare capacity"
	}
	switch {
	case f.Partial != nil:
		return "the cloud had only some of the nodes for " + who
	case f.TimedOut:
		return "the nodes for " + who + " did not become ready in time"
	case g.Template == nil:
		return "the pods of " + who + " did not fit on the new nodes"
	}
	return fmt.Sprintf("the pods of %s did not fit on the new nodes, each of which has room for %s", who, g.Template.Free())
}

// kindOf describes the instances of a group.
func kindOf(g *snapshot.NodeGroup) string {
	words := []string{g.Provider, g.CapacityType, g.InstanceType}
	if g.Zone != "" {
		words = append(words, "in", g.Zone)
	}
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " ")
}

// awaited describes the requests for nodes of a group that an external autoscaler has not fulfilled yet.
func awaited(s *snapshot.Snapshot, g *snapshot.NodeGroup) (out []string) {
	for _, b := range s.CapacityRequests {
		for _, part := range b.Nodes {
			if more := part.Count - len(part.Instances); g.HidesInstances && part.Group == g.Name && more > 0 {
				out = append(out, fmt.Sprintf("%d more requested %s ago for %s",
					more, s.Now.Sub(b.Created).Round(time.Second), gangName(b.Gang)))
			}
		}
	}
	return out
}

// These are the states of an instance.
const (
	ready       = "ready"
	upcoming    = "upcoming"
	terminating = "terminating"
)

// memberState returns the state of an instance, and why it is not ready yet.
func memberState(s *snapshot.Snapshot, i snapshot.Instance) (state, why string) {
	n := s.Node(i.Node)
	switch {
	case i.IsGoing() || n != nil && n.Draining:
		return terminating, ""
	case n == nil:
		return upcoming, ": not registered"
	case !n.Usable:
		return upcoming, ": " + n.UnusableReason
	}
	return ready, ""
}

// holder says which workloads use an instance, or what else keeps it.
func holder(s *snapshot.Snapshot, i snapshot.Instance) string {
	for _, b := range s.CapacityRequests {
		for _, part := range b.Nodes {
			if slices.Contains(part.Instances, i.ID) {
				return "reserved for " + gangName(b.Gang)
			}
		}
	}
	n := s.Node(i.Node)
	switch {
	case n == nil && i.OrphanOf != "":
		return "unused: launched for the deleted " + i.OrphanOf
	case n == nil:
		return ""
	}
	var who []string
	for _, p := range n.Pods {
		switch {
		case p.BelongsToNode:
		case p.Gang != "":
			who = append(who, gangName(p.Gang))
		default:
			who = append(who, "pod "+p.Namespace+"/"+p.Name)
		}
	}
	slices.Sort(who)
	who = slices.Compact(who)
	if len(who) > 0 {
		return strings.Join(who, ", ")
	}
	if n.RemovalBlocked != "" {
		return "protected by annotation " + n.RemovalBlocked
	}
	return "no workload"
}

// gangName returns kind/namespace/name of a gang.
func gangName(id snapshot.GangID) string {
	parts := strings.Split(string(id), "/")
	if len(parts) != 4 {
		return string(id)
	}
	return strings.ToLower(parts[1]) + "/" + parts[0] + "/" + parts[2]
}

func date(t time.Time) string { return t.UTC().Format(time.DateTime) + " UTC" }

func clock(t time.Time) string { return t.UTC().Format(time.TimeOnly) + " UTC" }
