package simulate

import (
	"fmt"
	"maps"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
)

// setExternal configures a group whose nodes are added by another autoscaler. Such a group lists no instances, and its nodes are recognized
// by their labels.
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

// addExternalNodes adds instances on behalf of the other autoscaler.
func (g *Group) addExternalNodes(now time.Time, count int) {
	for range count {
		g.Serial++
		name := fmt.Sprintf("%s-%02d", g.Name, g.Serial)
		g.Instances = append(g.Instances, &Instance{
			ID:         name,
			ProviderID: "other:///" + g.Zone + "/" + name,
			Launched:   now,
		})
	}
}

// requestedNodes are nodes that another autoscaler has been asked for, but has not added yet.
type requestedNodes struct {
	request string
	at      time.Time
	group   *Group
	count   int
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
			if missing := int(part.Count) - len(w.manager.cache.ArrivedNodes(r, g.Name)); missing > 0 {
				list = append(list, requestedNodes{r.Name, r.CreationTimestamp.Time, g, missing})
			}
		}
	}
	return list
}
