// Command fairshare divides resources among queues by running KAI Scheduler's own code. It reads a JSON list of queue
// trees from standard input, and prints the fair shares for each tree. TestFairShareIsKAIs in pkg/scheduler/queue runs
// it.
package main

import (
	"encoding/json"
	"log"
	"os"
	"time"

	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/api/common_info"
	"github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/plugins/proportion/resource_division"
	rs "github.com/kai-scheduler/KAI-scheduler/pkg/scheduler/plugins/proportion/resource_share"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// tree describes a queue tree for a single resource, in KAI's units. A value of -1 means unlimited.
type tree struct {
	Total  float64
	KValue float64
	Queues []struct {
		Name, Parent                    string
		Created                         time.Time
		Priority                        int
		Quota, Limit, Weight, Requested float64
		Usage                           float64 // This is the share of the cluster that the queue and its descendants have had.
	}
}

func main() {
	var trees []tree
	if err := json.NewDecoder(os.Stdin).Decode(&trees); err != nil {
		log.Fatalf("read queue trees: %v", err)
	}
	shares := make([]map[string]float64, len(trees))
	for k, t := range trees {
		shares[k] = map[string]float64{}
		t.divide("", t.Total, shares[k])
	}
	if err := json.NewEncoder(os.Stdout).Encode(shares); err != nil {
		log.Fatalf("write fair shares: %v", err)
	}
}

// divide descends the tree in the same way as KAI's proportion plugin. The plugin treats all resources alike, so GPUs
// can stand in for any of them.
func (t tree) divide(parent string, total float64, shares map[string]float64) {
	children := map[common_info.QueueID]*rs.QueueAttributes{}
	for _, q := range t.Queues {
		if q.Parent != parent {
			continue
		}
		child := &rs.QueueAttributes{
			UID:               common_info.QueueID(q.Name),
			Name:              q.Name,
			Priority:          q.Priority,
			CreationTimestamp: metav1.NewTime(q.Created),
		}
		child.SetQuotaResources(rs.GpuResource, q.Quota, q.Limit, q.Weight)
		child.GPU.Request, child.GPU.Usage = q.Requested, q.Usage
		children[child.UID] = child
	}
	resource_division.SetResourcesShare(rs.ResourceQuantities{rs.GpuResource: total}, t.KValue, children)
	for _, child := range children {
		shares[child.Name] = child.GPU.FairShare
		t.divide(child.Name, child.GPU.FairShare, shares)
	}
}
