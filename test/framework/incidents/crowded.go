package incidents

import (
	"fmt"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Crowded returns a cluster in which every queue has reached its limit and every node group has reached its maximum size. Each node has 4
// GPUs and runs one gang. In each queue, more gangs are waiting that each need a whole node.
func Crowded(nodeGroups, queues, nodesPerQueue, waitingPerQueue int) *snapshot.Snapshot {
	c := &cluster{Snapshot: snapshot.Snapshot{Rev: 1, Now: Now, DefaultPurchaseLimits: &snapshot.PurchaseLimits{}}}
	for k := range nodeGroups {
		c.addNodeGroup(fmt.Sprint("group-", k), "g5.12xlarge", "us-east-1a", 4, 5_672_000)
	}
	for q := range queues {
		queue, gpus := fmt.Sprint("team-", q), int64(4*nodesPerQueue)
		c.addQueue(queue, "", gpus, gpus)
		for k := range nodesPerQueue {
			c.addGang(fmt.Sprint(queue, "-running-", k), queue, 1, 4, time.Hour, c.addNodes(c.NodeGroups[k%nodeGroups], 1)...)
		}
		for k := range waitingPerQueue {
			c.addGang(fmt.Sprint(queue, "-waiting-", k), queue, 1, 4, 10*time.Minute)
		}
	}
	for _, g := range c.NodeGroups {
		g.Max = len(g.Instances)
	}
	return &c.Snapshot
}
