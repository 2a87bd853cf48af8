package v1alpha1

import "k8s.io/apimachinery/pkg/util/validation/field"

// DaemonSetReference names a DaemonSet.
type DaemonSetReference struct {
	// Namespace is the namespace of the DaemonSet, such as gpu-operator. capmgr trusts whoever can create pods there.
	Namespace string `json:"namespace"`

	// Name is the name of the DaemonSet, such as nvidia-dcgm-exporter.
	Name string `json:"name"`
}

func (v *validator) daemonSet(d *DaemonSetReference, path *field.Path) {
	if d != nil {
		v.objectName(d.Namespace, path.Child("namespace"))
		v.objectName(d.Name, path.Child("name"))
	}
}
