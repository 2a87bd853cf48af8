package simulate

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/state"
)

// PutTopology creates or replaces a Topology.
func (w *World) PutTopology(u *unstructured.Unstructured) {
	w.constant = slices.DeleteFunc(w.constant, func(o runtime.Object) bool {
		other, is := o.(*unstructured.Unstructured)
		return is && isTopology(other) && other.GetName() == u.GetName()
	})
	w.constant = append(w.constant, u)
	w.notifyConstant(u)
}

func isTopology(u *unstructured.Unstructured) bool {
	return u.GroupVersionKind().GroupKind() == state.TopologyKind.GroupKind()
}
