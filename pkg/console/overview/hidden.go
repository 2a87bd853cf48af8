package overview

import (
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Hidden summarizes what the viewer may not see.
type Hidden struct {
	// Namespaces counts the hidden namespaces that have workloads.
	Namespaces int  `json:"namespaces,omitempty"`
	Nodes      bool `json:"nodes,omitempty"`
	// Queues is true if the viewer sees only the queues of their own workloads.
	Queues bool `json:"queues,omitempty"`
}

// HiddenFrom returns what a viewer may not see.
func (o *Overview) HiddenFrom(v Viewer) Hidden {
	h := Hidden{Nodes: !v.Nodes, Queues: !v.Queues}
	for _, namespace := range o.Namespaces() {
		if !v.Namespaces(namespace) {
			h.Namespaces++
		}
	}
	return h
}

// Namespaces returns all namespaces with workloads, sorted.
func (o *Overview) Namespaces() []string { return o.all.namespaces }

// Sentence says what is hidden. It is empty if nothing is.
func (h Hidden) Sentence() string {
	var hidden []string
	if h.Nodes {
		hidden = append(hidden, "nodes and their costs")
	}
	if h.Queues {
		hidden = append(hidden, "queues in which you have no workloads")
	}
	if h.Namespaces > 0 {
		hidden = append(hidden, "the workloads of "+plan.Count(h.Namespaces, "namespace"))
	}
	if len(hidden) == 0 {
		return ""
	}
	return "Hidden from you: " + strings.Join(hidden, ", ")
}

// Grant returns the command with which an administrator can let a user see nodes and queues. It is empty if the user already sees both.
func (h Hidden) Grant() string {
	if !h.Nodes && !h.Queues {
		return ""
	}
	return "kubectl create clusterrolebinding capmgr-NAME --clusterrole=capmgr-view-cluster --user=NAME"
}

func namespacesOf(s *snapshot.Snapshot) []string {
	set := map[string]bool{}
	for _, g := range s.Gangs {
		set[g.Namespace] = true
	}
	for _, n := range s.Nodes {
		for _, p := range n.Pods {
			if p.Gang == "" && !p.BelongsToNode {
				set[p.Namespace] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(set))
}
