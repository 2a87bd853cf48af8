package overview

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
)

// ModelUse is what a queue and its descendants use of a GPU model that any queue names. All amounts are thousandths of a GPU.
type ModelUse struct {
	Model string `json:"model"`
	Used  int64  `json:"usedMilliGPU"`
	// Quota is -1 if it is unlimited, or if no queue has a quota for the model. Limit is -1 if there is none.
	Quota int64 `json:"quotaMilliGPU"`
	Limit int64 `json:"limitMilliGPU"`
}

// ModelUsesOf returns the use of each named model in the status of a queue.
func ModelUsesOf(status *plan.QueueStatus) (uses []ModelUse) {
	for _, m := range status.GPUModels {
		uses = append(uses, ModelUse{Model: m.Model, Used: m.Allocated, Quota: m.Quota, Limit: m.Limit})
	}
	return uses
}

// Borrowed returns how much the queue uses beyond its quota for the model.
func (u ModelUse) Borrowed() int64 {
	if u.Quota == snapshot.Unlimited {
		return 0
	}
	return max(0, u.Used-u.Quota)
}

// Remark says how much is borrowed. It may be empty.
func (u ModelUse) Remark() string {
	if u.Borrowed() == 0 {
		return ""
	}
	return snapshot.FormatMilli(u.Borrowed()) + " over quota"
}

// ModelRow is the use of one model by one queue.
type ModelRow struct {
	ModelUse

	Queue string
}

// ModelRows returns a row for each named model and each queue that uses it or has a quota or a limit for it, sorted by model.
func ModelRows(queues []Queue) (rows []ModelRow) {
	for _, q := range queues {
		for _, u := range q.GPUModels {
			if u.Used > 0 || u.Quota > 0 || u.Limit != snapshot.Unlimited {
				rows = append(rows, ModelRow{u, q.Name})
			}
		}
	}
	slices.SortStableFunc(rows, func(a, b ModelRow) int { return strings.Compare(a.Model, b.Model) })
	return rows
}

// ModelText names the GPU models of a workload. It is empty if they are unknown, or if the workload waits for any model.
func (w Workload) ModelText() string {
	if w.Running || w.Ending != "" {
		return strings.Join(w.GPUModels, " and ")
	}
	return strings.Join(w.GPUModels, " or ")
}

// modelsOf returns the models on which a gang runs, or else those that it asks for.
func (v view) modelsOf(g *snapshot.Gang) []string {
	names := modelsInUse(g)
	if len(names) > 0 {
		return names
	}
	for _, p := range gang.New(g).Missing {
		names = append(names, v.modelsAskedBy(p)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func modelsInUse(g *snapshot.Gang) (names []string) {
	for _, p := range g.Members {
		if p.GPUModel != "" && !slices.Contains(names, p.GPUModel) {
			names = append(names, p.GPUModel)
		}
	}
	slices.Sort(names)
	return names
}

// FullMessage returns the message of a status. In a cluster with several GPU models, it adds those on which the workload runs.
func FullMessage(s *snapshot.Snapshot, status *plan.Status) message.Text {
	g := s.Gang(status.Gang.GangID())
	if g == nil || status.Reason != plan.Running {
		return status.Message
	}
	names := modelsInUse(g)
	if len(names) == 0 || len(whatif.ModelsOf(s).Names) < 2 {
		return status.Message
	}
	return status.Message.Then("It runs on %s GPUs", strings.Join(names, " and "))
}

// modelsAskedBy returns nil if a pod accepts all models. It also returns a model that the pod names although no node has it.
func (v view) modelsAskedBy(p *snapshot.Pod) []string {
	if p.Request.MilliGPU == 0 || p.Object == nil {
		return nil
	}
	if named := p.Object.Labels[models.Label]; models.IsKnown(named) {
		return []string{named}
	}
	if known := v.models(); len(known.Names) > 1 {
		if accepted := known.AcceptedBy(p); len(accepted) < len(known.Names) && !slices.Contains(accepted, "") {
			return accepted
		}
	}
	return nil
}
