package ledger

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestLifeOfANode(t *testing.T) {
	c := newCluster(t)
	g := c.submit("train", "a", 3)
	c.pass(time.Hour)
	c.launch("n")
	c.requests = []*snapshot.CapacityRequest{{Gang: g.ID, Queue: "a", Nodes: []snapshot.RequestedNodes{{Instances: []string{"n"}}}}}
	c.pass(15 * time.Minute)
	c.addNode("n")
	c.pass(15 * time.Minute)
	c.bind("train", "n")
	c.requests = nil
	c.pass(2 * time.Hour)
	g.End = &snapshot.End{}
	c.pass(time.Hour)
	c.delete("train")
	c.pass(time.Hour)
	c.pass(30 * time.Minute) // The node outlasts its idle time.
	c.group.Instance("n").State = snapshot.InstanceTerminating
	c.pass(time.Hour)

	l := c.Ledger()
	expect(t, l, map[string]hours{"a/train": {Booting: 2, Used: 6, Idle: 3, Spare: 3}, "a": {ScaleDown: 4}, "": {Spare: 2}})
	w := l.Workloads(Query{})
	if len(w) != 1 || !w[0].Finished || w[0].Wait != 90*time.Minute || w[0].Runtime != 2*time.Hour || w[0].MilliGPUs != 3000 ||
		w[0].MilliGPUsPerPod != 3000 || !w[0].Submitted.Equal(start) || w[0].Usage.Total().Cost != 14*dollar {
		t.Errorf("got the workloads %+v", w)
	}
}

func TestIdlenessNeedsEvidence(t *testing.T) {
	idleInRay := func(fresh bool) func(*snapshot.Gang) {
		return func(g *snapshot.Gang) {
			g.Ray.Status, g.Members[0].RayNode = &snapshot.RayStatus{Fresh: fresh}, &snapshot.RayNode{IdleSince: start}
		}
	}
	for name, test := range map[string]struct {
		change func(*snapshot.Gang)
		want   Category
	}{
		"nothing is known":          {func(*snapshot.Gang) {}, Used},
		"the agent sees no work":    {func(g *snapshot.Gang) { g.Members[0].GPUsUnusedSince = start }, Idle},
		"Ray sees no work":          {idleInRay(true), Idle},
		"the report of Ray is old":  {idleInRay(false), Used},
		"Ray does not know the pod": {func(g *snapshot.Gang) { g.Ray.Status = &snapshot.RayStatus{Fresh: true} }, Used},
		"only the agent sees work": {func(g *snapshot.Gang) {
			idleInRay(true)(g)
			g.Members[0].GPUsInUse = true
		}, Used},
		"only Ray sees work": {func(g *snapshot.Gang) {
			idleInRay(true)(g)
			g.Members[0].GPUsUnusedSince, g.Members[0].RayNode.IdleSince = start, time.Time{}
		}, Used},
		"a driver runs in the pod": {func(g *snapshot.Gang) {
			idleInRay(true)(g)
			g.Members[0].RayNode.HasDriver = true
		}, Used},
		"a finished job still uses its GPUs": {func(g *snapshot.Gang) { g.End, g.Members[0].GPUsInUse = &snapshot.End{}, true }, Used},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.addNode("n")
			test.change(c.run("job", "a", 4, "n"))
			c.pass(time.Hour)
			expect(t, c.Ledger(), map[string]hours{"a/job": {test.want: 4}})
		})
	}
}

func TestLostWork(t *testing.T) {
	evict := func(c *cluster) {
		c.pass(0, plan.Evict{Gang: c.gangs["job"].Ref(), Whole: true})
		c.bind("job", "")
	}
	for name, test := range map[string]struct {
		lifetime snapshot.Lifetime
		stop     func(*cluster)
		lost     float64
		restarts int
	}{
		"eviction":           {stop: evict, lost: 50, restarts: 1},
		"hourly checkpoints": {lifetime: snapshot.Lifetime{CheckpointInterval: 4 * time.Hour}, stop: evict, lost: 2, restarts: 1},
		"saves when evicted": {lifetime: snapshot.Lifetime{CheckpointTime: time.Second}, stop: evict, restarts: 1},
		"lost node":          {stop: func(c *cluster) { c.removeNode("n"); c.bind("job", "") }, lost: 50, restarts: 1},
		"refused eviction":   {stop: func(c *cluster) { c.pass(0, plan.Evict{Gang: c.gangs["job"].Ref(), Whole: true}) }},
		"ordinary end":       {stop: func(c *cluster) { c.delete("job") }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.addNode("n")
			c.run("job", "a", 4, "n").Lifetime = test.lifetime
			c.pass(50 * time.Hour)
			test.stop(c)
			c.pass(0)
			c.save()

			l := c.stored()
			expect(t, l, map[string]hours{"a/job": {Used: 4 * (50 - test.lost), Lost: 4 * test.lost}})
			w := l.Workloads(Query{})[0]
			if w.Restarts != test.restarts || w.Runtime.Hours() != 50-test.lost {
				t.Errorf("got %d restarts and a runtime of %s", w.Restarts, w.Runtime)
			}
			if first := sum(l.Rows(Query{To: start}, ByWorkload)); test.lost == 50 && first.Parts != (hours{Lost: 4 * 16}).parts() {
				t.Errorf("the first day has %v, want all of it lost", first)
			}
		})
	}
}

func TestSharesAddUpToThePrice(t *testing.T) {
	c := newCluster(t)
	c.group.Price = 1_000_001
	c.addNode("n")
	c.run("third", "a", 1, "n").Members[0].Request.MilliGPU = 1333
	c.run("too-much", "b", 3, "n")
	for range 3600 / 8 {
		c.pass(7 * time.Second)
		c.pass(time.Second)
	}
	if got, want := sum(c.Ledger().Rows(Query{}, ByWorkload)).Total(), (Amount{4000 * 3600, c.group.Price}); got != want {
		t.Errorf("an hour adds up to %v, want %v", got, want)
	}
}

func TestNodesWithoutGPUs(t *testing.T) {
	c := newCluster(t)
	c.group.Template.Allocatable.MilliGPU = 0
	c.addNode("n")
	c.run("head", "a", 0, "n")
	c.pass(time.Hour)
	if got := c.Ledger().Month().ToDate; got["a"] != dollar/2 || got[""] != 7*dollar/2 {
		t.Errorf("one of 8 CPUs of a node for $4 is charged as %v", got)
	}
}

func TestOtherSchedulersAndNodes(t *testing.T) {
	c := newCluster(t)
	prices := []v1alpha1.NodePrice{{NodeSelector: map[string]string{"rack": "1"}, HourlyPrice: 4 * v1alpha1.Dollar}}
	c.Accountant = NewAccountant(&Ledger{}, prices)
	c.nodes["n"] = &snapshot.Node{
		Name: "n", Allocatable: c.group.Template.Allocatable,
		Object: &corev1.Node{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"rack": "1"}}},
	}
	for name, labels := range map[string]map[string]string{
		"chat-5d8c": {v1alpha1.QueueLabel: "open", "pod-template-hash": "5d8c"},
		"thief":     {v1alpha1.QueueLabel: "closed"},
	} {
		object := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "n"}}
		object.Labels, object.OwnerReferences = labels, []metav1.OwnerReference{{Kind: "ReplicaSet", Name: name, Controller: new(true)}}
		c.unmanaged = append(c.unmanaged, &snapshot.Pod{
			UID: name, Namespace: "ml", Node: "n", Request: snapshot.Resources{MilliGPU: 1000}, Object: object,
		})
	}
	s := c.snapshot()
	s.Queues = []*snapshot.Queue{{Name: "closed", Namespaces: []string{"other"}}}
	c.Observe(s, nil)
	c.Advance(start.Add(time.Hour))
	expect(t, c.Ledger(), map[string]hours{"open/chat": {Used: 1}, "/thief": {Used: 1}, "": {Spare: 2}})
}

func TestNodesAreBilledWhileTheCloudFails(t *testing.T) {
	c := newCluster(t)
	c.addNode("n")
	c.run("job", "a", 4, "n")
	c.pass(time.Hour)
	c.group, c.nodes["n"].Group = snapshot.NodeGroup{Name: "gpu", ObservationError: "throttled"}, ""
	c.pass(time.Hour)
	expect(t, c.Ledger(), map[string]hours{"a/job": {Used: 8}})
}

func TestInstancesCountFromTheirLaunch(t *testing.T) {
	c := newCluster(t)
	c.pass(time.Minute)
	c.launch("n")
	c.time = c.time.Add(9 * time.Minute)
	c.pass(0)
	listed := c.group.Instances
	c.group.Instances = nil // The listing is eventually consistent.
	c.pass(0)
	c.group.Instances = listed
	c.pass(6 * time.Minute)
	expect(t, c.Ledger(), map[string]hours{"": {Booting: 1}})
}

func TestInstancesThatAreOnlyAskedForAreFree(t *testing.T) {
	c := newCluster(t)
	c.pass(time.Minute)
	c.launch("claim")
	c.group.Instance("claim").NotLaunched = true
	c.time = c.time.Add(time.Minute)
	c.pass(time.Hour)
	c.group.Instances = nil // The instance is listed under its own ID from now on.
	c.launch("n")
	c.pass(15 * time.Minute)
	expect(t, c.Ledger(), map[string]hours{"": {Booting: 1}})
}

func TestGapIsEstimated(t *testing.T) {
	c := newCluster(t)
	c.addNode("stays")
	c.addNode("goes")
	c.run("long", "a", 4, "stays")
	c.run("short", "a", 4, "goes")
	c.pass(time.Hour)
	c.save()
	c.pass(time.Minute) // This is never saved.

	c.time = start.Add(46 * time.Hour)
	c.delete("short")
	c.removeNode("goes")
	c.addNode("new")
	c.time = c.time.Add(time.Hour)
	c.run("late", "b", 4, "new")
	c.time = c.time.Add(2 * time.Hour)
	c.open()
	c.pass(time.Hour)

	l := c.Ledger()
	expect(t, l, map[string]hours{"a/long": {Used: 4 * 50}, "a/short": {Used: 4}, "b/late": {Booting: 4, Used: 12}, "": {ScaleDown: 4 * 24}})
	if got, want := sum(l.Rows(Query{}, ByQueue)).Estimated.Cost, 4*(48+24+3)*dollar; got != want {
		t.Errorf("%s are estimated, want %s", got, want)
	}
	for _, w := range l.Workloads(Query{}) {
		if want := map[string]float64{"long": 50, "short": 1, "late": 3}[w.Ref.Name]; w.Runtime.Hours() != want || w.Wait != 0 {
			t.Errorf("%s ran for %s and waited for %s", w.Ref.Name, w.Runtime, w.Wait)
		}
	}
}

func TestClockOfTheNextLeaderIsBehind(t *testing.T) {
	c := newCluster(t)
	c.addNode("n")
	c.run("job", "a", 4, "n")
	c.pass(time.Hour)
	c.save()
	c.time = start
	c.open()
	c.pass(2 * time.Hour)
	expect(t, c.Ledger(), map[string]hours{"a/job": {Used: 8}})
}

func TestMonthAndHours(t *testing.T) {
	c := newCluster(t)
	c.addNode("n")
	c.group.Min = 1
	c.run("job", "a", 1, "n")
	c.pass(time.Date(2026, 4, 21, 0, 0, 0, 0, time.UTC).Sub(start))
	c.save()
	for _, l := range []*Ledger{c.Ledger(), c.stored()} {
		if m := l.Month(); m.ToDate["a"] != 20*24*dollar || (m.Forecast["a"]-30*24*dollar)/100 != 0 || m.ToDate[""] != 3*20*24*dollar {
			t.Errorf("got the month %+v", m)
		}
		all := l.Hours()
		if len(all) < 5*7*24 {
			t.Errorf("got %d hours", len(all))
		}
		for _, h := range all {
			if h.Capacity != (ResourceTime{4000 * 3600, 8000 * 3600, 1024 * 3600}) ||
				h.Allocated["a"] != (ResourceTime{1000 * 3600, 1000 * 3600, 0}) {
				t.Fatalf("got the hour %+v", h)
			}
		}
	}
}

// Dividing all machines takes longer than a scheduling cycle, so only a change that affects their shares may cause it.
func TestOnlySomeChangesOfQueuesDivideAllMachines(t *testing.T) {
	c := newCluster(t)
	c.addNode("a")
	s := c.snapshot()
	s.Queues = []*snapshot.Queue{{Name: "team"}}
	c.Observe(s, nil)
	for _, test := range []struct {
		queue snapshot.Queue
		want  int
	}{
		{snapshot.Queue{Name: "team", Priority: 7}, 0},
		{snapshot.Queue{Name: "team", Priority: 7, Namespaces: []string{"ml"}}, 1},
	} {
		s = new(*s)
		s.Queues = []*snapshot.Queue{&test.queue}
		if changed := c.fleet.update(s); len(changed) != test.want {
			t.Errorf("queue %+v: got %d machines to divide, want %d", test.queue, len(changed), test.want)
		}
	}
}
