package quota

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A search gives pods any model for which their queue has room. A gang that gets nothing in this way may succeed if it asks for less: it
// has the rights of an owner only if it borrows no model, and it may start beside a held limit only on another model.

// Restraint keeps the pods of a gang off some models, or off borrowed models, for one attempt.
type Restraint struct {
	gang snapshot.GangID
	// avoided has the trees of the models. If it is nil, the gang has to stay within its quotas for all models instead.
	avoided []*queue.Tree
}

// Restrain applies a restraint until the caller calls lift.
func (a *Accounts) Restrain(r Restraint) (lift func()) {
	before := a.restraint
	a.restraint = r
	return func() { a.restraint = before }
}

// RestraintsFor returns the restraints that may help an item which has found no capacity, or has been refused by a hold.
func (a *Accounts) RestraintsFor(item *queue.Item, isHeldBack bool) (restraints []Restraint) {
	g := item.Gang
	if !a.HasModels() || a.restraint.gang != "" {
		return nil
	}
	demands := a.demandsOf(g, item.Pods)
	hasChoiceAbout := func(t *queue.Tree) bool {
		return slices.ContainsFunc(demands, func(d demand) bool { return len(d.models) > 1 && d.accepts(t.Model) })
	}
	ownsPart := func(w Wish) bool {
		return hasChoiceAbout(w.Tree) && !w.IsGuaranteed(w.Queue.Parent) && w.Queue.Guarantees(gpus(1), w.Queue.Parent)
	}
	if slices.ContainsFunc(a.WishesOf(g, item.Pods), ownsPart) {
		restraints = append(restraints, Restraint{gang: g.ID})
	}
	for _, t := range a.queues.Models {
		if isHeldBack && hasChoiceAbout(t) {
			restraints = append(restraints, Restraint{g.ID, []*queue.Tree{t}})
		}
	}
	return restraints
}

// OffOtherModels returns the restraint that keeps a gang from changing its mind, once it has chosen some models. A purchase frees it from
// holds, so it must not change to a model whose limit may be held for another gang. A gang that has stopped work must not change to a
// divided model, which its victims may own. OffOtherModels returns false if there is no such model, or if the gang has chosen none.
func (a *Accounts) OffOtherModels(g *gang.Info, chosen []string) (Restraint, bool) {
	r := Restraint{gang: g.ID}
	for _, t := range a.queues.Models {
		limited := t.ByName[g.Queue]
		for limited != nil && limited.Limit.MilliGPU == snapshot.Unlimited {
			limited = limited.Parent
		}
		mayBelongToVictims := t.IsDivided && !g.VictimsEvictedAt.IsZero()
		if (limited != nil || mayBelongToVictims) && len(chosen) > 0 && !(demand{models: chosen}).accepts(t.Model) {
			r.avoided = append(r.avoided, t)
		}
	}
	return r, r.avoided != nil
}

// borrowsNoModel reports whether a gang is restrained to its quotas.
func (a *Accounts) borrowsNoModel(g *gang.Info) bool {
	return a.restraint.gang == g.ID && a.restraint.avoided == nil
}

// restrained describes the restraint as a limit that thousandths of GPUs of a model would exceed. It returns nil if they would not.
func (a *Accounts) restrained(t *queue.Tree, g *gang.Info, milliGPU int64) *queue.Exceeded {
	if a.restraint.gang != g.ID || milliGPU == 0 {
		return nil
	}
	q := t.Of(g.Queue)
	limit := &queue.Exceeded{Queue: q, Resource: snapshot.GPU, Quota: true, Requested: milliGPU}
	switch {
	case slices.Contains(a.restraint.avoided, t):
		return limit
	case a.borrowsNoModel(g) && !q.Guarantees(gpus(milliGPU), q.Parent):
		limit.Used, limit.Allowed = q.Allocated().MilliGPU, q.Quota.MilliGPU
		return limit
	}
	return nil
}
