package whatif

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// modelUse has what counts against each quota and limit for a GPU model, in thousandths of GPUs.
type modelUse struct {
	trees []*queue.Tree
	used  map[plan.QueueLimit]int64
}

// modelUseOf counts the running pods of the gangs for which counts is true. It returns nil if no queue names a model.
func modelUseOf(s *snapshot.Snapshot, counts func(*snapshot.Gang) bool) *modelUse {
	if !slices.ContainsFunc(s.Queues, func(q *snapshot.Queue) bool { return len(q.GPUModels) > 0 }) {
		return nil
	}
	u := &modelUse{queue.New(s.Queues, nil).Models, map[plan.QueueLimit]int64{}}
	for _, g := range s.Gangs {
		for _, p := range g.Members {
			if p.GPUModel != "" && !p.Terminating && counts(g) {
				u.add(g, p.GPUModel, p.Request.MilliGPU)
			}
		}
	}
	return u
}

// limitsOn yields the limits and quotas that apply to a queue's workloads on the nodes of a model.
func (u *modelUse) limitsOn(name, model string, isNonPreemptible bool) iter.Seq[plan.QueueLimit] {
	return func(yield func(plan.QueueLimit) bool) {
		for _, t := range u.trees {
			for q := t.ByName[name]; q != nil && snapshot.IsModel(model, t.Model); q = q.Parent {
				limit := plan.QueueLimit{Queue: q.Name, Resource: snapshot.GPU, Allowed: q.Limit.MilliGPU, GPUModel: t.Model}
				if limit.Allowed != snapshot.Unlimited && !yield(limit) {
					return
				}
				limit.IsQuota, limit.Allowed = true, q.Quota.MilliGPU
				if isNonPreemptible && limit.Allowed != snapshot.Unlimited && !yield(limit) {
					return
				}
			}
		}
	}
}

func (u *modelUse) add(g *snapshot.Gang, model string, milliGPU int64) {
	for limit := range u.limitsOn(g.Queue, model, g.NonPreemptible) {
		u.used[limit] += milliGPU
	}
}

// noLimit is the room in a model that nothing restricts. Such amounts can still be added up.
const noLimit = math.MaxInt64 >> 16

func (u *modelUse) room(name, model string, isNonPreemptible bool) int64 {
	room := int64(noLimit)
	for limit := range u.limitsOn(name, model, isNonPreemptible) {
		room = min(room, max(0, limit.Allowed-u.used[limit]))
	}
	return room
}

// take counts a demand for the models with the most room. If they have too little together, one model gets all of it, and take returns
// the limits on that model.
func (u *modelUse) take(g *snapshot.Gang, d demand, known *Models) (tight []plan.QueueLimit) {
	room, total := map[string]int64{}, int64(0)
	for _, model := range d.models {
		room[model] = u.room(g.Queue, model, g.NonPreemptible)
		total += room[model]
	}
	order := slices.SortedStableFunc(slices.Values(d.models), func(a, b string) int {
		return cmp.Or(cmp.Compare(room[b], room[a]), cmp.Compare(known.priceOf(a), known.priceOf(b)))
	})
	if total < d.milliGPU {
		u.add(g, order[0], d.milliGPU)
		return slices.Collect(u.limitsOn(g.Queue, order[0], g.NonPreemptible))
	}
	for _, model := range order {
		part := min(d.milliGPU, room[model])
		u.add(g, model, part)
		d.milliGPU -= part
	}
	return nil
}

// modelRaises is like QueueRaises for the quotas and limits of GPU models.
func modelRaises(s *snapshot.Snapshot, statuses []plan.QueueStatus, gangs []*snapshot.Gang) (raises []QueueRaise) {
	u := modelUseOf(s, func(*snapshot.Gang) bool { return true })
	if u == nil {
		return nil
	}
	for _, status := range statuses {
		for _, m := range status.GPUModels {
			limit := plan.QueueLimit{Queue: status.Name, Resource: snapshot.GPU, Allowed: m.Limit, GPUModel: m.Model}
			u.used[limit] += max(0, m.Promised-lostBy(s, gangs, status.Name).GPUsOfModel(m.Model))
		}
	}
	known, isTight := ModelsOf(s), map[plan.QueueLimit]bool{}
	for _, g := range gangs {
		for _, d := range known.demandsOf(g) {
			for _, limit := range u.take(g, d, known) {
				isTight[limit] = true
			}
		}
	}
	for limit := range isTight {
		isSumOfChildren := limit.IsQuota && !hasOwnQuota(s.Queue(limit.Queue), limit.GPUModel) &&
			slices.ContainsFunc(s.Queues, func(q *snapshot.Queue) bool { return q.Parent == limit.Queue })
		if u.used[limit] > limit.Allowed && !isSumOfChildren {
			raises = append(raises, QueueRaise{QueueLimit: limit, To: u.used[limit]})
		}
	}
	slices.SortFunc(raises, func(a, b QueueRaise) int {
		return cmp.Or(cmp.Compare(a.Queue, b.Queue), cmp.Compare(a.GPUModel, b.GPUModel), cmp.Compare(a.Field(), b.Field()))
	})
	for k := range raises {
		if q := s.Queue(raises[k].Queue); q.InvalidGPUModels == "" {
			raises[k].GPUModels = raisedQuotas(q, raises)
		}
	}
	return raises
}

func hasOwnQuota(q *snapshot.Queue, model string) bool {
	return slices.ContainsFunc(q.GPUModels, func(m snapshot.ModelQuota) bool { return m.Model == model && m.Quota != nil })
}

// raisedQuotas returns what a queue says about GPU models after some raises.
func raisedQuotas(q *snapshot.Queue, raises []QueueRaise) []snapshot.ModelQuota {
	quotas := slices.Clone(q.GPUModels)
	for _, r := range raises {
		if r.Queue != q.Name {
			continue
		}
		k, found := slices.BinarySearchFunc(quotas, r.GPUModel, func(m snapshot.ModelQuota, model string) int { return cmp.Compare(m.Model, model) })
		if !found {
			quotas = slices.Insert(quotas, k, snapshot.ModelQuota{Model: r.GPUModel, Limit: snapshot.Unlimited})
		}
		if r.IsQuota {
			quotas[k].Quota = new(r.To)
		} else {
			quotas[k].Limit = r.To
		}
	}
	return quotas
}

// withModelRaises returns a cluster in which some gangs have room in at least one of the models that they accept.
func withModelRaises(s *snapshot.Snapshot, gangs []*snapshot.Gang) *snapshot.Snapshot {
	raises := modelRaises(s, nil, gangs)
	if len(raises) == 0 {
		return s
	}
	out := *s
	out.Queues = nil
	for _, q := range s.Queues {
		raised := *q
		raised.GPUModels = raisedQuotas(q, raises)
		out.Queues = append(out.Queues, &raised)
	}
	return &out
}

// roomInModels returns, as the quotas and limits of a queue without a parent, what all other work leaves to some gangs of one queue. It
// returns nil for gangs of several queues.
func roomInModels(s *snapshot.Snapshot, gangs []*snapshot.Gang) (rooms []snapshot.ModelQuota) {
	name := gangs[0].Queue
	u := modelUseOf(s, func(g *snapshot.Gang) bool { return !slices.Contains(gangs, g) })
	if u == nil || slices.ContainsFunc(gangs, func(g *snapshot.Gang) bool { return g.Queue != name }) {
		return nil
	}
	for _, t := range u.trees {
		rooms = append(rooms, snapshot.ModelQuota{Model: t.Model, Quota: new(u.room(name, t.Model, true)), Limit: u.room(name, t.Model, false)})
	}
	return rooms
}
