package simulate

import (
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

func TestWarningAboutUnlistedNamespace(t *testing.T) {
	in := func(namespace string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: namespace, Name: "w"} }
	explicit := &rayv1.RayCluster{ObjectMeta: in("b")}
	explicit.Spec.HeadGroupSpec.Template.Spec.SchedulerName = "capmgr"
	for name, test := range map[string]struct {
		object runtime.Object
		listed []string
		warns  bool
	}{
		"RayCluster":        {&rayv1.RayCluster{ObjectMeta: in("b")}, []string{"a"}, true},
		"RayJob":            {&rayv1.RayJob{ObjectMeta: in("b")}, []string{"a"}, true},
		"RayService":        {&rayv1.RayService{ObjectMeta: in("")}, []string{"a"}, true},
		"listed namespace":  {&rayv1.RayCluster{ObjectMeta: in("a")}, []string{"a"}, false},
		"default namespace": {&rayv1.RayCluster{ObjectMeta: in("")}, []string{"default"}, false},
		"no list":           {&rayv1.RayCluster{ObjectMeta: in("b")}, nil, false},
		"scheduler name":    {explicit, []string{"a"}, false},
		"other kind":        {&corev1.Pod{ObjectMeta: in("b")}, []string{"a"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newEmptyWorld(t, "maxNodes: 8")
			w.Config.Ray.Namespaces = test.listed
			got := w.ClusterSnapshot().warningsAbout(w.Config, []runtime.Object{test.object})
			if strings.Contains(strings.Join(got, "\n"), "ray.namespaces") != test.warns {
				t.Errorf("got the warnings %q, want one about ray.namespaces: %v", got, test.warns)
			}
		})
	}
}
