package state

import (
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// topologyOf returns the constraint in the annotations of an owner (subgroup "") or of a pod template, nil if they
// have none.
func topologyOf(subgroup string, annotations map[string]string) *snapshot.TopologyConstraint {
	name := annotations[v1alpha1.TopologyAnnotation]
	required := annotations[v1alpha1.TopologyRequiredAnnotation]
	preferred := annotations[v1alpha1.TopologyPreferredAnnotation]
	if name == "" && required == "" && preferred == "" {
		return nil
	}
	return &snapshot.TopologyConstraint{
		Subgroup: subgroup, Topology: name, RequiredLevel: required, PreferredLevel: preferred}
}
