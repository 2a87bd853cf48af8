package execute

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute/marks"
)

// workerGroup is a worker group of a RayCluster, as it was read from the API server.
type workerGroup struct {
	cluster *unstructured.Unstructured
	name    string
	fields  map[string]any
	// path is the JSON pointer to the group.
	path string
}

// integer returns an integer field, or 0 if it is not set.
func (w *workerGroup) integer(field string) int {
	n, _, _ := unstructured.NestedInt64(w.fields, field)
	return int(n)
}

func (w *workerGroup) workersToDelete() []string {
	names, _, _ := unstructured.NestedStringSlice(w.fields, "scaleStrategy", "workersToDelete")
	return names
}

// guardedPatch returns a patch that fails if the cluster or the group was replaced.
func (w *workerGroup) guardedPatch() jsonPatch {
	var p jsonPatch
	p.test("/metadata/uid", string(w.cluster.GetUID()))
	p.test(w.path+"/groupName", w.name)
	return p
}

// setWorkersToDelete adds operations to p that replace workersToDelete. The patch fails if the list has changed since it was read.
func (w *workerGroup) setWorkersToDelete(p *jsonPatch, names []string) {
	strategy := w.path + "/scaleStrategy"
	if _, ok := w.fields["scaleStrategy"]; !ok {
		p.test(strategy, nil)
		if len(names) > 0 {
			p.set(strategy, map[string]any{"workersToDelete": names})
		}
		return
	}
	path := strategy + "/workersToDelete"
	old := w.workersToDelete()
	if old == nil {
		p.test(path, nil)
	} else {
		p.test(path, old)
	}
	if !slices.Equal(old, names) {
		p.set(path, names)
	}
}

// setScaleGate adds or removes capmgr's scale gate. It leaves other controllers' gates in place.
func (w *workerGroup) setScaleGate(p *jsonPatch, gated bool) {
	old, _, _ := unstructured.NestedSlice(w.fields, "scaleStrategy", "scaleGate")
	gates := marks.WithoutOwnGate(old)
	if gated {
		gates = append(gates, map[string]any{"type": v1alpha1.ScaleGateType})
	}
	if len(gates) == len(old) {
		return
	}
	strategy := w.path + "/scaleStrategy"
	if _, ok := w.fields["scaleStrategy"]; !ok {
		p.test(strategy, nil)
		p.set(strategy, map[string]any{"scaleGate": gates})
		return
	}
	if old == nil {
		p.test(strategy+"/scaleGate", nil)
	} else {
		p.test(strategy+"/scaleGate", old)
	}
	p.set(strategy+"/scaleGate", gates)
}
