package state

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Any kind can own pods. The Cache notes those that owner references name, and an informer is started for each one. So
// a cluster pays only for the operators that it uses, and they can be installed at any time.

// WatchState says whether the Cache gets the objects of a kind.
type WatchState int

// The states of a kind that an object has named.
const (
	// Needed is a kind without an informer yet. Pods below its objects wait.
	Needed WatchState = iota + 1
	// Watched is a kind whose objects the Cache has.
	Watched
	// Unreadable is a kind that the API server does not serve, or that capmgr may not list. Its objects are ignored.
	Unreadable
)

// watches has the states of kinds.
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

// awaits reports whether a missing object of a kind is going to be delivered, if it exists.
func (c *ownerCache) awaits(kind schema.GroupKind) bool {
	return c.states[kind] == Needed || c.states[kind] == Watched
}

// KindsIn returns the kinds in a state, by name.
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
