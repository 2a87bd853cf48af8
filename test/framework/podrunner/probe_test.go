package podrunner

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestReadiness(t *testing.T) {
	const (
		results = "+-++--+---++"
		want    = "---++++++--+"
	)
	var r readiness
	for k, result := range results {
		was := r.ready
		changed := r.record(&corev1.Probe{SuccessThreshold: 2, FailureThreshold: 3}, result == '+')
		if r.ready != (want[k] == '+') || changed != (r.ready != was) {
			t.Fatalf("after the results %s, ready is %t and changed is %t", results[:k+1], r.ready, changed)
		}
	}
}
