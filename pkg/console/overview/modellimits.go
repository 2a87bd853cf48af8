package overview

import (
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
)

// This file has the problems and remedies that come from the quotas and limits for GPU models.

// checkGPUModels reports an invalid annotation, and a queue that uses more of a model than its limit.
func (f *finder) checkGPUModels(q *snapshot.Queue) {
	queue := message.Queue(q.Name)
	if q.InvalidGPUModels != "" {
		f.add(queueMistake+"gpu-models/"+q.Name, finding{
			Class:   KeepsWaiting,
			Cause:   message.Format("The annotation %s of %s is invalid", v1alpha1.GPUModelsAnnotation, queue),
			Effect:  message.Plain("Its quotas and limits for GPU models do not all apply, and it gives no borrowed model back"),
			Help:    message.Format("Correct the annotation of %s: %s", queue, q.InvalidGPUModels).Optional(),
			Command: editQueue(q.Name),
		})
	}
	for _, m := range q.GPUModels {
		if used := f.useOf(q.Name, m.Model).Allocated; m.Limit != snapshot.Unlimited && used > m.Limit {
			f.add(queueMistake+"above-limit/"+q.Name+"/"+m.Model, finding{
				Class: Wastes,
				Cause: message.Format("%s is above its limit for %s", queue.Capitalized(), m.Model),
				Help: message.Format("Check the limits of %s: it uses %s of at most %s. Running workloads continue, and new ones wait",
					queue, snapshot.FormatGPUsOfModel(used, m.Model), snapshot.FormatMilli(m.Limit)).Optional(),
				Command: editQueue(q.Name),
			})
		}
	}
}

// useOf returns the zero value if the plan knows no such queue or model.
func (f *finder) useOf(queue, model string) plan.ModelStatus {
	if status := f.Plan.Queue(queue); status != nil {
		if k := slices.IndexFunc(status.GPUModels, func(m plan.ModelStatus) bool { return m.Model == model }); k >= 0 {
			return status.GPUModels[k]
		}
	}
	return plan.ModelStatus{}
}

// waitForModel reports a gang for which a limit or quota on a GPU model leaves no room.
func (f *finder) waitForModel(w waiter) {
	limit := w.status.Obstacle.Limit
	field, queue, use := limit.Field(), message.Queue(limit.Queue), f.useOf(limit.Queue, limit.GPUModel)
	format := func(milliGPU int64) string { return snapshot.FormatGPUsOfModel(milliGPU, limit.GPUModel) }
	cause := useOfLimit(limit, use.Allocated, use.Promised, format)
	if limit.IsQuota {
		cause = message.Format("%s has only %s of its quota left for non-preemptible workloads",
			queue.Capitalized(), format(max(0, limit.Allowed-use.NonPreemptible)))
	}
	setting := "the " + field + " for " + limit.GPUModel + " in the annotation " + v1alpha1.GPUModelsAnnotation
	f.wait(field+"/"+limit.Queue+"/"+limit.GPUModel, w, func(all []waiter) finding {
		class, cause, advice := ResolvesItself, cause, "To end the wait sooner, raise "+setting
		if slices.ContainsFunc(all, func(w waiter) bool { return w.minimum().MilliGPU > limit.Allowed }) { // Waiting does not help.
			class, advice = KeepsWaiting, "Request less or another model, or raise "+setting
			cause = message.Format("The %s of %s is %s, which is too small for a waiting workload", field, queue, format(limit.Allowed))
		}
		return finding{Class: class, Cause: cause, remedy: f.raiseLimits(advice, class, all), Action: actionOf(all[0])}
	})
}

// annotateQueue returns the command that makes all raises for the GPU models of a queue.
func annotateQueue(r whatif.QueueRaise) suggestion {
	if r.GPUModels == nil {
		return editQueue(r.Queue)
	}
	command := Command("kubectl", "annotate", "--overwrite", "queue", r.Queue, v1alpha1.GPUModelsAnnotation+"="+models.FormatQuotas(r.GPUModels))
	return suggest(command, queueObject(r.Queue), QueuePermission("patch", r.Queue))
}
