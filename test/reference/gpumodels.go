package reference

import (
	"math"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// This file has the quotas and limits for GPU models, and the rights that follow from them.

const (
	productLabel = "nvidia.com/gpu.product"
	// noBound stands for an unlimited quota or limit. It is small enough to be added up.
	noBound = math.MaxInt32
)

// model returns the model of a node's GPUs, or "" if it is unknown.
func (n *node) model() string {
	if n.group != nil {
		return n.group.Shape.GPUModel
	}
	return strings.TrimPrefix(n.object.Labels[productLabel], "NVIDIA-")
}

// modelsOf returns the sorted models that some running pods use.
func modelsOf(pods []*pod) (models []string) {
	for _, p := range pods {
		if p.needs.gpu > 0 {
			models = append(models, p.node.model())
		}
	}
	slices.Sort(models)
	return slices.Compact(models)
}

// modelEntry is what a Queue says about one model, in GPUs.
type modelEntry struct{ Quota, Limit *int64 }

// readModels reads the annotations of all Queues. The generator draws only valid ones.
func (c *cluster) readModels() error {
	c.modelEntries = map[string]map[string]modelEntry{}
	for _, q := range store.List[*queuev2.Queue](c.world.Objects) {
		var entries map[string]modelEntry
		if err := yaml.Unmarshal([]byte(q.Annotations[v1alpha1.GPUModelsAnnotation]), &entries); err != nil {
			return err
		}
		for model, entry := range entries {
			model = strings.ToUpper(model)
			if c.modelEntries[model] == nil {
				c.modelEntries[model] = map[string]modelEntry{}
			}
			c.modelEntries[model][q.Name] = entry
		}
	}
	return nil
}

// isDivided reports whether any queue has a quota for a model.
func (c *cluster) isDivided(model string) bool {
	for _, entry := range c.modelEntries[model] {
		if entry.Quota != nil {
			return true
		}
	}
	return false
}

func boundOf(gpus *int64) int64 {
	if gpus == nil || *gpus < 0 {
		return noBound
	}
	return *gpus * wholeGPU
}

func (c *cluster) modelLimit(q *queuev2.Queue, model string) int64 {
	return boundOf(c.modelEntries[model][q.Name].Limit)
}

func (c *cluster) modelQuota(q *queuev2.Queue, model string) (quota int64) {
	if own := c.modelEntries[model][q.Name].Quota; own != nil || !c.isDivided(model) {
		return boundOf(own)
	}
	for _, child := range store.List[*queuev2.Queue](c.world.Objects) {
		if child.Spec.ParentQueue == q.Name && len(c.path(child.Name)) > 0 {
			quota += c.modelQuota(child, model)
		}
	}
	return quota
}

// modelUsage returns the GPUs of a model that some running pods of a queue and its descendants have.
func (c *cluster) modelUsage(q *queuev2.Queue, model string, pods []*pod) (gpus int64) {
	for _, p := range pods {
		if p.needs.gpu > 0 && p.node.model() == model && c.isIn(p, q) {
			gpus += p.needsOn(p.node).gpu
		}
	}
	return gpus
}

// borrowed returns by how much a queue exceeds its quota for a model. It is negative if some of the quota is left.
func (c *cluster) borrowed(q *queuev2.Queue, model string, pods []*pod) int64 {
	return c.modelUsage(q, model, pods) - c.modelQuota(q, model)
}

// borrowsModel reports whether a queue is above its quota for a model that some pods use.
func (c *cluster) borrowsModel(q *queuev2.Queue, using, all []*pod) bool {
	return slices.ContainsFunc(modelsOf(using), func(model string) bool { return c.borrowed(q, model, all) > 0 })
}

// haveModelQuota reports whether more GPUs of a model fit within the quotas of some queues.
func (c *cluster) haveModelQuota(queues []*queuev2.Queue, model string, gpus int64, running []*pod) bool {
	return !slices.ContainsFunc(queues, func(q *queuev2.Queue) bool { return c.borrowed(q, model, running)+gpus > 0 })
}

// exceededModelBound returns the rule that some starting pods break beside the staying ones, or "" if there is none.
func (c *cluster) exceededModelBound(starting placement, staying []*pod) string {
	if len(c.modelEntries) == 0 {
		return ""
	}
	all := slices.Concat(staying, starting.asRunning())
	nonPreemptible := only(all, func(p *pod) bool { return p.role != nil && !p.role.gang.preemptible })
	for _, a := range only(starting, func(a assignment) bool { return a.pod.needs.gpu > 0 }) {
		g, model := a.pod.role.gang, a.node.model()
		for _, q := range c.path(g.queue) {
			if c.modelUsage(q, model, all) > c.modelLimit(q, model) {
				return "the limit for a model is exceeded"
			}
			if !g.preemptible && c.borrowed(q, model, nonPreemptible) > 0 {
				return "non-preemptible work exceeds the quota for a model"
			}
		}
	}
	return ""
}

// checkModelBounds reports a violation if a plan binds pods beyond what their queues may have of a model.
func (d *decision) checkModelBounds() {
	bound := placement(only(d.bound, func(a assignment) bool { return a.node != nil }))
	if rule := d.exceededModelBound(bound, without(d.running, d.leaving)); rule != "" {
		d.violated(Permitted, rule, "%s", bound)
	}
}

// modelsHeldBy returns the models that a victim uses. If its gang has no GPUs, they are those that it blocks.
func modelsHeldBy(v victim) (models []string) {
	if sum(v.gang.running()).gpu > 0 {
		return modelsOf(v.pods)
	}
	for _, p := range v.pods {
		models = append(models, p.node.model())
	}
	return models
}

// ownsModelsOf reports whether some queues would stay within their quota for each model of a victim, even if a request got only that model.
func (c *cluster) ownsModelsOf(v victim, queues []*queuev2.Queue, request int64) bool {
	return !slices.ContainsFunc(modelsHeldBy(v), func(model string) bool { return !c.haveModelQuota(queues, model, request, c.running) })
}

// mayReclaimModel reports whether an owner can certainly take a victim from a queue because of a model alone.
func (c *cluster) mayReclaimModel(pods []*pod, v victim, rival *queuev2.Queue, staying []*pod) bool {
	models := modelsOf(v.pods)
	if len(models) != 1 {
		return false
	}
	borrowed := c.borrowed(rival, models[0], staying)
	ofModel := only(staying, func(p *pod) bool { return p.node.model() == models[0] })
	return borrowed > 0 && !c.mayBeCoveredByQuota(pods, v, rival, ofModel, borrowed)
}

// rights says what may justify the eviction of GPU work from another queue, if only the totals are considered.
type rights struct {
	// withinQuota is about the beneficiary. The others also need the victim's queue to be above its quota or its fair share.
	withinQuota, forQuota, forShare bool
}

// mayTakeGPUs reports whether some model of a victim may be taken, after some other pods are gone. A gang that would borrow a divided model
// has the rights of its totals only against another borrower.
func (d *decision) mayTakeGPUs(e eviction, r rights, gone []*pod) bool {
	mine, theirs := d.branches(e.beneficiary, e.gang)
	if (r.forQuota || r.forShare) && d.mayShareLimit(e.beneficiary, mine) {
		return true // The victim may only make room in that limit, and its model may stay free.
	}
	return slices.ContainsFunc(modelsOf(e.gang.running()), func(model string) bool {
		isBorrowed := d.borrowed(theirs[len(theirs)-1], model, without(d.running, gone)) > 0
		if d.haveModelQuota(mine, model, e.beneficiary.leastOf(model), without(d.running, slices.Concat(d.leaving, d.spared()))) {
			return r.forQuota || r.forShare || (r.withinQuota && isBorrowed)
		}
		return (r.forQuota || r.forShare) && isBorrowed
	})
}

// mayShareLimit reports whether a limit may be in a gang's way that also counts work outside of some of its queues.
func (c *cluster) mayShareLimit(g *gang, own []*queuev2.Queue) bool {
	shared, ofCluster := without(c.path(g.queue), own), c.world.Config.Limits
	return ofCluster.MaxNodes != nil || ofCluster.MaxHourlyCost != nil || slices.ContainsFunc(shared, func(q *queuev2.Queue) bool {
		limits := boundsOf(q, limitOf)
		return limits.gpu >= 0 || limits.cpu >= 0
	})
}

// leastOf returns the fewest GPUs of a model that a gang gets if it gets any. A plan does not say where a waiting gang will run.
func (g *gang) leastOf(model string) int64 {
	smallest := int64(noBound)
	for _, p := range slices.Concat(g.wanted(), g.minimum()) {
		if p.needs.gpu > 0 {
			smallest = min(smallest, p.needs.gpu)
		}
	}
	selecting := only(g.missing(), func(p *pod) bool { return p.object.Spec.NodeSelector[productLabel] == "NVIDIA-"+model })
	return max(smallest%noBound, sum(selecting).gpu)
}
