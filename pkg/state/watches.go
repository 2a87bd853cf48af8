package state

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/pkg/workload/kinds"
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
	needed chan struct{} // nil if no informers are started, as in a simulation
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
func (c *Cache) NeededKinds() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.owners.needed == nil {
		c.owners.needed = make(chan struct{}, 1)
	}
	return c.owners.needed
}

// need notes that an object has named a kind.
func (c *Cache) need(kind schema.GroupKind) {
	if c.owners.needed != nil && !kind.Empty() && c.owners.states[kind] == 0 {
		c.setWatchState(kind, Needed)
	}
}

// awaits reports whether a missing object of a kind is going to be delivered, if it exists.
func (c *Cache) awaits(kind schema.GroupKind) bool {
	return c.owners.states[kind] == Needed || c.owners.states[kind] == Watched
}

// KindsIn returns the kinds in a state, by name.
func (c *Cache) KindsIn(state WatchState) (found []schema.GroupKind) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for kind, s := range c.owners.states {
		if s == state {
			found = append(found, kind)
		}
	}
	slices.SortFunc(found, func(a, b schema.GroupKind) int { return cmp.Compare(a.String(), b.String()) })
	return found
}

// SetWatchState records what has become of the informer of a kind.
func (c *Cache) SetWatchState(kind schema.GroupKind, state WatchState) {
	c.changeIf(func() bool {
		awaited := c.awaits(kind)
		c.setWatchState(kind, state)
		if awaited == c.awaits(kind) {
			return false
		}
		c.stale.all = true
		for _, p := range c.pods.byUID {
			if p.namesKAIGroup() {
				c.regroup(p)
			}
		}
		return true
	})
}

func (c *Cache) setWatchState(kind schema.GroupKind, state WatchState) {
	c.owners.states[kind] = state
	if state == Needed {
		select {
		case c.owners.needed <- struct{}{}:
		default:
		}
	}
}

// Kinds returns the built-in and configured kinds of workloads.
func (c *Cache) Kinds() kinds.Table { return c.owners.table }

// Objects returns the event handler for owners of any kind without a handler of its own, and for KAI's PodGroups.
func (c *Cache) Objects() cache.ResourceEventHandler {
	return handler(func(u *unstructured.Unstructured) {
		o := newOwner(u.GroupVersionKind(), u)
		o.layout, o.end = c.owners.table.Read(u), c.owners.table.End(u)
		c.changeIf(func() bool {
			if o.kind == kinds.PodGroup {
				return c.setKAIGroup(o)
			}
			delete(c.owners.deleted, u.GetUID()) // its informer was replaced
			return c.setOwner(o)
		})
	}, func(u *unstructured.Unstructured) {
		c.change(func() {
			if u.GroupVersionKind().GroupKind() == kinds.PodGroup {
				c.removeKAIGroup(types.NamespacedName{Namespace: u.GetNamespace(), Name: u.GetName()})
				return
			}
			c.deleteOwner(u.GetUID())
		})
	})
}
