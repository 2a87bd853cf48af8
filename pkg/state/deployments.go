package state

import (
	"cmp"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
)

// rollingUpdate has the fields of the same names in snapshot.Gang.
type rollingUpdate struct{ enoughForUpdate, minAvailable int }

// rollingUpdateOf follows ResolveFenceposts in the Deployment controller.
func rollingUpdateOf(d *appsv1.Deployment) rollingUpdate {
	replicas, quarter := int(ptr.Deref(d.Spec.Replicas, 1)), new(intstr.FromString("25%"))
	update := ptr.Deref(d.Spec.Strategy.RollingUpdate, appsv1.RollingUpdateDeployment{})
	// The API server has validated both values.
	surge, _ := intstr.GetScaledValueFromIntOrPercent(cmp.Or(update.MaxSurge, quarter), replicas, true)
	unavailable, _ := intstr.GetScaledValueFromIntOrPercent(cmp.Or(update.MaxUnavailable, quarter), replicas, false)
	if unavailable == 0 && surge > 0 {
		return rollingUpdate{minAvailable: replicas}
	}
	return rollingUpdate{enoughForUpdate: replicas, minAvailable: max(0, replicas-max(1, unavailable))}
}
