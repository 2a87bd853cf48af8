package external_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	v1 "k8s.io/autoscaler/cluster-autoscaler/apis/provisioningrequest/autoscaling.x-k8s.io/v1"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/external"
)

// name is the name of the ProvisioningRequest.
const name = "train-0efc3058-a1b2c3d4"

func request(pods ...*corev1.Pod) cloud.LaunchRequest {
	r := cloud.LaunchRequest{
		Group: cloud.GroupConfig{Name: "g5", External: &cloud.ExternalGroup{
			Selector: map[string]string{"pool": "g5"}, Class: "queued-provisioning.gke.io",
			Parameters: map[string]string{"note": "x"}}},
		Count: 2, Zone: "us-east-1a", Token: "a1b2c3d4e5f6",
		CapacityRequest: "ml/train-0efc3058", CapacityRequestUID: "u-1",
	}
	for _, p := range pods {
		r.Pods = append(r.Pods, cloud.Pod{Namespace: p.Namespace, Name: p.Name, UID: string(p.UID),
			Waiting: p.Spec.NodeName == ""})
	}
	return r
}

// worker returns a pod as KubeRay and the API server create it. Many of its fields do not matter for scheduling.
func worker(k int, change ...func(*corev1.Pod)) *corev1.Pod {
	gpu := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2"), "nvidia.com/gpu": resource.MustParse("1")}
	p := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: fmt.Sprint("worker-", k), UID: types.UID(fmt.Sprint("w-", k)),
			Labels: map[string]string{"ray.io/index": fmt.Sprint(k)},
		},
		Spec: corev1.PodSpec{
			SchedulerName: "kai-scheduler", ServiceAccountName: "train",
			NodeSelector: map[string]string{"disk": "fast"},
			Tolerations:  []corev1.Toleration{{Key: "nvidia.com/gpu", Operator: corev1.TolerationOpExists}},
			Containers: []corev1.Container{{Name: "ray-worker", Image: "ray", Command: []string{"ray", "start"},
				Env:          []corev1.EnvVar{{Name: "TOKEN", Value: fmt.Sprint("secret-", k)}},
				Resources:    corev1.ResourceRequirements{Requests: gpu, Limits: gpu},
				Ports:        []corev1.ContainerPort{{ContainerPort: 8080}},
				VolumeMounts: []corev1.VolumeMount{{Name: fmt.Sprint("kube-api-access-", k), MountPath: "/var/run"}}}},
			Volumes: []corev1.Volume{
				{
					Name:         fmt.Sprint("kube-api-access-", k),
					VolumeSource: corev1.VolumeSource{Projected: &corev1.ProjectedVolumeSource{}},
				},
			},
		},
	}
	for _, f := range change {
		f(p)
	}
	return p
}

// newClient returns a client for a fake API server with some objects.
func newClient(t *testing.T, funcs interceptor.Funcs, objects ...client.Object) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).
		WithStatusSubresource(&v1.ProvisioningRequest{}).WithInterceptorFuncs(funcs).Build()
}

func getRequest(t *testing.T, c client.Client) *v1.ProvisioningRequest {
	t.Helper()
	r := &v1.ProvisioningRequest{}
	if err := c.Get(t.Context(), client.ObjectKey{Namespace: "ml", Name: name}, r); err != nil {
		t.Fatal(err)
	}
	return r
}

func isPending(err error) bool { return errors.As(err, &cloud.PendingError{}) }

func annotationsOf(t *testing.T, c client.Client, pod *corev1.Pod) map[string]string {
	t.Helper()
	latest := &corev1.Pod{}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(pod), latest); err != nil {
		t.Fatal(err)
	}
	return latest.Annotations
}

func templates(t *testing.T, c client.Client) []corev1.PodTemplate {
	t.Helper()
	list := &corev1.PodTemplateList{}
	if err := c.List(t.Context(), list, client.InNamespace("ml")); err != nil {
		t.Fatal(err)
	}
	return list.Items
}

func TestLaunchPodTemplates(t *testing.T) {
	head := worker(9, func(p *corev1.Pod) {
		p.Name, p.UID, p.Spec.Containers[0].Resources = "head", "h", corev1.ResourceRequirements{}
		p.Spec.Containers[0].Ports[0].HostPort = 6379
		p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: "data", VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}})
	})
	pods := []*corev1.Pod{head, worker(0), worker(1)}
	c := newClient(t, interceptor.Funcs{}, pods[0], pods[1], pods[2])
	p := external.NewProvisioningRequests(c)
	for range 2 { // a call with the same token creates no other request
		if ids, err := p.Launch(t.Context(), request(pods...)); !isPending(err) || len(ids) > 0 {
			t.Fatalf("got instances %v and error %v, want a pending launch", ids, err)
		}
	}
	got := getRequest(t, c)
	want := v1.ProvisioningRequestSpec{
		ProvisioningClassName: "queued-provisioning.gke.io",
		Parameters:            map[string]v1.Parameter{"note": "x"},
		PodSets: []v1.PodSet{
			{PodTemplateRef: v1.Reference{Name: name + "-0"}, Count: 1},
			{PodTemplateRef: v1.Reference{Name: name + "-1"}, Count: 2},
		},
	}
	if diff := cmp.Diff(want, got.Spec); diff != "" {
		t.Errorf("spec (-want +got):\n%s", diff)
	}
	owner := []metav1.OwnerReference{
		{APIVersion: v1alpha1.GroupVersion.String(), Kind: "CapacityRequest", Name: "train-0efc3058", UID: "u-1"},
	}
	all := templates(t, c)
	if len(all) != 2 {
		t.Fatalf("%d templates", len(all))
	}
	for _, o := range []client.Object{got, &all[0], &all[1]} {
		if diff := cmp.Diff(owner, o.GetOwnerReferences()); diff != "" {
			t.Errorf("owners of %s (-want +got):\n%s", o.GetName(), diff)
		}
	}
	ofHead, ofWorkers := all[0].Template, all[1].Template
	selector := map[string]string{"pool": "g5", "disk": "fast", corev1.LabelTopologyZone: "us-east-1a"}
	if diff := cmp.Diff(selector, ofWorkers.Spec.NodeSelector); diff != "" {
		t.Errorf("node selector (-want +got):\n%s", diff)
	}
	if got := ofWorkers.Spec.Containers[0]; got.Resources.Limits.Name("nvidia.com/gpu",
		resource.DecimalSI).Value() != 1 ||
		len(ofWorkers.Spec.Tolerations) != 1 || got.Env != nil ||
		got.Command != nil || got.VolumeMounts != nil || len(got.Ports) > 0 {
		t.Errorf("got template %+v, want only the fields for scheduling", ofWorkers.Spec)
	}
	if ofWorkers.Spec.Volumes != nil || ofWorkers.Labels != nil || ofWorkers.Spec.ServiceAccountName != "" {
		t.Errorf("got template %+v, want only the fields for scheduling", ofWorkers)
	}
	if len(ofHead.Spec.Volumes) != 1 || ofHead.Spec.Volumes[0].Name != "data" ||
		ofHead.Spec.Containers[0].Ports[0].HostPort != 6379 {
		t.Errorf("got template %+v for the head, want its volume claim and host port", ofHead.Spec)
	}
	wantAnnotations := map[string]string{"autoscaling.x-k8s.io/consume-provisioning-request": name,
		"autoscaling.x-k8s.io/provisioning-class-name": "queued-provisioning.gke.io"}
	if diff := cmp.Diff(wantAnnotations, annotationsOf(t, c, head)); diff != "" {
		t.Errorf("annotations of pods (-want +got):\n%s", diff)
	}
}

// Templates keep the labels that pod affinity selects.
func TestLaunchPodAffinity(t *testing.T) {
	antiAffinity := func(p *corev1.Pod) {
		p.Labels = map[string]string{"app": "train"}
		p.Spec.Affinity = &corev1.Affinity{
			PodAntiAffinity: &corev1.PodAntiAffinity{
				RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
					TopologyKey:   corev1.LabelHostname,
					LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "train"}}}},
			},
		}
	}
	pods := []*corev1.Pod{worker(0, antiAffinity), worker(1, antiAffinity)}
	c := newClient(t, interceptor.Funcs{}, pods[0], pods[1])
	if _, err := external.NewProvisioningRequests(c).Launch(t.Context(), request(pods...)); !isPending(err) {
		t.Fatal(err)
	}
	all := templates(t, c)
	if len(all) != 1 || all[0].Template.Labels["app"] != "train" || all[0].Template.Spec.Affinity == nil {
		t.Errorf("templates: %+v", all)
	}
}

func TestLaunchErrors(t *testing.T) {
	many := make([]*corev1.Pod, 33)
	objects := make([]client.Object, len(many))
	for k := range many {
		many[k] = worker(k, func(p *corev1.Pod) { p.Spec.NodeSelector = map[string]string{"n": fmt.Sprint(k)} })
		objects[k] = many[k]
	}
	failing := func(err error) interceptor.Funcs {
		return interceptor.Funcs{
			Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return err },
		}
	}
	cases := map[string]struct {
		funcs    interceptor.Funcs
		objects  []client.Object
		pods     []*corev1.Pod
		cloudErr error
		says     string
	}{
		"pod deleted": {interceptor.Funcs{}, nil, []*corev1.Pod{worker(0)},
			cloud.ErrStale, "pod ml/worker-0 was deleted"},
		"pod replaced": {interceptor.Funcs{}, []client.Object{worker(0, func(p *corev1.Pod) { p.UID = "new" })},
			[]*corev1.Pod{worker(0)}, cloud.ErrStale, "pod ml/worker-0 was deleted"},
		"too many pod sets": {interceptor.Funcs{}, objects, many, cloud.ErrRejected,
			"the pods need 33 pod sets, and a ProvisioningRequest has at most 32"},
		"no pods": {interceptor.Funcs{}, nil, nil, cloud.ErrRejected, "the request has no pods"},
		"forbidden": {failing(apierrors.NewForbidden(v1.Resource("provisioningrequests"), "x", nil)),
			[]client.Object{worker(0)}, []*corev1.Pod{worker(0)}, cloud.ErrRejected, "forbidden"},
		"timeout": {failing(apierrors.NewTimeoutError("slow", 1)), []client.Object{worker(0)},
			[]*corev1.Pod{worker(0)}, cloud.ErrUnknownOutcome, "slow"},
		"throttled": {failing(apierrors.NewTooManyRequests("busy", 1)),
			[]client.Object{worker(0)}, []*corev1.Pod{worker(0)}, cloud.ErrThrottled, "busy"},
		"request of a deleted CapacityRequest": {interceptor.Funcs{}, []client.Object{worker(0),
			&v1.ProvisioningRequest{
				ObjectMeta: metav1.ObjectMeta{
					Namespace: "ml", Name: name, OwnerReferences: []metav1.OwnerReference{{UID: "old"}},
				},
			}},
			[]*corev1.Pod{worker(0)}, cloud.ErrUnknownOutcome, "has another owner"},
	}
	for label, tc := range cases {
		t.Run(label, func(t *testing.T) {
			_, err := external.NewProvisioningRequests(newClient(t, tc.funcs, tc.objects...)).
				Launch(t.Context(), request(tc.pods...))
			if !errors.Is(err, tc.cloudErr) || !strings.Contains(err.Error(), tc.says) ||
				!strings.HasPrefix(err.Error(), "request 2 nodes of g5: ") {
				t.Errorf("got error %v, want %v with %q", err, tc.cloudErr, tc.says)
			}
		})
	}
}

func TestFollowConditions(t *testing.T) {
	is := func(kind, reason string) metav1.Condition {
		return metav1.Condition{Type: kind, Status: metav1.ConditionTrue, Reason: reason, Message: "details"}
	}
	not := func(kind, reason string) metav1.Condition {
		return metav1.Condition{Type: kind, Status: metav1.ConditionFalse, Reason: reason, Message: "details"}
	}
	accepted := is(v1.Accepted, "Accepted")
	cases := map[string]struct {
		conditions []metav1.Condition
		want       error
		answer     string // prefix
	}{
		"not processed": {nil, nil,
			"no autoscaler has accepted ProvisioningRequest ml/" + name + "; start Cluster Autoscaler with "},
		"accepted": {[]metav1.Condition{accepted}, nil, "Accepted: details"},
		"provisioned": {[]metav1.Condition{accepted, is(v1.Provisioned, "CapacityIsProvisioned")},
			nil, "CapacityIsProvisioned: details"},
		"capacity found": {[]metav1.Condition{accepted, is(v1.Provisioned, "CapacityIsFound")},
			nil, "CapacityIsFound: details"},
		"capacity not found": {[]metav1.Condition{accepted, not(v1.Provisioned, "CapacityIsNotFound")},
			cloud.ErrInsufficientCapacity, ""},
		"check failed": {[]metav1.Condition{accepted, not(v1.Provisioned, "FailedToCheckCapacity")},
			nil, "FailedToCheckCapacity: details"},
		"request expired": {[]metav1.Condition{accepted, is(v1.Failed, "Expired")},
			cloud.ErrInsufficientCapacity, ""},
		"pods not created":    {[]metav1.Condition{is(v1.Failed, "FailedToCreatePods")}, cloud.ErrRejected, ""},
		"capacity not booked": {[]metav1.Condition{is(v1.Failed, "FailedToBookCapacity")}, cloud.ErrRejected, ""},
		"booking expired": {[]metav1.Condition{accepted,
			is(v1.Provisioned, "CapacityIsProvisioned"),
			is(v1.BookingExpired, "CapacityReservationTimeExpired")}, cloud.ErrInsufficientCapacity, ""},
		"capacity revoked": {
			[]metav1.Condition{accepted, is(v1.Provisioned, "CapacityIsProvisioned"), is(v1.CapacityRevoked, "Gone")},
			cloud.ErrInsufficientCapacity, "",
		},
	}
	for label, tc := range cases {
		t.Run(label, func(t *testing.T) {
			pod := worker(0)
			c := newClient(t, interceptor.Funcs{}, pod)
			p := external.NewProvisioningRequests(c)
			if _, err := p.Launch(t.Context(), request(pod)); !isPending(err) {
				t.Fatal(err)
			}
			r := getRequest(t, c)
			r.Status.Conditions = tc.conditions
			if err := c.Status().Update(t.Context(), r); err != nil {
				t.Fatal(err)
			}
			var answer cloud.PendingError
			_, err := p.Launch(t.Context(), request(pod))
			if errors.As(err, &answer) {
				err = nil
			}
			if !errors.Is(err, tc.want) || tc.want == nil && err != nil {
				t.Fatalf("got error %v, want %v", err, tc.want)
			}
			if err != nil && !strings.Contains(err.Error(), "details") {
				t.Errorf("got error %v, want one with the message of the condition", err)
			}
			if !strings.HasPrefix(answer.Message, tc.answer) || answer.NotAccepted != (tc.conditions == nil) {
				t.Errorf("got answer %+v, want %q", answer, tc.answer)
			}
		})
	}
}

func TestFollowDeletedRequest(t *testing.T) {
	r := request()
	r.Pending = true
	p := external.NewProvisioningRequests(newClient(t, interceptor.Funcs{}))
	if _, err := p.Launch(t.Context(), r); !errors.Is(err, cloud.ErrRejected) ||
		!strings.Contains(err.Error(), "was deleted") {
		t.Errorf("got %v", err)
	}
	unavailable := interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return apierrors.NewServiceUnavailable("unavailable")
		},
	}
	_, err := external.NewProvisioningRequests(newClient(t, unavailable)).Launch(t.Context(), r)
	if !errors.Is(err, cloud.ErrUnknownOutcome) {
		t.Errorf("API server unavailable: got error %v, want ErrUnknownOutcome", err)
	}
}

func TestWithdraw(t *testing.T) {
	pods := []*corev1.Pod{worker(0), worker(1, func(p *corev1.Pod) { p.Spec.NodeSelector = nil }), worker(2)}
	c := newClient(t, interceptor.Funcs{}, pods[0], pods[1], pods[2])
	p := external.NewProvisioningRequests(c)
	if _, err := p.Launch(t.Context(), request(pods...)); !isPending(err) {
		t.Fatal(err)
	}
	pods[2].Spec.NodeName = "node-1"
	later := request(pods[1])
	later.CapacityRequest = "other/later"
	if _, err := p.Launch(t.Context(), later); !isPending(err) {
		t.Fatal(err)
	}
	for range 2 { // the second call finds nothing to delete
		if err := p.Withdraw(t.Context(), request(pods...)); err != nil {
			t.Fatal(err)
		}
	}
	for k, want := range []int{0, 2, 2} { // The pods are waiting, part of the later request, and bound, in this order.
		if got := annotationsOf(t, c, pods[k]); len(got) != want {
			t.Errorf("pod %d has the annotations %v, want %d", k, got, want)
		}
	}
	left := &v1.ProvisioningRequestList{}
	err := c.List(t.Context(), left, client.InNamespace("ml"))
	if err != nil || len(left.Items) > 0 || len(templates(t, c)) > 0 {
		t.Errorf("got requests %v, templates %v and error %v, want none", left.Items, templates(t, c), err)
	}
}

func TestNodes(t *testing.T) {
	p := external.NewProvisioningRequests(newClient(t, interceptor.Funcs{}))
	if err := p.Terminate(t.Context(), request().Group, []string{"node-1"}); !errors.Is(err, cloud.ErrRejected) {
		t.Errorf("terminate a node: got error %v, want ErrRejected", err)
	}
	groups, err := p.Observe(t.Context(), []cloud.GroupConfig{request().Group})
	if err != nil || len(groups) != 1 || groups[0].Name != "g5" ||
		groups[0].Err != nil || len(groups[0].Instances) > 0 {
		t.Errorf("observe: got %+v and error %v, want one group without instances", groups, err)
	}
}

// The default class in the configuration must be one that Cluster Autoscaler knows.
func TestDefaultClass(t *testing.T) {
	if v1alpha1.BestEffortAtomicClass != v1.ProvisioningClassBestEffortAtomicScaleUp {
		t.Errorf("got default class %s, want %s",
			v1alpha1.BestEffortAtomicClass, v1.ProvisioningClassBestEffortAtomicScaleUp)
	}
}
