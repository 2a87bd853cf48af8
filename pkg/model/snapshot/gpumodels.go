package snapshot

import "strings"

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
