package simulate

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/state"
)

// setExternal configures a group whose nodes another autoscaler adds: it lists no instances, and its nodes are
// recognized by their labels.
func (g *Group) setExternal(c v1alpha1.NodeGroup) {
	if !c.External() {
		return
	}
	config := state.GroupConfig(c)
	g.external = &config
	labels := maps.Clone(c.NodeSelector())
	maps.Copy(labels, g.Shape.Labels)
	g.Shape.Labels = labels
}

// addExternalNodes lets the other autoscaler add instances.
func (g *Group) addExternalNodes(w *World, count int) {
	for range count {
		g.serial++
		name := fmt.Sprintf("%s-%02d", g.Name, g.serial)
		g.Instances = append(g.Instances, &Instance{
			ID:         name,
			ProviderID: "other:///" + g.Zone + "/" + name,
			Launched:   w.Now,
		})
	}
}

// requestedNodes are nodes that another autoscaler has been asked for, and has not added.
type requestedNodes struct {
	request string
	at      time.Time
	group   *Group
	count   int
}

func (w *World) hasExternalGroups() bool {
	for _, g := range w.Groups {
		if g.external != nil {
			return true
		}
	}
	return false
}

// requested returns the nodes that other autoscalers will add.
func (w *World) requested() (list []requestedNodes) {
	if !w.hasExternalGroups() {
		return nil
	}
	for _, r := range w.OpenRequests() {
		for _, part := range r.Spec.Nodes {
			g := w.Groups[part.NodeGroup]
			if g == nil || g.external == nil {
				continue
			}
			if missing := int(part.Count) - len(w.cache.ArrivedNodes(r, g.Name)); missing > 0 {
				list = append(list, requestedNodes{r.Name, r.CreationTimestamp.Time, g, missing})
			}
		}
	}
	return list
}

// updateExternalRequests records the nodes that another autoscaler has added, as the executor does while it waits for
// them.
func (w *World) updateExternalRequests() {
	for _, r := range w.OpenRequests() {
		if meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionProvisioned) {
			continue
		}
		all, external := true, false
		nodes := slices.Clone(r.Status.Nodes)
		for _, part := range r.Spec.Nodes {
			if g := w.Groups[part.NodeGroup]; g == nil || g.external == nil {
				continue
			}
			came := w.cache.ArrivedNodes(r, part.NodeGroup)
			all, external = all && len(came) >= int(part.Count), true
			for k := range nodes {
				if nodes[k].NodeGroup == part.NodeGroup {
					nodes[k].Instances = slices.Compact(
						slices.Sorted(slices.Values(append(slices.Clone(nodes[k].Instances), came...))))
				}
			}
		}
		switch {
		case !external || len(nodes) == 0: // not launched
		case all:
			w.updateRequestStatus(r, nodes, execute.LaunchConditions(r, nil)...)
		case !slices.EqualFunc(nodes, r.Status.Nodes, func(x, y v1alpha1.NodeStatus) bool {
			return slices.Equal(x.Instances, y.Instances)
		}):
			w.updateRequestStatus(r, nodes)
		}
	}
}
