package state

import (
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// annotatedGPUModels returns the valid quotas and limits that a Queue has for GPU models, and says what is wrong with the others.
func annotatedGPUModels(q *queuev2.Queue) (quotas []snapshot.ModelQuota, invalid string) {
	text, isSet := q.Annotations[v1alpha1.GPUModelsAnnotation]
	if !isSet {
		return nil, ""
	}
	quotas, err := models.ParseQuotas(text)
	if err != nil {
		return quotas, err.Error()
	}
	return quotas, ""
}

// withGPUModel fills in the model of a node or a template, and returns it.
func withGPUModel(n *snapshot.Node) *snapshot.Node {
	n.GPUModel = models.OfNode(n.Object.Labels)
	n.GPUModelPrice = models.Price(n.GPUModel)
	return n
}

// gpuModelOf returns the model of a bound pod's GPUs. A pod that outlives its node keeps the model, because it still counts for its queue.
func (c *gpuCache) gpuModelOf(p *pod, node string) string {
	if n := c.nodes.byName[node]; n != nil {
		return models.OfNode(n.Labels)
	}
	if p.published != nil {
		return p.published.GPUModel
	}
	return ""
}

// updateGPUModels marks the pods whose node has appeared after them, or has got the labels for its GPUs only now.
func (c *gpuCache) updateGPUModels() {
	for node := range c.stale.nodes {
		for _, published := range c.last.podsOnNode[node] {
			p := c.pods.byUID[types.UID(published.UID)]
			if p != nil && published.Request.MilliGPU > 0 && published.GPUModel != c.gpuModelOf(p, node) {
				c.markPod(p)
			}
		}
	}
}
