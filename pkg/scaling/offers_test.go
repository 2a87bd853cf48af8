package scaling_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
)

func TestOffers(t *testing.T) {
	type offer struct {
		Unavailable scaling.Unavailability
		Cause       string // This is the cause of the back-off.
		Until       time.Time
	}
	for name, test := range map[string]struct {
		change func(*snapshot.NodeGroup)
		want   offer
	}{
		"available": {func(*snapshot.NodeGroup) {}, offer{}},
		"in back-off": {func(g *snapshot.NodeGroup) {
			g.LaunchFailures = []snapshot.LaunchFailure{{Cause: snapshot.Throttled, Last: now}}
		}, offer{scaling.BackingOff, snapshot.Throttled, now.Add(time.Minute)}},
		"back-off ends now": {func(g *snapshot.NodeGroup) {
			g.LaunchFailures = []snapshot.LaunchFailure{{Cause: snapshot.Throttled, Last: now.Add(-time.Minute)}}
		}, offer{}},
		"interrupted": {func(g *snapshot.NodeGroup) { g.InterruptedAt = now },
			offer{scaling.BackingOff, scaling.SpotInterrupted, now.Add(10 * time.Minute)}},
		"not observed": {func(g *snapshot.NodeGroup) {
			g.ObservationError = "access denied"
		}, offer{Unavailable: scaling.NotObserved}},
		"without template": {func(g *snapshot.NodeGroup) { g.Template = nil },
			offer{Unavailable: scaling.UnknownType}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			g := f.group("g5", 0, 4)
			test.change(g)
			o := scaling.Offers(f.Snapshot)[0]
			if diff := cmp.Diff(test.want, offer{o.Unavailable, o.Backoff.Cause, o.Until}); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			if o.Group != g || o.Template != g.Template || o.BootTime != bootTime {
				t.Errorf("the offer does not describe its node group: %+v", o)
			}
		})
	}
}

func TestUpcoming(t *testing.T) {
	type node struct {
		Name, Instance string
		ReadyAt        time.Time
	}
	for name, test := range map[string]struct {
		build func(fixture)
		want  []node
	}{
		"an instance without a node": {func(f fixture) {
			f.instance(f.group("g5", 0, 4), time.Minute)
		}, []node{{"i-g5-0", "i-g5-0", now.Add(3 * time.Minute)}}},
		"a node that is not usable yet": {func(f fixture) {
			f.node(f.group("g5", 0, 4)).Usable = false
			f.NodeGroups[0].Instances[0].Launched = now.Add(-time.Minute)
		}, []node{{"g5-0", "i-g5-0", now.Add(3 * time.Minute)}}},
		"not a usable node": {func(f fixture) { f.node(f.group("g5", 0, 4)) }, nil},
		"not a cordoned node": {func(f fixture) {
			n := f.node(f.group("g5", 0, 4))
			n.Usable, n.Cordoned = false, true
			f.NodeGroups[0].Instances[0].Launched = now
		}, nil},
		"not after the provision timeout": {func(f fixture) {
			f.instance(f.group("g5", 0, 4), provisionTimeout+time.Second)
		}, nil},
		"not a terminating instance": {func(f fixture) {
			f.instance(f.group("g5", 0, 4), 0).State = snapshot.InstanceTerminating
		}, nil},
		"requested nodes without instances": {func(f fixture) {
			f.openRequest("x", f.group("g5", 0, 4), time.Minute, 2)
		}, []node{{"x-1/g5/0", "", now.Add(3 * time.Minute)}, {"x-1/g5/1", "", now.Add(3 * time.Minute)}}},
		"a requested instance counts once": {func(f fixture) {
			g := f.group("g5", 0, 4)
			f.openRequest("x", g, time.Minute, 2, f.instance(g, time.Minute).ID)
		}, []node{{"i-g5-0", "i-g5-0", now.Add(3 * time.Minute)}, {"x-1/g5/0", "", now.Add(3 * time.Minute)}}},
		"an instance that is not listed yet": {func(f fixture) {
			f.openRequest("x", f.group("g5", 0, 4), time.Minute, 1, "i-new")
		}, []node{{"x-1/g5/0", "", now.Add(3 * time.Minute)}}},
		"not an instance that is no longer listed": {func(f fixture) {
			f.openRequest("x", f.group("g5", 0, 4), 3*time.Minute, 1, "i-old")
		}, nil},
		"not without template": {func(f fixture) {
			g := f.group("g5", 0, 4)
			g.Template = nil
			f.instance(g, 0)
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			test.build(f)
			var got []node
			for _, u := range scaling.Upcoming(f.Snapshot) {
				got = append(got, node{u.Node.Name, u.Node.InstanceID, u.ReadyAt})
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestHasInstance(t *testing.T) {
	f := newFixture()
	b := f.openRequest("x", f.group("g5", 0, 4), 0, 3, "i-1", "i-2")
	for instance, want := range map[string]bool{"i-1": true, "i-2": true, "i-3": false, "": false} {
		if got := scaling.HasInstance(b, instance); got != want {
			t.Errorf("instance %q: got %v, want %v", instance, got, want)
		}
	}
}
