package queue

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A GPU model is one more resource of the queues. It gets a tree of its own, in which only GPUs of that model count and all else is
// unlimited, so the rules for quotas and limits apply to it as they are. Such a tree has neither fair shares nor waiting gangs.

// addModels adds a tree for each model that any queue names.
func (t *Tree) addModels() {
	isDivided := map[string]bool{}
	for _, q := range t.All {
		for _, entry := range q.GPUModels {
			isDivided[entry.Model] = isDivided[entry.Model] || entry.Quota != nil
		}
	}
	for _, model := range slices.Sorted(maps.Keys(isDivided)) {
		var queues []*snapshot.Queue
		for _, q := range t.All {
			part := *q.Queue
			part.Quota, part.Limit = onlyGPUs(snapshot.Unlimited), onlyGPUs(q.entryFor(model).Limit)
			if isDivided[model] {
				part.Quota = onlyGPUs(q.quotaFor(model))
			}
			queues = append(queues, &part)
		}
		tree := newTree(queues, t.journal)
		tree.Model, tree.IsDivided = model, isDivided[model]
		t.Models = append(t.Models, tree)
	}
}

func onlyGPUs(milliGPU int64) snapshot.ResourceLimit {
	return snapshot.ResourceLimit{MilliGPU: milliGPU, MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited}
}

func (q *Queue) entryFor(model string) snapshot.ModelQuota {
	if k := slices.IndexFunc(q.GPUModels, func(entry snapshot.ModelQuota) bool { return entry.Model == model }); k >= 0 {
		return q.GPUModels[k]
	}
	return snapshot.ModelQuota{Limit: snapshot.Unlimited}
}

// quotaFor returns the queue's own quota for a divided model, or else the sum of its children's.
func (q *Queue) quotaFor(model string) (milliGPU int64) {
	if own := q.entryFor(model).Quota; own != nil {
		return *own
	}
	for _, child := range q.Children {
		quota := child.quotaFor(model)
		if quota == snapshot.Unlimited {
			return quota
		}
		milliGPU += quota
	}
	return milliGPU
}

// HasInvalidModels reports whether the quotas for GPU models are in doubt for a queue, because of a mistake in it or in an ancestor.
func (q *Queue) HasInvalidModels() bool {
	for q != nil && q.InvalidGPUModels == "" {
		q = q.Parent
	}
	return q != nil
}

// needsQuota reports whether a gang has to stay within the quotas of the tree. The new cluster of a RayService may exceed the total quota
// until the old one is gone, but it would keep a borrowed model for good.
func (t *Tree) needsQuota(g *gang.Info) bool {
	return g.NonPreemptible || (t.Model != "" && g.Ray.BecomesNonPreemptible)
}

// ExceededAfterUpgrade is like Exceeded for the new cluster of a RayService, which inherits the quota that the old cluster uses.
func (t *Tree) ExceededAfterUpgrade(g *gang.Info, request, inherited snapshot.Resources, usage Usage) *Exceeded {
	if inherited.IsZero() { // A search for victims asks this for each one.
		return t.Exceeded(g, request, usage)
	}
	inherit := func(sign int64) {
		for q := t.ByName[g.Queue]; q != nil; q = q.Parent {
			q.nonPreemptible = q.nonPreemptible.Sub(inherited.Times(sign))
		}
	}
	inherit(1)
	defer inherit(-1)
	return t.Exceeded(g, request, usage)
}
