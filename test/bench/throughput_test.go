package main

import (
	"maps"
	"slices"
	"testing"
	"time"
)

func TestOnlyWritesOfContendersCount(t *testing.T) {
	got := countWrites(`# TYPE apiserver_request_total counter
apiserver_request_total{code="201",resource="pods",scope="resource",subresource="binding",verb="POST",version="v1"} 1000
apiserver_request_total{code="409",resource="pods",scope="resource",subresource="binding",verb="POST",version="v1"} 2
apiserver_request_total{code="200",resource="pods",scope="resource",subresource="",verb="DELETE",version="v1"} 7
apiserver_request_total{code="200",resource="pods",scope="namespace",subresource="",verb="DELETE",version="v1"} 1
apiserver_request_total{code="201",resource="pods",scope="resource",subresource="",verb="POST",version="v1"} 1000
apiserver_request_total{code="200",resource="pods",scope="resource",subresource="",verb="GET",version="v1"} 5
apiserver_request_total{code="200",resource="leases",scope="resource",subresource="",verb="PUT",version="v1"} 3
apiserver_response_sizes_count{resource="pods",scope="resource",subresource="binding",verb="POST",version="v1"} 1002
`)
	if want := (writeCounts{"POST pods/binding": 1002, "DELETE pods": 7}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// A ratio above 1 means that capmgr is faster, whether the phase measures a rate or a time.
func TestRatiosAreTakenWithinRounds(t *testing.T) {
	took := func(seconds int) sample { return sample{pods: 1, elapsed: time.Duration(seconds) * time.Second} }
	for _, p := range []phase{fillPhase, onePodPhase} {
		all := results{{p.name, "capmgr"}: {took(1), took(10)}, {p.name, "peer"}: {took(2), took(30)}}
		measures := all.summarize(p, []contender{{name: "capmgr"}, {name: "peer"}, {name: "absent"}})
		if ratio := measures[len(measures)-1]; !slices.Equal(ratio.Values, []float64{2, 3}) {
			t.Errorf("%s: got %v", ratio.Name, ratio.Values)
		}
	}
}
