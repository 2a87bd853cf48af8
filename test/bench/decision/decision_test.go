package decision

import (
	"fmt"
	"slices"
	"testing"
)

var purchased = []Family{
	{"unknown-runtimes", func(nodes int) *Topology { return Purchased(nodes, false) }},
	{"known-runtimes", func(nodes int) *Topology { return Purchased(nodes, true) }},
}

func TestTopologies(t *testing.T) {
	for _, family := range slices.Concat(Families, purchased, RackFamilies) {
		topology := family.Of(52)
		if got, err := Cold(topology, topology.Objects()); err != nil || got.Work != topology.Want {
			t.Errorf("%s: got %+v and error %v, want %+v", family.Name, got.Work, err, topology.Want)
		}
	}
}

// TestEvents checks that the cluster is full: pods start only on the GPUs that an event adds. It also checks that no event makes the
// decision search all nodes.
func TestEvents(t *testing.T) {
	const nodes = 250
	f, err := NewFull(nodes, false)
	if err != nil {
		t.Fatal(err)
	}
	// The queue's youngest workloads lose the least work. They are a Ray cluster on one node and two jobs on another.
	const rayCluster, twoJobs = 1 + gpusPerNode, gpusPerNode
	want := map[string]Work{"a job ends": {Bound: gpusPerNode}, "a node joins": {Bound: gpusPerNode},
		"a job preempts": {Evicted: rayCluster + twoJobs}}
	for _, e := range Events {
		if _, got := f.After(e, 0); got != want[e.Name] {
			t.Errorf("%s: got %+v, want %+v", e.Name, got, want[e.Name])
		}
		if f.evaluated >= nodes {
			t.Errorf("%s: the decision evaluated %d nodes and victims in a cluster of %d nodes", e.Name, f.evaluated, nodes)
		}
	}
}

func BenchmarkCold(b *testing.B) {
	for _, family := range slices.Concat(Families, purchased, RackFamilies) {
		for _, nodes := range []int{100, 1000, 5000} {
			b.Run(fmt.Sprint(family.Name, "/", nodes), func(b *testing.B) {
				topology := family.Of(nodes)
				objects := topology.Objects()
				var sum Result
				for b.Loop() {
					r, err := Cold(topology, objects)
					if err != nil {
						b.Fatal(err)
					}
					sum.Load += r.Load
					sum.Decide += r.Decide
				}
				b.ReportMetric(1000*sum.Load.Seconds()/float64(b.N), "load-ms")
				b.ReportMetric(1000*sum.Decide.Seconds()/float64(b.N), "decide-ms")
			})
		}
	}
}

func BenchmarkEvents(b *testing.B) {
	b.Run("unknown-runtimes", func(b *testing.B) { benchmarkEvents(b, false) })
	b.Run("known-runtimes", func(b *testing.B) { benchmarkEvents(b, true) })
}

func benchmarkEvents(b *testing.B, knownRuntimes bool) {
	b.Helper()
	f, err := NewFull(5000, knownRuntimes)
	if err != nil {
		b.Fatal(err)
	}
	seconds := make([]float64, len(Events))
	for round := 0; b.Loop(); round++ {
		for k, e := range Events {
			took, _ := f.After(e, round)
			seconds[k] += took.Seconds()
		}
	}
	for k, e := range Events {
		b.Logf("%s: %.1f ms", e.Name, 1000*seconds[k]/float64(b.N))
	}
	b.ReportMetric(f.BytesPerPod, "B/pod")
}
