package scaling_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
)

func TestProgressOf(t *testing.T) {
	const late = provisionTimeout + time.Minute
	for name, test := range map[string]struct {
		build func(fixture) *snapshot.CapacityRequest
		want  scaling.Progress // without Since
	}{
		"nothing is launched": {func(f fixture) *snapshot.CapacityRequest {
			return f.openRequest("x", f.group("g5", 0, 4), time.Minute, 2)
		}, scaling.Progress{Requested: 2, ETA: now.Add(3 * time.Minute), Deadline: now.Add(14 * time.Minute)}},
		"an instance boots from its own launch on": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			return f.openRequest("x", g, 2*time.Minute, 1, f.instance(g, time.Minute).ID)
		}, scaling.Progress{Requested: 1, ETA: now.Add(3 * time.Minute), Deadline: now.Add(13 * time.Minute)}},
		"one of two nodes is usable": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			return f.openRequest("x", g, time.Minute, 2, f.node(g).InstanceID, f.instance(g, time.Minute).ID)
		}, scaling.Progress{
			Requested: 2, Usable: 1, ETA: now.Add(3 * time.Minute), Deadline: now.Add(14 * time.Minute),
		}},
		"complete": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			return f.openRequest("x", g, time.Minute, 1, f.node(g).InstanceID)
		}, scaling.Progress{
			Requested: 1, Usable: 1, ETA: now.Add(3 * time.Minute), Deadline: now.Add(14 * time.Minute),
		}},
		"complete requests do not time out": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			return f.openRequest("x", g, late, 1, f.node(g).InstanceID)
		}, scaling.Progress{Requested: 1, Usable: 1, ETA: now.Add(bootTime - late), Deadline: now.Add(-time.Minute)}},
		"the provision timeout has passed": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			return f.openRequest("x", g, late, 1, f.instance(g, late).ID)
		}, scaling.Progress{
			Requested: 1, TimedOut: "g5", ETA: now.Add(bootTime - late), Deadline: now.Add(-time.Minute),
		}},
		"each node group has its own timeout": {func(f fixture) *snapshot.CapacityRequest {
			g, slow := f.group("g5", 0, 4), f.group("slow", 0, 4)
			slow.ProvisionTimeout = time.Hour
			b := f.openRequest("x", g, late, 1, f.node(g).InstanceID)
			b.Nodes = append(b.Nodes, snapshot.RequestedNodes{
				Group: "slow", Count: 1, Instances: []string{f.instance(slow, late).ID},
			})
			return b
		}, scaling.Progress{
			Requested: 2, Usable: 1, ETA: now.Add(bootTime - late), Deadline: now.Add(time.Hour - late),
		}},
		"terminating and missing instances are lost": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			f.instance(g, time.Minute).State = snapshot.InstanceTerminating
			return f.openRequest("x", g, 3*time.Minute, 2, "i-gone", "i-g5-0")
		}, scaling.Progress{
			Requested: 2, Lost: []string{"i-g5-0", "i-gone"},
			ETA: now.Add(time.Minute), Deadline: now.Add(12 * time.Minute),
		}},
		"an instance that will be interrupted is lost": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			n := f.node(g)
			n.Interruption, n.Usable = snapshot.UnhealthyGPUs, false
			return f.openRequest("x", g, 3*time.Minute, 1, n.InstanceID)
		}, scaling.Progress{
			Requested: 1, Lost: []string{"i-g5-0"}, ETA: now.Add(time.Minute), Deadline: now.Add(12 * time.Minute),
		}},
		"a new instance may be missing from the listing": {func(f fixture) *snapshot.CapacityRequest {
			return f.openRequest("x", f.group("g5", 0, 4), time.Minute, 1, "i-new")
		}, scaling.Progress{Requested: 1, ETA: now.Add(3 * time.Minute), Deadline: now.Add(14 * time.Minute)}},
		"a new instance may be missing after a long launch": {func(f fixture) *snapshot.CapacityRequest {
			b := f.openRequest("x", f.group("g5", 0, 4), late, 1, "i-new")
			b.Launched = now.Add(-time.Second)
			return b
		}, scaling.Progress{
			Requested: 1, ETA: now.Add(bootTime - time.Second), Deadline: now.Add(provisionTimeout - time.Second),
		}},
		"a missing node of another autoscaler is lost": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			g.HidesInstances = true
			return f.openRequest("x", g, time.Minute, 2, "node-1")
		}, scaling.Progress{
			Requested: 2, Lost: []string{"node-1"}, ETA: now.Add(3 * time.Minute), Deadline: now.Add(14 * time.Minute),
		}},
		"nothing is lost or late while the cloud cannot be read": {func(f fixture) *snapshot.CapacityRequest {
			g := f.group("g5", 0, 4)
			g.ObservationError = "access denied"
			return f.openRequest("x", g, late, 1, "i-some")
		}, scaling.Progress{Requested: 1, ETA: now.Add(bootTime - late), Deadline: now.Add(-time.Minute)}},
		"instances of a removed node group are lost": {func(f fixture) *snapshot.CapacityRequest {
			b := f.openRequest("x", f.group("g5", 0, 4), time.Minute, 1, "i-1")
			f.NodeGroups = nil
			return b
		}, scaling.Progress{Requested: 1, Lost: []string{"i-1"}}},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			b := test.build(f)
			test.want.Since = b.Created
			if diff := cmp.Diff(test.want, scaling.ProgressOf(f.Snapshot, b)); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestBoots(t *testing.T) {
	for name, test := range map[string]struct {
		usable []time.Duration // from the launch; 0: not observed
		want   []plan.Boot
	}{
		"the slowest node counts": {[]time.Duration{3 * time.Minute, 5 * time.Minute},
			[]plan.Boot{{Group: "g5", Duration: 5 * time.Minute}}},
		"one node was not observed":     {[]time.Duration{3 * time.Minute, 0}, nil},
		"no instance has been launched": {nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			g := f.group("g5", 0, 4)
			b := f.openRequest("x", g, time.Hour, len(test.usable))
			for k, after := range test.usable {
				n := f.node(g)
				if after > 0 {
					n.UsableSince = g.Instances[k].Launched.Add(after)
				}
				b.Nodes[0].Instances = append(b.Nodes[0].Instances, n.InstanceID)
			}
			if diff := cmp.Diff(test.want, scaling.Boots(f.Snapshot, b)); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}
