package simulate

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/state"
)

// standby is a replica that is not the leader. It sees the objects of a World, but nothing that the leader decides.
type standby struct {
	cache   *state.Cache
	objects []store.Object // as they were last delivered

	neverPruned  bool
	keepsRayJobs bool // deletions of RayJobs are not delivered
}

func newStandby(c *churn) *standby {
	s := &standby{cache: state.New(c.Config)}
	s.cache.Owners(state.DaemonSet).OnAdd(daemonSet, true)
	return s
}

// follow delivers what has changed since the last call, as informers do, and prunes the cache. Owners are deleted
// before their pods.
func (s *standby) follow(w *World) {
	before, exists := map[types.UID]store.Object{}, map[types.UID]bool{}
	var objects []store.Object
	for _, item := range w.ClusterSnapshot().Objects {
		o := item.(store.Object)
		objects, exists[o.GetUID()] = append(objects, o), true
	}
	for _, o := range s.objects {
		before[o.GetUID()] = o
		if _, isRayJob := o.(*rayv1.RayJob); !exists[o.GetUID()] && (!isRayJob || !s.keepsRayJobs) {
			handlerFor(s.cache, o).OnDelete(o)
		}
	}
	for _, o := range objects {
		handlerFor(s.cache, o).OnUpdate(before[o.GetUID()], o)
	}
	s.objects = objects
	s.cache.SetGroups(w.manager.cache.Groups())
	if !s.neverPruned {
		s.cache.Prune(w.Now)
	}
}

// After a day of churn, no map or slice of a standby is longer than the leader's.
func TestStandbyStaysSmall(t *testing.T) {
	c := newChurn(t)
	c.standbys = []*standby{newStandby(c)}
	c.day()
	sizes := c.sizes()
	for _, name := range sorted(sizes) {
		field, ofStandby := strings.CutPrefix(name, "standby.")
		if leader := sizes["cache."+field]; ofStandby && sizes[name] > max(leader, bound(name)) {
			t.Errorf("%s has %d entries on the standby, and %d on the leader", field, sizes[name], leader)
		}
	}
}

// Nothing that a standby has concluded survives its takeover: it makes the same first snapshot as a cache that has
// received the same objects and has never been pruned.
func TestTakeoverForgetsStandbyHistory(t *testing.T) {
	c := newChurn(t)
	for _, after := range []time.Duration{3 * time.Hour, 8 * time.Hour, 13 * time.Hour, 19 * time.Hour} {
		pruned, untouched := newStandby(c), newStandby(c)
		untouched.neverPruned = true
		// Only a cache that has made snapshots knows which pods a deleted RayJob had, so the two would rightly differ.
		pruned.keepsRayJobs, untouched.keepsRayJobs = true, true
		c.standbys = append(c.standbys, pruned, untouched)
		c.ends.Add(c.Now.Add(after), func() error {
			c.standbys = slices.DeleteFunc(c.standbys, func(s *standby) bool { return s == pruned || s == untouched })
			want, got := untouched.takeOver(c.World), pruned.takeOver(c.World)
			if !reflect.DeepEqual(want, got) {
				diff := cmp.Diff(want, got, cmp.Exporter(func(reflect.Type) bool { return true }))
				t.Errorf("the first snapshot of a takeover after %s (-want +got):\n%s", after, diff)
			}
			return nil
		})
	}
	c.day()
	if len(c.standbys) > 0 {
		t.Error("not all standbys have taken over")
	}
}

// takeOver returns the first snapshot that the standby would decide on.
func (s *standby) takeOver(w *World) *snapshot.Snapshot {
	s.follow(w)
	s.cache.Restore(w.manager.cache.SavedState(w.Now))
	s.cache.Advance(w.Now)
	return s.cache.Snapshot()
}
