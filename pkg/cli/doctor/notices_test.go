package doctor

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func TestKarpenterNeedsNotices(t *testing.T) {
	for name, tt := range map[string]struct {
		capacityType, queue string
		want                int
	}{
		"Spot without a queue": {v1alpha1.CapacityTypeSpot, "", 1},
		"Spot with a queue":    {v1alpha1.CapacityTypeSpot, "notices", 0},
		"only on demand":       {v1alpha1.CapacityTypeOnDemand, "", 0},
	} {
		karpenter := newDeployment("karpenter", "public.ecr.aws/karpenter/controller:1.14.0")
		karpenter.Labels = map[string]string{"app.kubernetes.io/name": "karpenter"}
		karpenter.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "INTERRUPTION_QUEUE", Value: tt.queue}}
		group := v1alpha1.NodeGroup{Provider: v1alpha1.ProviderKarpenter, Karpenter: &v1alpha1.KarpenterNodeGroup{CapacityType: tt.capacityType}}
		d := &Doctor{Config: &v1alpha1.Config{NodeGroups: []v1alpha1.NodeGroup{group}}, API: fake.NewClientBuilder().WithObjects(karpenter).Build()}
		if got, err := d.checkKarpenterNotices(t.Context()); err != nil || len(got) != tt.want {
			t.Errorf("%s: got %v and the error %v, want %d findings", name, got, err, tt.want)
		}
	}
}

func TestSpotNeedsNotices(t *testing.T) {
	g := autoScalingGroup{config: &v1alpha1.NodeGroup{Name: "g5"}}
	if got := checkNotices(g, ""); got != nil {
		t.Errorf("on demand: got %v, want nothing", got)
	}
	g.CapacityType = v1alpha1.CapacityTypeSpot
	for queue, want := range map[string]int{"": 1, "notices": 0} {
		if got := checkNotices(g, queue); len(got) != want {
			t.Errorf("with the queue %q: got %v, want %d findings", queue, got, want)
		}
	}
}
