package v1alpha1_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func TestSetDefaults(t *testing.T) {
	duration := func(d time.Duration) *metav1.Duration { return &metav1.Duration{Duration: d} }
	config := &v1alpha1.Config{
		Webhook: &v1alpha1.WebhookConfiguration{},
		NodeGroups: []v1alpha1.NodeGroup{
			{Provider: v1alpha1.ProviderAWS},
			{
				Provider:            v1alpha1.ProviderProvisioningRequest,
				ProvisioningRequest: &v1alpha1.ProvisioningRequestNodeGroup{},
			},
		},
		Queues: map[string]v1alpha1.QueueConfiguration{"team-a": {}},
	}
	want := &v1alpha1.Config{
		SchedulerNames:    []string{"capmgr", "kai-scheduler"},
		LeaderElection:    v1alpha1.LeaderElection{Namespace: "capmgr-system", Name: "capmgr"},
		CloudPollInterval: duration(10 * time.Second),
		Scheduling: v1alpha1.Scheduling{
			MaxEvictionsPerCycle: ptr.To[int32](256), CycleTimeout: duration(time.Second),
		},
		Ray:     v1alpha1.RayConfiguration{QueryHeads: ptr.To(true)},
		Webhook: &v1alpha1.WebhookConfiguration{Port: 9443, Service: "capmgr-webhook"},
		NodeGroups: []v1alpha1.NodeGroup{
			{
				Provider: v1alpha1.ProviderAWS, ScaleDownAfterIdle: duration(5 * time.Minute),
				ExpectedBootTime: duration(4 * time.Minute), ProvisionTimeout: duration(15 * time.Minute),
			},
			{
				Provider:            v1alpha1.ProviderProvisioningRequest,
				ProvisioningRequest: &v1alpha1.ProvisioningRequestNodeGroup{ClassName: v1alpha1.BestEffortAtomicClass},
				ExpectedBootTime:    duration(4 * time.Minute), ProvisionTimeout: duration(15 * time.Minute),
			},
		},
		Queues: map[string]v1alpha1.QueueConfiguration{"team-a": {}},
	}
	v1alpha1.SetDefaults(config)
	if diff := cmp.Diff(want, config); diff != "" {
		t.Errorf("defaults (-want +got):\n%s", diff)
	}
	v1alpha1.SetDefaults(config)
	if diff := cmp.Diff(want, config); diff != "" {
		t.Errorf("defaults set twice (-want +got):\n%s", diff)
	}
}
