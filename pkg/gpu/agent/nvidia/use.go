//go:build cgo

package nvidia

import (
	"fmt"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
)

// findActivePods records which pods have used the GPU since the last reading.
func (m *Monitor) findActivePods(g *gpu, device nvml.Device) {
	for pid, percent := range m.activeProcesses(g, device) {
		if uid := m.podOf(pid); uid != "" {
			m.active[uid] = time.Now()
			m.meter.reading[uid] += percent
		} else { // The process may have ended since the driver sampled it, so it may have belonged to any pod.
			m.recordGap(fmt.Errorf("the pod of a process that uses %s was not found", g.UUID))
		}
	}
}

// activeProcesses returns the processes that have used the GPU since the last reading, with their utilization in percent. If the GPU
// does not report usage per process, as with MIG, every process on it counts as active.
func (m *Monitor) activeProcesses(g *gpu, device nvml.Device) map[uint32]float64 {
	active := map[uint32]float64{}
	samples, result := device.GetProcessUtilization(g.seenUsage)
	switch result {
	case nvml.SUCCESS:
		counts := map[uint32]float64{}
		for _, s := range samples {
			counts[s.Pid]++
			if s.SmUtil > 0 || s.MemUtil > 0 || s.EncUtil > 0 || s.DecUtil > 0 {
				active[s.Pid] += float64(min(s.SmUtil, 100))
			}
			g.seenUsage = max(g.seenUsage, s.TimeStamp)
		}
		for pid := range active {
			active[pid] /= counts[pid]
		}
		return active
	case nvml.ERROR_NOT_FOUND: // No process has used the GPU.
		return nil
	case nvml.ERROR_NOT_SUPPORTED:
	default:
		m.recordGap(fmt.Errorf("read the utilization of %s: %w", g.UUID, result))
	}
	m.meter.hasGap = true
	processes, result := device.GetComputeRunningProcesses()
	if result != nvml.SUCCESS { // With MIG, this call requires privileges.
		m.recordGap(fmt.Errorf("list the processes of %s: %w", g.UUID, result))
	}
	for _, p := range processes {
		active[p.Pid] = 0
	}
	return active
}

// recordGap records that a pod may have used a GPU without being seen.
func (m *Monitor) recordGap(cause error) { m.gap, m.gapAt = cause, time.Now() }

// unknownUse says why the list of active pods may be incomplete, or returns "" if it is complete. A gap matters for as long as
// the pod that was missed would have stayed in the list.
func (m *Monitor) unknownUse() string {
	if m.gap == nil || time.Since(m.gapAt) >= activeFor {
		return ""
	}
	return "the use of the GPUs is unknown: " + m.gap.Error()
}
