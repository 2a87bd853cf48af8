package simulate

import "github.com/capmgr/capmgr/pkg/gpu/dcgm"

// ExportGPUs passes a reading to the manager, as if it had just asked the dcgm-exporter of a node. It applies to the pods of the last snapshot.
func (w *World) ExportGPUs(node string, reading dcgm.Reading) {
	w.manager.cache.SetReading(node, reading, w.Now)
}
