//go:build cgo

package nvidia

import (
	"math"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/util/mean"
)

// meter averages the utilization of pods over the readings.
type meter struct {
	reading map[types.UID]float64 // This is what the current reading has found, in percent of one GPU.
	means   map[types.UID]mean.ByMinute
	hasGap  bool // A GPU of the current reading does not measure its processes.
}

// finishReading returns the utilization of the active pods, or nil if it is unknown.
func (m *meter) finishReading(active []types.UID) *v1alpha1.GPUUtilization {
	last := *m
	*m = meter{reading: map[types.UID]float64{}, means: map[types.UID]mean.ByMinute{}}
	if last.hasGap {
		return nil
	}
	utilization := &v1alpha1.GPUUtilization{Pods: map[string]int32{}}
	for _, uid := range active {
		percent := last.means[uid]
		percent.Add(time.Now(), last.reading[uid])
		m.means[uid] = percent
		if percent.Value() > 0 {
			utilization.Pods[string(uid)] = int32(math.Ceil(percent.Value()))
		}
	}
	return utilization
}
