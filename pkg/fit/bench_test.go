package fit

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// largeCluster has 1000 nodes with 20 pods each. A tenth of them have anti-affinity to their own replicas.
func largeCluster() *snapshot.Snapshot {
	s := &snapshot.Snapshot{}
	for i := range 1000 {
		n := newNode(fmt.Sprintf("n%04d", i), withZone(string(rune('a'+i%3))), withAllocatable("pods", "110"))
		for j := range 20 {
			options := []podOption{withRequests("cpu", "100m"), withLabel("app", fmt.Sprint("app", j))}
			if j < 2 {
				options = append(options, withAntiAffinity("app", fmt.Sprint("app", j), hostname))
			}
			with(n, newPod(fmt.Sprintf("p%04d-%d", i, j), options...))
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s
}

func BenchmarkFitsCached(b *testing.B) {
	c, s := newChecker(b), largeCluster()
	pods := make([]*snapshot.Pod, 64)
	var changes []snapshot.PlannedChange
	for i := range pods {
		pods[i] = newPod(fmt.Sprint("gang-", i), withLabel("ray.io/group", "workers"))
	}
	for i, p := range pods[:32] {
		changes = append(changes, snapshot.PlannedChange{Pod: p, Node: s.Nodes[i]})
	}
	c.Begin(s)
	fits(b, c, pods[0], s.Nodes[0], changes)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if why := fits(b, c, pods[i%len(pods)], s.Nodes[i%1000], changes); why != "" {
			b.Fatal(why)
		}
	}
}

func BenchmarkFitsNewClass(b *testing.B) {
	c, s := newChecker(b), largeCluster()
	p := newPod("p")
	c.Begin(s)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		c.fitsEmpty(p, s.Nodes[i%1000])
	}
}

// BenchmarkFitsPerNode checks a pod on one node after the other.
func BenchmarkFitsPerNode(b *testing.B) {
	kinds := map[string][]podOption{
		"port":         {withHostPort(8080)},
		"antiaffinity": {withLabel("app", "app5"), withAntiAffinity("app", "none", hostname)},
		"spread":       {withLabel("app", "app5"), withSpread("app", "app5", zone, corev1.DoNotSchedule)},
	}
	for _, kind := range []string{"port", "antiaffinity", "spread"} {
		c, s := newChecker(b), largeCluster()
		p := newPod("p", kinds[kind]...)
		fresh := newNode("fresh", withZone("a"))
		c.Begin(s)
		fits(b, c, p, s.Nodes[0], nil)
		b.Run(kind+"/scan", func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				fits(b, c, p, s.Nodes[i%1000], nil)
			}
		})
		b.Run(kind+"/gang", func(b *testing.B) { // 100 pods, each planned before the next one is checked
			for b.Loop() {
				var changes []snapshot.PlannedChange
				for i := range 100 {
					q := newPod(fmt.Sprint("q", i), kinds[kind]...)
					fits(b, c, q, s.Nodes[i*7], changes)
					changes = append(changes, snapshot.PlannedChange{Pod: q, Node: s.Nodes[i*7]})
				}
			}
		})
		b.Run(kind+"/reverted", func(b *testing.B) { // each check has another planned change
			q := newPod("q")
			for i := 0; b.Loop(); i++ {
				fits(b, c, p, s.Nodes[i%1000], []snapshot.PlannedChange{{Pod: q, Node: s.Nodes[(i+1)%1000]}})
			}
		})
		b.Run(kind+"/new-node", func(b *testing.B) {
			for b.Loop() {
				fits(b, c, p, fresh, nil)
			}
		})
	}
}

// BenchmarkBegin measures the first per-node check of a decision.
func BenchmarkBegin(b *testing.B) {
	p, s := newPod("p", withHostPort(8080)), largeCluster()
	b.Run("all", func(b *testing.B) {
		for b.Loop() {
			b.StopTimer()
			c := newChecker(b)
			b.StartTimer()
			c.Begin(s)
			fits(b, c, p, s.Nodes[0], nil)
		}
	})
	c := newChecker(b)
	changed := *s
	changed.Nodes = append([]*snapshot.Node(nil), s.Nodes...)
	b.Run("one", func(b *testing.B) {
		for b.Loop() {
			n := *changed.Nodes[500]
			n.Pods = n.Pods[:19:19]
			if len(changed.Nodes[500].Pods) == 19 {
				n.Pods = s.Nodes[500].Pods
			}
			changed.Nodes[500] = &n
			c.Begin(&changed)
			fits(b, c, p, changed.Nodes[0], nil)
		}
	})
	b.Run("none", func(b *testing.B) {
		for b.Loop() {
			c.Begin(s)
			fits(b, c, p, s.Nodes[0], nil)
		}
	})
}
