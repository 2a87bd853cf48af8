package state

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// setUndoneSuspension records that a gang has to stay stopped, although a GitOps tool has resumed its owner.
func setUndoneSuspension(g *snapshot.Gang, owner metav1.Object) {
	if !g.Suspended && ray.UndoesSuspensions(owner) {
		g.Ray.UndoesSuspensions = ray.SuspendOwner(owner)
	}
	if !g.Suspended && ray.StaysStopped(owner) {
		g.Ray.SuspensionUndoneBy = ray.SuspendOwner(owner)
		g.Ray.SuspendedFor = snapshot.Suspension(owner.GetAnnotations()[v1alpha1.SuspensionAnnotation])
	}
}
