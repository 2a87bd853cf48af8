package snapshot

import (
	"slices"
	"strings"
)

// ModelQuota is what a queue says about the GPUs of one model. The amounts are thousandths of GPUs, or Unlimited.
type ModelQuota struct {
	Model string
	Quota *int64 // Quota is nil if the queue sets none.
	Limit int64
}

// IsModel reports whether the GPUs of a node or a pod are of a named model. An A100-80G is an A100 too.
func IsModel(has, named string) bool {
	rest, found := strings.CutPrefix(has, named)
	return found && (rest == "" || rest[0] == '-')
}

// GPUsOfModel returns the thousandths of GPUs of a named model that some bound pods have.
func GPUsOfModel(pods []*Pod, named string) (milliGPU int64) {
	for _, p := range pods {
		if IsModel(p.GPUModel, named) {
			milliGPU += p.Request.MilliGPU
		}
	}
	return milliGPU
}

// GPUsOfModel returns the thousandths of GPUs of a named model that the lost pods had.
func (l Loss) GPUsOfModel(named string) (milliGPU int64) {
	for k := range l.Pods {
		if IsModel(l.Pods[k].GPUModel, named) {
			milliGPU += l.Pods[k].Request.MilliGPU
		}
	}
	return milliGPU
}

// FormatGPUsOfModel prints thousandths of devices of a model, which may be empty: "8 H100 GPUs".
func FormatGPUsOfModel(milli int64, model string) string {
	if model == "" {
		return FormatGPUs(milli)
	}
	return strings.Replace(FormatGPUs(milli), " ", " "+model+" ", 1)
}

// WantsOneModel reports whether the minimum of a subgroup should get GPUs of one model, because all of its pods would wait for the slowest.
// The workers of a Ray service answer requests independently.
func (g *Gang) WantsOneModel(grp *Subgroup) bool {
	isRayService := g.StaysUp && g.Kind == "RayCluster"
	return grp != nil && grp.wholeMinimum() > 1 && !isRayService
}

// wholeMinimum includes the workers without which the gang goes on for now.
func (grp *Subgroup) wholeMinimum() int {
	if grp.Workers != nil {
		return max(grp.Min, grp.Workers.FormerMinimum)
	}
	return grp.Min
}

// KeptModel returns the model that a subgroup has to keep when some of its pods, which may be running, get new places. It is empty if the
// other pods are enough for the minimum, if the subgroup has several models already, or if the program survives the loss of a worker. If no
// pod stays, the subgroup may also change to another model as a whole.
func (g *Gang) KeptModel(grp *Subgroup, placing []*Pod) (model string, someStay bool) {
	// A gang that cannot restart on another model would otherwise wait for ever.
	hasWaitedInVain := !g.BelowMinimumSince.IsZero() && !g.Place.IsHeld && !g.ComesBack()
	// A gang that starts in stages follows its plan, which may have had to mix.
	isStarting := !g.BelowMinimumSince.IsZero() && !g.WasComplete && !g.Adopted
	if !g.WantsOneModel(grp) || g.StaysUp || g.survivesLossOfWorker() || hasWaitedInVain || isStarting {
		return "", false
	}
	staying := 0
	for _, p := range g.Members {
		switch {
		case p.Group != grp.Name || p.Terminating || p.GPUModel == "":
			continue
		case model != "" && p.GPUModel != model:
			return "", false
		case p.Node != "" && !slices.Contains(placing, p):
			staying++
		}
		model = p.GPUModel
	}
	if staying >= grp.wholeMinimum() {
		return "", false
	}
	return model, staying > 0
}

func (g *Gang) survivesLossOfWorker() bool {
	return g.Ray.Program.ToleratesLoss || g.GoesOnBelowMinimum()
}
