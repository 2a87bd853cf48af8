package cli

import (
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestOutageWarnings(t *testing.T) {
	now := time.Date(2026, time.January, 5, 9, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		holder string
		age    time.Duration
		want   int
	}{"renewed": {"a", time.Second, 0}, "expired": {"a", time.Minute, 1}, "given up": {"", time.Second, 1}} {
		c := fake.NewClientBuilder().WithObjects(&coordinationv1.Lease{
			ObjectMeta: metav1.ObjectMeta{Namespace: "system", Name: "capmgr"},
			Spec: coordinationv1.LeaseSpec{
				HolderIdentity: &test.holder, LeaseDurationSeconds: new(int32(15)), RenewTime: new(metav1.NewMicroTime(now.Add(-test.age))),
			},
		}).Build()
		if got := outageWarnings(t.Context(), cluster{Client: c}, "system", now); len(got) != test.want {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
