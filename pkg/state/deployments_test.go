package state

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

func TestEnoughForUpdate(t *testing.T) {
	for _, c := range []struct {
		replicas           int32
		surge, unavailable string
		want               int
	}{
		{4, "25%", "25%", 4},
		{3, "25%", "25%", 0}, // A quarter of three rounds down to no unavailable replica.
		{8, "1", "0", 0},
		{2, "1", "1", 2},
		{2, "0", "10%", 2}, // Without a surge, the controller allows one unavailable replica anyway.
	} {
		update := &appsv1.RollingUpdateDeployment{MaxSurge: new(intstr.Parse(c.surge)), MaxUnavailable: new(intstr.Parse(c.unavailable))}
		d := &appsv1.Deployment{Spec: appsv1.DeploymentSpec{Replicas: &c.replicas, Strategy: appsv1.DeploymentStrategy{RollingUpdate: update}}}
		if got := rollingUpdateOf(d).enoughForUpdate; got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
