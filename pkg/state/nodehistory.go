package state

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// nodeHistory holds what has been observed about nodes over time.
type nodeHistory struct {
	boots     map[string]boot
	idleSince map[string]time.Time
	openings  map[string]opening
	// complete is true once a snapshot has been made. From then on, a node that is new has just registered.
	complete bool
}

func newNodeHistory() nodeHistory {
	return nodeHistory{boots: map[string]boot{}, idleSince: map[string]time.Time{}, openings: map[string]opening{}}
}

// boot is what has been observed about the start of a node.
type boot struct {
	group       string // The node group decides when a node is usable. It is empty until the cloud lists the instance.
	wasUsable   bool
	sinceStart  bool      // The node existed when the manager started, so it may have been usable before.
	readySince  time.Time // From this time on, only awaitNewNode kept the node from being usable.
	usableSince time.Time // This is zero if the manager did not see the node become usable.
}

// forget drops the history of a deleted node.
func (h *nodeHistory) forget(node string) {
	delete(h.boots, node)
	delete(h.openings, node)
	delete(h.idleSince, node)
}

// usableSince returns when a node became usable. It returns zero if the node is not usable yet, or was already usable when the manager
// first saw it.
func (h *nodeHistory) usableSince(now time.Time, n *snapshot.Node) time.Time {
	seen, known := h.boots[n.Name]
	seen.sinceStart = seen.sinceStart || !known && !h.complete
	if seen.group == "" && n.Group != "" {
		seen.group, seen.wasUsable = n.Group, false
	}
	if n.Group != "" && seen.readySince.IsZero() && (n.Usable || !n.AwaitedUntil.IsZero()) {
		seen.readySince = now
	}
	if n.Usable && !seen.wasUsable {
		seen.wasUsable = true
		if known {
			seen.usableSince = now
		}
	}
	h.boots[n.Name] = seen
	return seen.usableSince
}

// wasUsable reports whether a node is or may have been usable.
func (h *nodeHistory) wasUsable(node string) bool {
	seen := h.boots[node]
	return seen.wasUsable || seen.sinceStart
}

// notReadySince returns when a node that was usable before stopped being Ready.
func (h *nodeHistory) notReadySince(n *snapshot.Node) (since time.Time) {
	if !h.wasUsable(n.Name) {
		return since
	}
	for _, c := range n.Object.Status.Conditions {
		if c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue {
			return c.LastTransitionTime.Time
		}
	}
	return since
}

// observeIdle returns when a node became idle, which means that it has only pods that belong to it. A node that has never been usable is
// not idle. The time starts again when the manager restarts, because it is not known what ran on the node before.
func (h *nodeHistory) observeIdle(now time.Time, n *snapshot.Node) (since time.Time) {
	if !h.wasUsable(n.Name) {
		return since
	}
	idle := h.idleSince
	if slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return !p.BelongsToNode }) {
		delete(idle, n.Name)
		return since
	}
	if idle[n.Name].IsZero() || n.UsableSince.Equal(now) {
		idle[n.Name] = now
	}
	return idle[n.Name]
}
