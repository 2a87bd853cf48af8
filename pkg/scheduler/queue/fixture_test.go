package queue_test

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

const unlimited = snapshot.Unlimited

// newQueue returns a queue without limits and with everything as its quota.
func newQueue(name, parent string) *snapshot.Queue {
	all := snapshot.ResourceLimit{MilliGPU: unlimited, MilliCPU: unlimited, Memory: unlimited}
	return &snapshot.Queue{
		Name: name, Parent: parent, Quota: all, Limit: all,
		Weight: snapshot.Resources{MilliGPU: 1000, MilliCPU: 1000, Memory: 1000},
	}
}

func gpus(n int64) snapshot.Resources { return snapshot.Resources{MilliGPU: n * 1000} }

// requesting returns a gang of a queue that uses and requests some resources.
func requesting(queue string, allocated, requested snapshot.Resources) *gang.Info {
	return &gang.Info{
		Gang:       &snapshot.Gang{ID: snapshot.GangID(queue), Queue: queue},
		HasMinimum: true, Allocated: allocated, Requested: requested,
	}
}
