package execute_test

import (
	"context"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// sizes counts the corrections of desired sizes.
type sizes struct {
	fakeCloud
	corrections int
}

func (s *sizes) MatchDesiredSize(context.Context, cloud.GroupConfig) error {
	s.corrections++
	return nil
}

// TestMatchDesiredSizes checks that a desired size without instances is corrected after some minutes, and only if
// nothing else could be the reason for it.
func TestMatchDesiredSizes(t *testing.T) {
	phantom := cloud.NodeGroup{Name: "g5-a", InstanceType: "g5.xlarge", Max: 16, Desired: 1}
	purchased := &v1alpha1.CapacityRequest{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "x", CreationTimestamp: metav1.NewTime(noon)},
		Spec:       v1alpha1.CapacityRequestSpec{Nodes: []v1alpha1.NodeRequest{{NodeGroup: "g5-a", Count: 1}}},
	}
	for name, tc := range map[string]struct {
		config func(*v1alpha1.NodeGroup)
		change func(*testExecutor)
		want   int
	}{
		"instance died": {want: 1},
		"replaced in time": {change: func(e *testExecutor) {
			g := phantom
			g.Instances = []cloud.Instance{{ID: "i-1"}}
			e.Cache.SetGroups([]cloud.NodeGroup{g})
		}},
		"nodes are bought": {change: func(e *testExecutor) {
			e.Cache.AssumeRequest(purchased)
		}},
		"EKS updates the group": {change: func(e *testExecutor) {
			g := phantom
			g.Updating = true
			e.Cache.SetGroups([]cloud.NodeGroup{g})
		}},
		"shared with Cluster Autoscaler": {config: func(g *v1alpha1.NodeGroup) { g.AllowSharedASG = true }},
	} {
		t.Run(name, func(t *testing.T) {
			config, provider := configuration(), &sizes{}
			if tc.config != nil {
				tc.config(&config.NodeGroups[0])
			}
			e, _ := newExecutorWithConfig(t, config, provider, purchased.DeepCopy())
			e.Cache.SetGroups([]cloud.NodeGroup{phantom})
			e.Reconcile(t.Context())
			if tc.change != nil {
				tc.change(e)
			}
			for _, later := range []time.Duration{time.Minute, 6 * time.Minute} {
				e.Now = func() time.Time { return noon.Add(later) }
				e.Reconcile(t.Context())
				e.Wait()
			}
			if provider.corrections != tc.want {
				t.Errorf("%d corrections, want %d", provider.corrections, tc.want)
			}
		})
	}
}
