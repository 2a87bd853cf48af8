package cli

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// The label of a wrapper is only a default for its pods, and only the configuration says that this kind is a wrapper.
func TestQueueBelowConfiguredWrapper(t *testing.T) {
	config := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ray", Name: "capmgr-config"},
		Data: map[string]string{"config.yaml": `apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
workloadKinds:
- {group: example.com, kind: Pipeline, wrapper: true}
`},
	}
	pipeline := &metav1.PartialObjectMetadata{
		TypeMeta:   metav1.TypeMeta{APIVersion: "example.com/v1", Kind: "Pipeline"},
		ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{v1alpha1.QueueLabel: "pipelines"}},
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{v1alpha1.QueueLabel: "team-a"}}}
	for name, test := range map[string]struct {
		objects []client.Object
		want    string
	}{
		"with the configuration":    {[]client.Object{config}, "team-a"},
		"without the configuration": {nil, "pipelines"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newFakeClient(t, test.objects)
			reader := newOwnerReader(cluster{c, func() (*v1alpha1.Config, error) { return InstalledConfig(t.Context(), c, "ray") }})
			if got := reader.queueOf(pod, []*metav1.PartialObjectMetadata{pipeline}); got != test.want {
				t.Errorf("got queue %q, want %q", got, test.want)
			}
		})
	}
}
