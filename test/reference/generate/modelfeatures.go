package generate

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// This file has the quotas and limits for GPU models.

// productLabel is the node label in which GPU Feature Discovery names the model.
const productLabel = "nvidia.com/gpu.product"

// familyOf has an instance family for each model. All of them have the sizes that addGroup draws, with the same numbers of GPUs.
var familyOf = map[string]string{"A10G": "g5", "L4": "g6", "T4": "g4dn"}

// gpuModels gives the nodes two or three models. Queues get quotas and limits for them, and some workloads accept only one.
func gpuModels(s *scene, d dice) bool {
	models := []string{"A10G", "L4", "T4"}[:d.between(2, 3)]
	// Names that follow each other get different models, and keep them while the cluster shrinks.
	modelOf := func(name string) string { return models[int(name[len(name)-1])%len(models)] }
	for _, n := range s.nodes {
		if n["gpus"] != 0 {
			child(n, "labels")[productLabel] = "NVIDIA-" + modelOf(nameOf(n))
		}
	}
	for _, g := range s.groups {
		if g.hasGPUs() {
			g.instanceType = strings.Replace(g.instanceType, "g5", familyOf[modelOf(g.name)], 1)
			g.cloud["type"], child(g.cloud, "labels")[productLabel] = g.instanceType, "NVIDIA-"+modelOf(g.name)
		}
	}
	for _, g := range s.gangs {
		if d := d.about(g.name); d.chance(0.35) && g.gpus > 0 {
			g.worker().spec.NodeSelector = map[string]string{productLabel: "NVIDIA-" + oneOf(d, models...)}
		}
	}
	divided := models[:d.between(1, len(models))]
	for _, q := range s.queues {
		var entries []string
		for _, model := range models {
			if entry := drawModelEntry(d.about(nameOf(q)+model), model, slices.Contains(divided, model)); entry != "" {
				entries = append(entries, entry)
			}
		}
		q["gpuModels"] = "{" + strings.Join(entries, ", ") + "}"
	}
	return len(s.queues) > 0
}

// drawModelEntry returns what a queue says about a model, which may be nothing.
func drawModelEntry(d dice, model string, mayHaveQuota bool) string {
	var fields []string
	quota := 0
	if d.chance(0.5) && mayHaveQuota {
		quota = oneOf(d, 0, 1, 2, 2, 4, 4)
		fields = append(fields, fmt.Sprint("quota: ", quota))
	}
	if d.chance(0.25) {
		fields = append(fields, fmt.Sprint("limit: ", quota+d.between(0, 3)))
	}
	if len(fields) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: {%s}", oneOf(d, model, model, strings.ToLower(model)), strings.Join(fields, ", "))
}

// drawModelRivals lets a team fill small nodes, often within its total quota, before other work arrives.
func (c *Cluster) drawModelRivals(d dice) {
	c.addRivals(d)
	c.queues[0].gpuQuota, c.queues[1].gpuQuota = oneOf(d, 2, 4, 6, unlimited), oneOf(d, 2, 4, 4, unlimited)
	for range d.between(3, 4) {
		c.addOwnNode(d, oneOf(d, 1, 1, 2, 2))
	}
	if d.chance(0.4) {
		c.addGroup(d)
	}
	for range d.between(2, 3) {
		c.addSized(d, oneOf(d, 1, 2, 2, 3), oneOf(d, 0, 0, 2*time.Minute))
	}
	c.addLatecomers(d)
}
