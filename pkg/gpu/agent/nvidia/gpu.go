//go:build cgo

package nvidia

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// readGPU updates the state of one GPU, and returns its UUID.
func (m *Monitor) readGPU(index int) (uuid string, err error) {
	device, result := m.lib.DeviceGetHandleByIndex(index)
	if result != nvml.SUCCESS {
		return "", fmt.Errorf("open GPU %d: %w", index, result)
	}
	uuid, result = device.GetUUID()
	if result != nvml.SUCCESS {
		return "", fmt.Errorf("read the UUID of GPU %d: %w", index, result)
	}
	k := slices.IndexFunc(m.gpus, func(g *gpu) bool { return g.UUID == uuid })
	if k < 0 {
		k = len(m.gpus)
		m.gpus = append(m.gpus, &gpu{GPU: v1alpha1.GPU{UUID: uuid}})
	}
	g := m.gpus[k]
	if g.busID == "" {
		m.describe(g, device)
	}
	g.setFault(g.health(device))
	g.updateSlowdown(device)
	m.findActivePods(g, device)
	return uuid, nil
}

// describe reads the properties of a GPU that do not change, and subscribes to its error events. Properties that the GPU does not
// support stay empty.
func (m *Monitor) describe(g *gpu, device nvml.Device) {
	g.Model, _ = device.GetName()
	if memory, result := device.GetMemoryInfo(); result == nvml.SUCCESS {
		g.Memory = *resource.NewQuantity(int64(memory.Total), resource.BinarySI) //nolint:gosec // far below 2^63
	}
	mode, _, result := device.GetMigMode()
	g.MIGEnabled = result == nvml.SUCCESS && mode == nvml.DEVICE_MIG_ENABLE
	g.busID = busIDOf(device.GetPciInfo())
	g.NVLinkPeers = m.nvlinkPeers(g, device)

	supported, _ := device.GetSupportedEventTypes()
	const events = nvml.EventTypeXidCriticalError | nvml.EventTypeGpuUnavailableError | nvml.EventTypeGpuRecoveryAction
	if result := device.RegisterEvents(supported&events, m.events); result != nvml.SUCCESS {
		m.log.Warn("Failed to watch the errors of a GPU", "gpu", g.UUID, "err", result)
	}
}

func busIDOf(info nvml.PciInfo, _ nvml.Return) string {
	id := make([]byte, len(info.BusId))
	for k, c := range info.BusId {
		id[k] = byte(c)
	}
	text, _, _ := bytes.Cut(id, []byte{0})
	return string(text)
}

// nvlinkPeers returns the GPUs to which a GPU is directly connected, and adds the GPU to their lists of peers.
func (m *Monitor) nvlinkPeers(g *gpu, device nvml.Device) (peers []string) {
	for link := range nvml.NVLINK_MAX_LINKS {
		if state, result := device.GetNvLinkState(link); result != nvml.SUCCESS || state != nvml.FEATURE_ENABLED {
			continue
		}
		remote := busIDOf(device.GetNvLinkRemotePciInfo(link))
		for _, other := range m.gpus {
			if other == g || other.busID == "" || other.busID != remote || slices.Contains(peers, other.UUID) {
				continue
			}
			peers = append(peers, other.UUID)
			if !slices.Contains(other.NVLinkPeers, g.UUID) {
				other.NVLinkPeers = append(other.NVLinkPeers, g.UUID)
			}
		}
	}
	return peers
}

// slowdowns are the causes of reduced speed that an administrator has to investigate. Other limits that software sets are normal under
// load.
var slowdowns = []struct {
	reasons uint64
	text    string
}{
	{nvml.ClocksThrottleReasonHwThermalSlowdown | nvml.ClocksEventReasonSwThermalSlowdown, "too hot"},
	{nvml.ClocksThrottleReasonHwPowerBrakeSlowdown, "limited by its power supply"},
}

// updateSlowdown records that the GPU is slower than normal, once that has lasted for slowdownFor.
func (g *gpu) updateSlowdown(device nvml.Device) {
	reasons, _ := device.GetCurrentClocksThrottleReasons() // Older drivers lack the new name of this function.
	for _, s := range slowdowns {
		if reasons&s.reasons == 0 {
			continue
		}
		if g.slowSince.IsZero() {
			g.slowSince = time.Now()
		}
		if time.Since(g.slowSince) >= slowdownFor {
			g.Slowdown = s.text
		}
		return
	}
	g.slowSince, g.Slowdown = time.Time{}, ""
}
