package execute_test

import (
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestBoundPodsAreProtectedFromConsolidation(t *testing.T) {
	const safeToEvict = "cluster-autoscaler.kubernetes.io/safe-to-evict"
	replicaOf := []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "web", UID: "web", Controller: yes()}}
	ownedByRay := func(kind string) []metav1.OwnerReference {
		return []metav1.OwnerReference{{APIVersion: "ray.io/v1", Kind: kind, Name: "serve", UID: types.UID(kind), Controller: yes()}}
	}
	served := metav1.ObjectMeta{OwnerReferences: ownedByRay("RayCluster"), Labels: map[string]string{"ray.io/group": "headgroup"}}
	for name, tc := range map[string]struct {
		node, found                              string
		pod                                      metav1.ObjectMeta
		withoutAutoscaler, withKarpenter, wanted bool
	}{
		"node of the autoscaler's group": {node: "external", wanted: true},
		"node of no group":               {node: "other", wanted: true},
		"node of Karpenter itself":       {node: "other", withoutAutoscaler: true, withKarpenter: true, wanted: true},
		"node that capmgr terminates":    {node: "own"},
		"no such provider":               {node: "other", withoutAutoscaler: true},
		"the user has decided":           {node: "external", pod: metav1.ObjectMeta{Annotations: map[string]string{safeToEvict: "true"}}},
		"replica of a service":           {node: "external", pod: metav1.ObjectMeta{OwnerReferences: replicaOf}},
		"an autoscaler was found":        {node: "other", withoutAutoscaler: true, found: "Karpenter", wanted: true},
		"RayService on its node":         {node: "other", withKarpenter: true, found: "Karpenter", pod: served},
		"RayService in a node group":     {node: "external", found: "Karpenter", pod: served, wanted: true},
	} {
		t.Run(name, func(t *testing.T) {
			config := configuration()
			external := v1alpha1.NodeGroup{
				Name: "external", Provider: v1alpha1.ProviderUnschedulablePods, InstanceType: "g5.xlarge", MaxNodes: new(int32(1)),
				UnschedulablePods: &v1alpha1.UnschedulablePodsNodeGroup{NodeSelector: map[string]string{"pool": "external"}},
			}
			if !tc.withoutAutoscaler {
				config.NodeGroups = append(config.NodeGroups, external)
			}
			if tc.withKarpenter {
				config.NodeGroups = append(config.NodeGroups, v1alpha1.NodeGroup{Name: "gpu", Provider: v1alpha1.ProviderKarpenter})
			}
			v1alpha1.SetDefaults(config)
			e, _ := newExecutorWithConfig(t, config, &fakeCloud{})
			e.Cache.SetGroups(append(cloud.GroupsFromConfig([]cloud.GroupConfig{state.GroupConfig(external)}),
				cloud.NodeGroup{Name: "g5-a", Instances: []cloud.Instance{{ID: "own", ProviderID: "aws:///a/own"}}}))
			e.Cache.Nodes().OnAdd(&corev1.Node{
				ObjectMeta: metav1.ObjectMeta{Name: tc.node, Labels: map[string]string{"pool": tc.node}},
				Spec:       corev1.NodeSpec{ProviderID: "aws:///a/" + tc.node},
			}, true)
			e.Cache.Owners(state.StatefulSet).OnAdd(&appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "web", UID: "web"}}, true)
			e.Cache.SetFoundAutoscaler(tc.found)
			e.Cache.RayServices().OnAdd(&rayv1.RayService{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "serve", UID: "RayService"}}, true)
			e.Cache.RayClusters().OnAdd(&rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{
				Namespace: "ml", Name: "serve", UID: "RayCluster", OwnerReferences: ownedByRay("RayService"),
			}}, true)
			pod := &corev1.Pod{ObjectMeta: tc.pod, Spec: corev1.PodSpec{SchedulerName: "capmgr"}}
			pod.Namespace, pod.Name, pod.UID = "ml", "a", "a"
			e.Cache.Pods().OnAdd(pod, true)
			e.Cache.Advance(noon)

			var binding *corev1.Binding
			kube := kubefake.NewClientset()
			kube.PrependReactor("create", "pods", func(action clienttesting.Action) (bool, runtime.Object, error) {
				binding = action.(clienttesting.CreateAction).GetObject().(*corev1.Binding)
				return true, binding, nil
			})
			e.Kube = kube
			bind := plan.Bind{
				Gang:        e.Cache.Snapshot().Gangs[0].Ref(),
				Assignments: []plan.Assignment{{Namespace: "ml", Pod: "a", UID: "a", Node: tc.node}},
			}
			if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{bind}}); err != nil {
				t.Fatal(err)
			}
			e.Wait()
			got := binding.Annotations
			if (got[v1alpha1.DoNotDisruptAnnotation] == "true") != tc.wanted || (got[safeToEvict] == "false") != tc.wanted {
				t.Errorf("the binding has the annotations %v; want protection: %v", got, tc.wanted)
			}
		})
	}
}
