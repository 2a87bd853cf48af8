package incidents

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Ledger returns the ledger of a cluster that has had the same nodes and workloads for some time. The GPUs of each node were
// idle for a part of that time.
func Ledger(s *snapshot.Snapshot, age time.Duration) *ledger.Ledger {
	const step = 6 * time.Hour
	a := ledger.NewAccountant(&ledger.Ledger{}, nil)
	for round := range int(age / step) {
		past := *s
		past.Now, past.Nodes = s.Now.Add(time.Duration(round)*step-age), slices.Clone(s.Nodes)
		for k, n := range past.Nodes {
			if (round+k)%(3+k%5) == 0 {
				past.Nodes[k] = withIdleGPUs(*n, past.Now)
			}
		}
		a.Observe(&past, nil)
	}
	a.Observe(s, nil)
	return a.Ledger()
}

func withIdleGPUs(n snapshot.Node, since time.Time) *snapshot.Node {
	n.Pods = slices.Clone(n.Pods)
	for k, p := range n.Pods {
		n.Pods[k] = new(*p)
		n.Pods[k].GPUsUnusedSince, n.Pods[k].GPUUtilization = since, snapshot.Utilization{Measured: true}
	}
	return &n
}
