package state_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestBootTimes(t *testing.T) {
	add := func(c *state.Cache, name string, age, bootTime time.Duration) *v1alpha1.CapacityRequest {
		r := request(name, "g5-a", 1, ago(age), func(r *v1alpha1.CapacityRequest) {
			r.Status.Nodes = []v1alpha1.NodeStatus{{NodeGroup: "g5-a", BootTime: &metav1.Duration{Duration: bootTime}}}
		})
		c.AssumeRequest(r)
		return r
	}
	cases := map[string]struct {
		change func(*state.Cache)
		want   time.Duration
		boots  int
	}{
		"no boot observed": {func(*state.Cache) {}, 4 * time.Minute, 0},
		"one boot":         {func(c *state.Cache) { add(c, "x", time.Hour, 2*time.Minute) }, 2 * time.Minute, 1},
		"one of three boots slow": {
			func(c *state.Cache) {
				add(c, "x", 3*time.Hour, 3*time.Minute)
				add(c, "y", 2*time.Hour, 14*time.Minute)
				add(c, "z", time.Hour, 3*time.Minute)
			},
			3 * time.Minute, 3,
		},
		"three of five boots slower": {
			func(c *state.Cache) {
				for k := range 9 {
					add(c, string(rune('a'+k)), time.Duration(20-k)*time.Hour, 2*time.Minute)
				}
				for k := range 3 {
					add(c, string(rune('x'+k)), time.Duration(5-k)*time.Hour, 6*time.Minute)
				}
			},
			6 * time.Minute, 5,
		},
		"requests deleted": {
			func(c *state.Cache) {
				r := add(c, "x", 5*time.Hour, 2*time.Minute)
				c.Advance(ago(time.Hour))
				c.CapacityRequests().OnDelete(r)
				c.Advance(ago(time.Minute))
			},
			2 * time.Minute, 1,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			tc.change(c)
			c.Advance(noon)
			if g := c.Snapshot().NodeGroup("g5-a"); g.ExpectedBootTime != tc.want || g.ObservedBoots != tc.boots {
				t.Errorf("got %s from %d boots, want %s from %d",
					g.ExpectedBootTime, g.ObservedBoots, tc.want, tc.boots)
			}
			c.Advance(noon)
			if g := c.Snapshot().NodeGroup("g5-b"); g.ObservedBoots != 0 {
				t.Errorf("got %d boots of another group, want 0", g.ObservedBoots)
			}
		})
	}
}

func TestUsableSince(t *testing.T) {
	c := newCache()
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-a", ""))})
	withoutGPU := node("a")
	delete(withoutGPU.Status.Allocatable, v1alpha1.GPUResource)
	snapshotAt := func(d time.Duration, n *corev1.Node) *snapshot.Node {
		c.Nodes().OnAdd(n, false)
		c.Advance(noon.Add(d))
		return c.Snapshot().Node("a")
	}
	if n := snapshotAt(2*time.Minute, withoutGPU); !n.UsableSince.IsZero() {
		t.Errorf("incident gpu-late-advertise: a Ready node without its GPU is usable since %s", n.UsableSince)
	}
	want := noon.Add(3 * time.Minute)
	if n := snapshotAt(3*time.Minute, node("a")); !n.UsableSince.Equal(want) {
		t.Errorf("GPU advertised: usable since %s, want %s", n.UsableSince, want)
	}
	snapshotAt(4*time.Minute, withoutGPU)
	if n := snapshotAt(5*time.Minute, node("a")); !n.UsableSince.Equal(want) {
		t.Errorf("GPU advertised again: usable since %s, want the first time, %s", n.UsableSince, want)
	}
}

func TestUsableBeforeStart(t *testing.T) {
	c := newCache()
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-a", ""))})
	c.Nodes().OnAdd(node("a"), true)
	c.Advance(noon)
	if n := c.Snapshot().Node("a"); !n.UsableSince.IsZero() {
		t.Errorf("got usable since %s, want zero: the transition was not observed", n.UsableSince)
	}
}
