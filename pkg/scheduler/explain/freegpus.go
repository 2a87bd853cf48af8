package explain

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// A dashboard shows users that GPUs are free. This file says why their gang does not get them.

// addUnusableGPUs tells a gang that waits for new nodes why it does not use a node that has enough free GPUs.
func (x *Explainer) addUnusableGPUs(r *facts.Result, s *plan.Status) {
	if r.Item == nil || len(r.Item.Pods) == 0 {
		return
	}
	pod := r.Item.Pods[0]
	if gpus := pod.Request.MilliGPU; gpus == 0 || gpus > x.Nodes.GPUsFreeSoon {
		return
	}
	sets, _ := x.Nodes.Survey(pod, placement.Search{Gang: r.Item.Gang}) // After an error, there is nothing to add.
	for k := range sets {
		if set := &sets[k]; !set.Fits && set.FreeGPUs >= pod.Request.MilliGPU {
			remark(s, "It cannot use the free GPUs of %s: %s", otherNode(set.Nearest), nodeObstacleText(set))
			return
		}
	}
}

func otherNode(name string) message.Text {
	return message.Format("node %s", message.NodeName(name)).Or(message.Plain("another node"))
}

// addFragmentation says that the cluster has enough free GPUs for a pod, but not on one node.
func (x *Explainer) addFragmentation(r *facts.Result, s *plan.Status) {
	if r.Nodes == nil || r.Nodes.Domain != nil || r.Fit > 0 || len(r.Nodes.Obstacles) == 0 {
		return
	}
	nearest, needs := &r.Nodes.Obstacles[0], r.Nodes.Pod.Request.MilliGPU
	lacksOtherThings := slices.ContainsFunc(r.Nodes.Obstacles, func(o placement.Obstacle) bool {
		return o.Kind != placement.WithoutGPUs && (!isShortage(&o) || o.Resource != snapshot.GPU)
	})
	if lacksOtherThings || nearest.Kind != placement.Full || nearest.Most < 1000 || x.Nodes.GPUsFreeSoon < needs {
		return
	}
	remark(s, "The cluster has %s free, but they are spread over several nodes. Smaller pods may start sooner", roughGPUs(x.Nodes.GPUsFreeSoon))
}

// roughGPUs prints a large number of GPUs only by its magnitude, so that a status does not change with every pod that ends.
func roughGPUs(milli int64) string {
	if milli < 20_000 {
		return snapshot.GPU.Format(milli)
	}
	magnitude := int64(20_000)
	for magnitude*5 <= milli {
		magnitude *= 5
	}
	return "at least " + snapshot.GPU.Format(magnitude)
}
