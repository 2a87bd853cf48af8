package placement

import (
	"fmt"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestBuckets checks that nodes share a bucket although their memory differs, and that it is removed with them.
func TestBuckets(t *testing.T) {
	m := New(nil, &journal.Journal{})
	for class := range 10 {
		s := &snapshot.Snapshot{}
		for k := range int64(10) {
			s.Nodes = append(s.Nodes, &snapshot.Node{Name: fmt.Sprint("n", k), Class: fmt.Sprint("class-", class),
				Usable: true, MaxPods: 10, Allocatable: snapshot.Resources{MilliCPU: 4000, Memory: 16<<30 - k<<12}})
		}
		m.Update(s, nil)
	}
	if len(m.sorted) != 1 || len(m.buckets) != 1 {
		t.Errorf("got %d buckets in order and %d by key for one class, want 1", len(m.sorted), len(m.buckets))
	}
}
