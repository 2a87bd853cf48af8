package migrate

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// KAI's binder deletes the running pods of each group that has no reservation pod.
func TestReleaseRemovesLabelOfKAI(t *testing.T) {
	pod := func(namespace, name, group, annotation string) *corev1.Pod {
		return &corev1.Pod{Spec: corev1.PodSpec{NodeName: "n"}, ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, Labels: map[string]string{v1alpha1.GPUGroupLabel: group},
			Annotations: map[string]string{annotation: group}}}
	}
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), rayv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(
		sharing.HolderConfig{Namespace: "capmgr-system"}.Holder("ours", "n"),
		pod("ml", "ours", "ours", v1alpha1.GPUGroupsAnnotation),
		pod(sharing.ReservationNamespace, "reservation", "kai", "other"),
		pod("ml", "joined", "kai", v1alpha1.GPUGroupsAnnotation),
		pod("ml", "of-kai", "elsewhere", sharing.KAIConfigMapAnnotation)).Build()
	step := Step{Actions: []Action{Release{}}}
	list := &corev1.PodList{}
	if err := errors.Join(Migration{Client: c}.Take(t.Context(), step), c.List(t.Context(), list)); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, p := range list.Items {
		got[p.Name] = p.Labels[v1alpha1.GPUGroupLabel] + "|" + sharing.HeldGroup(&p, "capmgr-system")
	}
	want := map[string]string{"gpu-holder-ours": "|ours", "ours": "|", "reservation": "kai|", "joined": "kai|",
		"of-kai": "elsewhere|"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("label, and the group for a manager that starts again (-want +got):\n%s", diff)
	}
}

func TestWayBackReleasesGangsOfOtherKinds(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), rayv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	set := &unstructured.Unstructured{}
	set.SetGroupVersionKind(schema.GroupVersionKind{Group: "jobset.x-k8s.io", Version: "v1alpha2", Kind: "JobSet"})
	set.SetNamespace("ml")
	set.SetName("train")
	set.SetAnnotations(map[string]string{v1alpha1.StatusAnnotation: "Running"})
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{set.GroupVersionKind().GroupVersion()})
	mapper.Add(set.GroupVersionKind(), meta.RESTScopeNamespace)
	c := fake.NewClientBuilder().WithScheme(scheme).WithRESTMapper(mapper).WithObjects(set).Build()
	step := Step{Actions: []Action{Release{}}}
	err := errors.Join(Migration{Client: c}.Take(t.Context(), step),
		c.Get(t.Context(), client.ObjectKeyFromObject(set), set))
	if err != nil || len(set.GetAnnotations()) > 0 {
		t.Errorf("got the annotations %v and error %v, want none", set.GetAnnotations(), err)
	}
}

// A pod without a controller is never lost, and never ended.
func TestReplacePod(t *testing.T) {
	for name, tc := range map[string]struct {
		node                   string // that the pod has got since it was read
		noWebhook              bool
		refusedAt              int // the number of the request to create it
		wantImage, wantInError string
	}{
		"pending":               {wantImage: "new"},
		"bound meanwhile":       {node: "n", wantImage: "old"},
		"no webhook":            {noWebhook: true, wantImage: "old", wantInError: "capmgr doctor"},
		"the dry run fails":     {refusedAt: 1, wantImage: "old", wantInError: "pod/ml/p stays"},
		"refused after it went": {refusedAt: 2, wantInError: "image: new"},
	} {
		t.Run(name, func(t *testing.T) {
			pod := func(image, node string) *corev1.Pod {
				return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "p"},
					Spec: corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{Image: image}}}}
			}
			requests := 0
			create := func(
				ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption,
			) error {
				requests++
				if requests == tc.refusedAt {
					return errors.New("refused")
				}
				if !tc.noWebhook {
					o.SetAnnotations(map[string]string{v1alpha1.VisibleGPUsAnnotation: ""})
				}
				return c.Create(ctx, o, opts...)
			}
			c := fake.NewClientBuilder().WithObjects(pod("old", tc.node)).
				WithInterceptorFuncs(interceptor.Funcs{Create: create}).Build()
			replace := ReplacePod{Old: pod("old", ""), New: pod("new", "")}
			step := Step{Actions: []Action{replace}}
			err := Migration{Client: c}.Take(t.Context(), step)
			if (err != nil) != (tc.wantInError != "") || err != nil && !strings.Contains(err.Error(), tc.wantInError) {
				t.Errorf("got %v, want an error with %q", err, tc.wantInError)
			}
			list, got := &corev1.PodList{}, ""
			err = c.List(t.Context(), list)
			for _, p := range list.Items {
				got += p.Spec.Containers[0].Image
			}
			if err != nil || got != tc.wantImage {
				t.Errorf("got the pods %q, %v; want %q", got, err, tc.wantImage)
			}
		})
	}
}
