package memory

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A gang loses three of four pods. The leader sees one successor start, and further ones start just before it crashes.
func TestSuccessorsAreCountedOnceAcrossACrash(t *testing.T) {
	// at returns the cluster in some minute. The pods are given by the minute in which they started.
	at := func(minute int, onOld []int, onNew ...int) *snapshot.Snapshot {
		clock := func(minute int) time.Time { return takeover.Add(time.Duration(minute) * time.Minute) }
		g := &snapshot.Gang{ID: "g", Kind: "RayCluster"}
		for node, starts := range map[string][]int{"old": onOld, "new": onNew} {
			for _, start := range starts {
				p := podOn(clock(start).String(), node, node)
				p.Started = clock(start)
				g.Members = append(g.Members, p)
			}
		}
		return &snapshot.Snapshot{
			Now: clock(minute), Gangs: []*snapshot.Gang{g},
			Nodes:  []*snapshot.Node{{Name: "new"}, {Name: "old", Cordoned: true}},
			Limits: snapshot.ClusterLimits{MaxMonthlyCost: new(snapshot.Dollars(1))},
		}
	}
	for want, running := range [][]int{{4, 7, 8, 9}, {4, 7, 8}, {4, 7}} {
		m := Open(Memory{}, &v1alpha1.Config{})
		observe := func(s, previous *snapshot.Snapshot) *snapshot.Snapshot {
			m.AddLosses(s, previous, func(string) Intent { return UnknownOwner })
			return s
		}
		whole := observe(at(5, []int{1, 2, 3}, 4), nil)
		observe(at(7, nil, 4, 7), observe(at(6, nil, 4), whole))
		for range 2 {
			s, workload := observe(at(10, nil, running...), nil), whole.Gangs[0].ReplacedBy()
			if vacant, lost := len(s.Losses[workload].Untaken().Pods), s.Losses[workload].WithNodes(); vacant != want || lost != want {
				t.Errorf("with %d running pods, %d may exceed the limits and %d the budget, want %d", len(running), vacant, lost, want)
			}
		}
	}
}

// podOn returns a pod that the cache has on one node, and the API server on another. Each may be empty.
func podOn(uid, assumed, confirmed string) *snapshot.Pod {
	return &snapshot.Pod{UID: uid, Node: assumed, Object: &corev1.Pod{Spec: corev1.PodSpec{NodeName: confirmed}}}
}

func TestRefusedBindNeitherGrantsNorEndsAnExemption(t *testing.T) {
	m := Open(Memory{}, &v1alpha1.Config{})
	var previous *snapshot.Snapshot
	for _, step := range []struct {
		name   string
		pod    *snapshot.Pod
		exempt int
	}{
		{"first bind", podOn("first", "old", ""), 0},
		{"first bind is refused", podOn("first", "", ""), 0},
		{"first pod runs", podOn("first", "old", "old"), 0},
		{"first pod is lost", podOn("successor", "", ""), 1},
		{"second bind", podOn("successor", "new", ""), 0},
		{"second bind is refused", podOn("successor", "", ""), 1},
		{"third bind", podOn("successor", "new", ""), 0},
		{"successor runs", podOn("successor", "new", "new"), 0},
	} {
		s := &snapshot.Snapshot{
			Now:    takeover,
			Gangs:  []*snapshot.Gang{{ID: "g", UID: "g", Kind: "RayCluster", Members: []*snapshot.Pod{step.pod}}},
			Nodes:  []*snapshot.Node{{Name: "new"}, {Name: "old", Cordoned: true}},
			Limits: snapshot.ClusterLimits{MaxMonthlyCost: new(snapshot.Dollars(1))},
		}
		m.AddLosses(s, previous, func(string) Intent { return UnknownOwner })
		if vacant, lost := len(s.Losses["g"].Untaken().Pods), s.Losses["g"].WithNodes(); vacant != step.exempt || lost != step.exempt {
			t.Errorf("%s: %d pods may exceed the limits and %d the budget, want %d", step.name, vacant, lost, step.exempt)
		}
		previous = s
	}
}

// A pod records its start in whole seconds, so its status does not tell whether it started just before a loss or just after it.
func TestPodsThatStartInTheSecondOfALoss(t *testing.T) {
	second := takeover.Truncate(time.Second)
	// at returns the cluster some milliseconds into that second. The pod named lost is an hour old, and the others start in that second.
	at := func(milliseconds int, pods ...string) *snapshot.Snapshot {
		g := &snapshot.Gang{ID: "g", UID: "g", Kind: "RayCluster"}
		for _, name := range pods {
			p := podOn(name, name, name)
			if p.Started = second; name == "lost" {
				p.Started = second.Add(-time.Hour)
			}
			g.Members = append(g.Members, p)
		}
		return &snapshot.Snapshot{
			Now: second.Add(time.Duration(milliseconds) * time.Millisecond), Gangs: []*snapshot.Gang{g},
			Nodes: []*snapshot.Node{{Name: "lost", Cordoned: true}, {Name: "peer"}, {Name: "successor"}},
		}
	}
	for name, c := range map[string]struct {
		afterCrash []string
		wantLost   int
	}{
		"a pod that started before the loss replaces nothing": {[]string{"peer"}, 1},
		"a pod that started after the loss replaces it":       {[]string{"peer", "successor"}, 0},
	} {
		m, before := Open(Memory{}, &v1alpha1.Config{}), at(100, "lost", "peer")
		noOwner := func(string) Intent { return UnknownOwner }
		m.AddLosses(before, nil, noOwner)
		m.AddLosses(at(200, "peer"), before, noOwner)
		s := at(20_000, c.afterCrash...)
		m.AddLosses(s, nil, noOwner)
		if lost := len(s.Losses["g"].Pods); lost != c.wantLost {
			t.Errorf("%s: the next leader finds %d lost pods, want %d", name, lost, c.wantLost)
		}
	}
}

// The cache takes a pod for terminating as soon as its eviction is planned, and the loss may be saved before the eviction is sent.
func TestEvictionThatACrashPreventsIsNoLoss(t *testing.T) {
	cluster := func(isEvicted bool) *snapshot.Snapshot {
		p := podOn("worker", "old", "old")
		p.Started, p.Terminating = takeover.Add(-time.Hour), isEvicted
		return &snapshot.Snapshot{
			Now:   takeover,
			Gangs: []*snapshot.Gang{{ID: "g", UID: "g", Kind: "RayCluster", Members: []*snapshot.Pod{p}}},
			Nodes: []*snapshot.Node{{Name: "old", Cordoned: true}},
		}
	}
	m, noOwner := Open(Memory{}, &v1alpha1.Config{}), func(string) Intent { return UnknownOwner }
	before, assumed, afterCrash := cluster(false), cluster(true), cluster(false)
	m.AddLosses(before, nil, noOwner)
	m.AddLosses(assumed, before, noOwner)
	m.AddLosses(afterCrash, nil, noOwner)
	if first, next := len(assumed.Losses["g"].Pods), len(afterCrash.Losses["g"].Pods); first != 1 || next != 0 {
		t.Errorf("the first leader finds %d lost pods and the next one %d, want 1 and 0", first, next)
	}
}
