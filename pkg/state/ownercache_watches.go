package state

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Objects of any kind can own pods. The Cache records the kinds that owner references name, and an informer is started for each of them. A
// cluster therefore pays only for the operators that it uses, and operators can be installed at any time.

// WatchState says whether the Cache receives the objects of a kind.
type WatchState int

// These are the states of a kind that an owner reference has named.
const (
	// Needed means that the kind has no informer yet. The pods that its objects own have to wait.
	Needed WatchState = iota + 1
	// Watched means that the Cache has the objects of the kind.
	Watched
	// Unreadable means that the API server does not serve the kind, or that capmgr may not list it. Its objects are ignored.
	Unreadable
)

// watches holds the WatchState of each kind.
type watches struct {
	states map[schema.GroupKind]WatchState
	needed chan struct{} // This is nil if no informers are started, as in a simulation.
}

func newWatches() watches {
	w := watches{states: map[schema.GroupKind]WatchState{}}
	for _, kind := range []schema.GroupKind{
		podKind, jobKind, daemonSetKind, deploymentKind, replicaSetKind, statefulSetKind,
	} {
		w.states[kind] = Watched
	}
	return w
}

// NeededKinds returns a channel that delivers a value when kinds have become Needed. From this call on, pods wait until
// SetWatchState is called for the kinds of their owners.
func (c *ownerCache) NeededKinds() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.needed == nil {
		c.needed = make(chan struct{}, 1)
	}
	return c.needed
}

// need notes that an object has named a kind.
func (c *ownerCache) need(kind schema.GroupKind) {
	if c.needed != nil && !kind.Empty() && c.states[kind] == 0 {
		c.setWatchState(kind, Needed)
	}
}

// awaits reports whether an informer will deliver the objects of a kind, so that it is worth waiting for one that is missing.
func (c *ownerCache) awaits(kind schema.GroupKind) bool {
	return c.states[kind] == Needed || c.states[kind] == Watched
}

// KindsIn returns the kinds that are in the given state, sorted by name.
func (c *ownerCache) KindsIn(state WatchState) (found []schema.GroupKind) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for kind, s := range c.states {
		if s == state {
			found = append(found, kind)
		}
	}
	slices.SortFunc(found, func(a, b schema.GroupKind) int { return cmp.Compare(a.String(), b.String()) })
	return found
}

func (c *ownerCache) setWatchState(kind schema.GroupKind, state WatchState) {
	c.states[kind] = state
	if state == Needed {
		select {
		case c.needed <- struct{}{}:
		default:
		}
	}
}
