package memory

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// lastAnswer is what a Ray head last said about its workers. It holds if the head is silent when the next leader asks.
type lastAnswer struct {
	Serves  bool           `json:"serves,omitempty"`
	Workers []equalWorkers `json:"workers,omitempty"`
}

// equalWorkers are the workers whose loss means the same.
type equalWorkers struct {
	IsFragile bool   `json:"fragile,omitempty"`
	Unit      string `json:"unit,omitempty"`
	// Pods has the ends of their UIDs, which is enough to tell the pods of one gang apart.
	Pods []string `json:"pods"`
}

func shortUID(p *snapshot.Pod) string { return p.UID[max(0, len(p.UID)-8):] }

// keepLastAnswer saves the answer of a head, or restores it if only an earlier leader has heard it. It returns the workers whose work it has
// restored. Nothing is saved for an ordinary cluster, whose head answers and whose program survives the loss of any worker.
func (r *Gang) keepLastAnswer(g *snapshot.Gang) map[*snapshot.Pod]bool {
	isTied := func(p *snapshot.Pod) bool { return p.IsFragile() || p.RayWork.Unit != "" }
	isOrdinary := g.RayAnswers() && (!g.Ray.Program.IsReported || !slices.ContainsFunc(g.Members, isTied))
	switch {
	case g.Ray.Status == nil || isOrdinary || !g.HasRunningPods():
		r.LastAnswer = nil
	case g.Ray.Program.IsReported:
		r.LastAnswer = lastAnswerOf(g)
	case r.LastAnswer != nil:
		return r.LastAnswer.restore(g)
	}
	return nil
}

func lastAnswerOf(g *snapshot.Gang) *lastAnswer {
	a, index := &lastAnswer{Serves: g.Ray.Program.Serves}, map[snapshot.RayWork]int{}
	for _, p := range g.RunningWorkers() {
		if p.RayNode == nil {
			continue
		}
		work := snapshot.RayWork{IsFragile: p.IsFragile(), Unit: p.RayWork.Unit}
		k, isKnown := index[work]
		if !isKnown {
			k = len(a.Workers)
			index[work], a.Workers = k, append(a.Workers, equalWorkers{IsFragile: work.IsFragile, Unit: work.Unit})
		}
		a.Workers[k].Pods = append(a.Workers[k].Pods, shortUID(p))
	}
	return a
}

func (a *lastAnswer) restore(g *snapshot.Gang) map[*snapshot.Pod]bool {
	program, running, restored := &g.Ray.Program, map[string]*snapshot.Pod{}, map[*snapshot.Pod]bool{}
	program.IsReported, program.Serves = true, a.Serves
	for _, p := range g.RunningWorkers() {
		running[shortUID(p)] = p
	}
	for _, w := range a.Workers {
		for _, uid := range w.Pods {
			if p := running[uid]; p != nil {
				p.RayWork, restored[p] = snapshot.RayWork{IsFragile: w.IsFragile, Unit: w.Unit}, true
				program.IsFragile = program.IsFragile || w.IsFragile
			}
		}
	}
	return restored
}
