package scaling_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
)

func TestIdleNodesToTerminate(t *testing.T) {
	type termination struct {
		Group, Instance, Node string
		Cause                 plan.Cause
	}
	terminates := func(node string, cause plan.Cause) []termination { return []termination{{"g5", "i-g5-0", node, cause}} }
	idleNode := terminates("g5-0", plan.NodeIdle)
	for name, test := range map[string]struct {
		build func(fixture)
		inUse string
		want  []termination
		next  time.Duration // from now; 0: never by time alone
	}{
		"idle for long enough": {
			build: func(f fixture) { f.node(f.group("g5", 0, 4)) }, want: idleNode,
		},
		"a NodeClaim that may yet be refused does not count for the minimum": {build: func(f fixture) {
			g := f.group("g5", 1, 4)
			f.node(g)
			g.Instances = append(g.Instances, snapshot.Instance{ID: "z-claim", NotLaunched: true})
		}},
		"idle for a minute": {
			build: func(f fixture) { f.node(f.group("g5", 0, 4)).IdleSince = now.Add(-time.Minute) },
			next:  4 * time.Minute,
		},
		"not known to be idle (kubernetes/autoscaler#446)": {
			build: func(f fixture) { f.node(f.group("g5", 0, 4)).IdleSince = time.Time{} },
		},
		"a pod runs there": {build: func(f fixture) {
			n := f.node(f.group("g5", 0, 4))
			f.gang("x", "a", n)
			n.IdleSince = now.Add(-time.Hour)
		}},
		"only pods that belong to the node": {build: func(f fixture) {
			n := f.node(f.group("g5", 0, 4))
			n.Pods = append(n.Pods, &snapshot.Pod{BelongsToNode: true})
		}, want: idleNode},
		"an annotation of the node forbids it": {
			build: func(f fixture) { f.node(f.group("g5", 0, 4)).RemovalBlocked = "annotation" },
		},
		"an annotation of a DaemonSet's pod forbids it": {build: func(f fixture) {
			n := f.node(f.group("g5", 0, 4))
			n.Pods = append(n.Pods, &snapshot.Pod{BelongsToNode: true, BlocksNodeRemoval: "annotation"})
		}},
		"the decision uses it": {build: func(f fixture) { f.node(f.group("g5", 0, 4)) }, inUse: "g5-0"},
		"requested for a gang that waits for more nodes (kubernetes/autoscaler#6517)": {build: func(f fixture) {
			g := f.group("g5", 0, 4)
			f.openRequest("x", g, time.Minute, 2, f.node(g).InstanceID)
		}},
		"the minimum of the group stays": {build: func(f fixture) {
			g := f.group("g5", 1, 4)
			f.node(g)
			f.node(g)
		}, want: idleNode},
		"terminating instances do not count for the minimum": {build: func(f fixture) {
			g := f.group("g5", 1, 4)
			f.instance(g, 0).State = snapshot.InstanceTerminating
			f.node(g)
		}},
		"booting": {
			build: func(f fixture) { f.instance(f.group("g5", 0, 4), time.Minute) }, next: 14*time.Minute + time.Second,
		},
		"not registered at the provision timeout": {
			build: func(f fixture) { f.instance(f.group("g5", 0, 4), provisionTimeout+time.Second) },
			want:  terminates("", plan.NodeNotRegistered),
		},
		"launched at an unknown time": {
			build: func(f fixture) { f.instance(f.group("g5", 0, 4), 0).Launched = time.Time{} },
		},
		"never became usable": {build: func(f fixture) {
			n := f.node(f.group("g5", 0, 4))
			n.Usable, n.UnusableReason, n.IdleSince = false, "advertises no GPUs", time.Time{}
		}, want: terminates("g5-0", plan.NodeUnusable)},
		"not ready for a short time": {build: func(f fixture) {
			n := f.node(f.group("g5", 0, 4))
			n.Usable, n.IdleSince = false, now.Add(-10*time.Second)
		}, next: 4*time.Minute + 50*time.Second},
		"registered and still booting": {build: func(f fixture) {
			g := f.group("g5", 0, 4)
			n := f.node(g)
			n.Usable, n.IdleSince = false, now.Add(-6*time.Minute)
			g.Instances[0].Launched = now.Add(-7 * time.Minute)
		}, next: 8*time.Minute + time.Second},
		"not ready with pods": {build: func(f fixture) {
			n := f.node(f.group("g5", 0, 4))
			f.gang("x", "a", n)
			n.Usable = false
		}},
		"the cloud updates the group": {build: func(f fixture) {
			g := f.group("g5", 0, 4)
			f.node(g)
			g.Updating = true
		}},
		"the cloud cannot be read": {build: func(f fixture) {
			g := f.group("g5", 0, 4)
			f.node(g)
			g.ObservationError = "access denied"
		}},
		"outside the node groups": {build: func(f fixture) {
			f.Nodes = append(f.Nodes, &snapshot.Node{Name: "static", Usable: true, IdleSince: now.Add(-time.Hour)})
		}},
		"nodes of another autoscaler": {build: func(f fixture) {
			g := f.group("g5", 0, 4)
			g.RemovesNodes = true
			f.node(g)
			f.instance(g, provisionTimeout+time.Second)
		}},
		"without its CapacityRequest, booting": {
			build: func(f fixture) { f.instance(f.group("g5", 0, 9), 4*time.Minute).OrphanOf = "ml/x" },
			next:  time.Minute,
		},
		"without its CapacityRequest, not registered after 5 minutes": {
			build: func(f fixture) { f.instance(f.group("g5", 0, 9), 5*time.Minute).OrphanOf = "ml/x" },
			want:  terminates("", plan.NodeOrphaned),
		},
		"without its CapacityRequest, with pods": {build: func(f fixture) {
			f.gang("x", "a", f.node(f.group("g5", 0, 9)))
			f.NodeGroups[0].Instances[0].OrphanOf = "ml/x"
		}},
		"without its CapacityRequest, idle": {build: func(f fixture) {
			f.node(f.group("g5", 0, 9))
			f.NodeGroups[0].Instances[0].OrphanOf = "ml/x"
		}, want: idleNode},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			test.build(f)
			steps, next := scaling.IdleNodesToTerminate(f.Snapshot, f.Nodes, func(name string) bool {
				return test.inUse != "" && name == test.inUse
			})
			var got []termination
			for _, step := range steps {
				s := step.(plan.TerminateNode)
				got = append(got, termination{s.Group, s.Instance, s.Node, s.Cause})
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			want := time.Time{}
			if test.next > 0 {
				want = now.Add(test.next)
			}
			if !next.Equal(want) {
				t.Errorf("next termination: got %s, want %s", next, want)
			}
		})
	}
}

// TestTerminationsAreSafe draws random node groups: no node is terminated that has pods, is requested, in use or
// protected, and no group falls below its minimum.
func TestTerminationsAreSafe(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f, keep := newFixture(), map[string]bool{}
		for k := range rapid.IntRange(0, 3).Draw(t, "groups") {
			g := f.group(fmt.Sprintf("g%d", k), rapid.IntRange(0, 3).Draw(t, "minimum"), 8)
			for range rapid.IntRange(0, 5).Draw(t, "instances") {
				switch rapid.SampledFrom([]string{
					"idle", "with pods", "requested", "protected", "booting", "late", "terminating", "in use",
				}).Draw(t, "kind") {
				case "idle":
					f.node(g)
				case "with pods":
					n := f.node(g)
					f.gang(n.Name, "a", n)
					keep[n.InstanceID] = true
				case "requested":
					id := f.instance(g, time.Minute).ID
					f.openRequest(id, g, time.Minute, 1, id)
					keep[id] = true
				case "protected":
					n := f.node(g)
					n.RemovalBlocked = "annotation"
					keep[n.InstanceID] = true
				case "booting":
					keep[f.instance(g, time.Minute).ID] = true
				case "late":
					f.instance(g, time.Hour)
				case "terminating":
					f.instance(g, time.Minute).State = snapshot.InstanceTerminating
				case "in use":
					keep[f.node(g).InstanceID] = true
				}
			}
		}
		steps, _ := scaling.IdleNodesToTerminate(f.Snapshot, f.Nodes, func(name string) bool { return keep[name] })
		for _, g := range f.NodeGroups {
			before, after := 0, 0
			for _, i := range g.Instances {
				terminated := slices.ContainsFunc(steps, func(s plan.Step) bool {
					return s.(plan.TerminateNode).Instance == i.ID
				})
				if terminated && (keep[i.ID] || i.IsGoing()) {
					t.Fatalf("instance %s must not be terminated", i.ID)
				}
				// which does not count for the minimum
				if late := now.Sub(i.Launched) > provisionTimeout && i.Node == ""; !i.IsGoing() && !late {
					before++
					if !terminated {
						after++
					}
				}
			}
			if after < min(g.Min, before) {
				t.Fatalf("node group %s has %d of %d instances left, below its minimum of %d",
					g.Name, after, before, g.Min)
			}
		}
	})
}
