package execute_test

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	ktesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/cache"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// volumesAPI is an API server with a StorageClass whose provisioner answers as the test says.
type volumesAPI struct {
	*fake.Clientset

	mu       sync.Mutex
	versions int
	bound    []string // pods
}

func newVolumesAPI(objects ...runtime.Object) *volumesAPI {
	api := &volumesAPI{Clientset: fake.NewClientset(objects...)}
	api.PrependReactor("update", "persistentvolumeclaims", func(a ktesting.Action) (bool, runtime.Object, error) {
		api.mu.Lock()
		defer api.mu.Unlock()
		api.versions++
		a.(ktesting.UpdateAction).GetObject().(metav1.Object).SetResourceVersion(strconv.Itoa(100 + api.versions))
		return false, nil, nil
	})
	api.PrependReactor("create", "pods", func(a ktesting.Action) (bool, runtime.Object, error) {
		api.mu.Lock()
		defer api.mu.Unlock()
		o := a.(ktesting.CreateAction).GetObject()
		api.bound = append(api.bound, o.(*corev1.Binding).Name)
		return true, o, nil
	})
	return api
}

// TestBindVolumes binds a gang of three pods, each with a claim that waits for its first consumer. The provisioner does
// something else for the last claim when it has a selected node.
func TestBindVolumes(t *testing.T) {
	refused := func(t *testing.T, api *volumesAPI, claim *corev1.PersistentVolumeClaim) {
		t.Helper()
		reportFailure(t, api, claim)
		delete(claim.Annotations, volume.AnnSelectedNode)
		updateClaim(t, api, claim)
	}
	cases := map[string]struct {
		provision func(t *testing.T, api *volumesAPI, claim *corev1.PersistentVolumeClaim)
		minimum   string // of the group w; "": 2
		awaited   string // after a minute
		bound     int    // pods; 0: all or none
		want      string // error of the gang; "": all pods are bound
		after     time.Duration
	}{
		"created": {provision: createVolume, after: time.Second},
		"created after two minutes": {
			provision: func(t *testing.T, api *volumesAPI, claim *corev1.PersistentVolumeClaim) {
				t.Helper()
				time.AfterFunc(2*time.Minute, func() { createVolume(t, api, claim) })
			},
			awaited: "claim w-1 has no volume", after: 2 * time.Minute,
		},
		"the node has no space left": {
			provision: refused,
			want:      "claim w-1 has no volume: ProvisioningFailed: refused",
			after:     time.Second,
		},
		"the provisioner may not create volumes": {
			provision: reportFailure,
			awaited:   "claim w-1 has no volume: ProvisioningFailed: refused",
			want:      "claim w-1 has no volume: ProvisioningFailed: refused",
			after:     10 * time.Minute,
		},
		"a pod beyond the minimum gets none": {
			provision: reportFailure, minimum: "w=1", bound: 2, after: 75 * time.Second,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, _ := newExecutor(t, &fakeCloud{})
				e.Now = time.Now
				step := gang(e)
				if tc.minimum != "" {
					rc := &rayv1.RayCluster{
						ObjectMeta: metav1.ObjectMeta{
							Namespace: "default", Name: "train", UID: "u",
							Annotations: map[string]string{v1alpha1.MinReplicasAnnotation: tc.minimum},
						},
					}
					rc.Spec.WorkerGroupSpecs = []rayv1.WorkerGroupSpec{{GroupName: "w", Replicas: ptr.To[int32](2)}}
					e.Cache.RayClusters().OnAdd(rc, false)
				}
				node := &corev1.Node{
					ObjectMeta: metav1.ObjectMeta{Name: "n"}, Status: corev1.NodeStatus{
						Allocatable: corev1.ResourceList{corev1.ResourcePods: resource.MustParse("3")},
					},
				}
				e.Cache.Nodes().OnAdd(node, true)
				objects := []runtime.Object{
					node, &storagev1.StorageClass{
						ObjectMeta: metav1.ObjectMeta{Name: "new"}, Provisioner: "ebs.csi.aws.com",
						VolumeBindingMode: ptr.To(storagev1.VolumeBindingWaitForFirstConsumer),
					},
				}
				for _, a := range step.Assignments {
					objects = append(objects, &corev1.Pod{
						ObjectMeta: metav1.ObjectMeta{Namespace: a.Namespace, Name: a.Pod, UID: types.UID(a.UID)},
						Spec: corev1.PodSpec{Volumes: []corev1.Volume{
							{
								VolumeSource: corev1.VolumeSource{
									PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: a.Pod},
								},
							}}},
					},
						&corev1.PersistentVolumeClaim{
							ObjectMeta: metav1.ObjectMeta{
								Namespace: a.Namespace, Name: a.Pod,
								UID: types.UID("claim-" + a.UID), ResourceVersion: "1",
							},
							Spec: corev1.PersistentVolumeClaimSpec{StorageClassName: ptr.To("new")},
						})
				}
				api := newVolumesAPI(objects...)
				e.Kube = api
				factory := informers.NewSharedInformerFactory(api, 0)
				var err error
				if e.Volumes, err = fit.NewVolumeBinder(factory, api); err != nil {
					t.Fatal(err)
				}
				_, err = factory.Core().V1().PersistentVolumeClaims().Informer().AddEventHandler(
					cache.ResourceEventHandlerFuncs{UpdateFunc: func(old, o any) {
						before := old.(*corev1.PersistentVolumeClaim)
						claim := o.(*corev1.PersistentVolumeClaim).DeepCopy()
						switch {
						case before.Annotations[volume.AnnSelectedNode] != "" ||
							claim.Annotations[volume.AnnSelectedNode] != "n":
						case claim.Name != "w-1":
							createVolume(t, api, claim)
						default:
							tc.provision(t, api, claim)
						}
					}})
				if err != nil {
					t.Fatal(err)
				}
				stop := make(chan struct{})
				factory.Start(stop)
				defer func() { close(stop); factory.Shutdown() }()
				factory.WaitForCacheSync(stop)

				start := time.Now()
				e.Cache.Advance(start)
				if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{step}}); err != nil {
					t.Fatal(err)
				}
				if tc.awaited != "" {
					time.Sleep(time.Minute)
					e.Cache.Advance(time.Now())
					g := e.Cache.Snapshot().Gangs[0]
					got := strings.TrimSuffix(g.AwaitedVolumes+": "+g.VolumeProblem, ": ")
					if got != tc.awaited || !e.Cache.IsBound("head") {
						t.Errorf("after a minute: got %q, want %q; its capacity is held: %t",
							got, tc.awaited, e.Cache.IsBound("head"))
					}
					for _, action := range api.Actions() { // unlike api.bound, it may be read while the bind runs
						if action.GetSubresource() == "binding" {
							t.Errorf("a pod was bound before all claims: %v", action)
						}
					}
				}
				e.Wait()
				if took := time.Since(start).Round(time.Minute); took != tc.after.Round(time.Minute) {
					t.Errorf("it took %s, want %s", took, tc.after)
				}
				e.Cache.Advance(time.Now())
				g := e.Cache.Snapshot().Gangs[0]
				if g.StartFailure.Message != tc.want || g.AwaitedVolumes != "" {
					t.Errorf("got the error %q, want %q; it awaits %q",
						g.StartFailure.Message, tc.want, g.AwaitedVolumes)
				}
				if tc.bound > 0 {
					if len(api.bound) != tc.bound || e.Cache.IsBound("w-1") {
						t.Errorf("pods %v are bound, want %d; the cache assumes it of w-1: %t",
							api.bound, tc.bound, e.Cache.IsBound("w-1"))
					}
					return
				}
				slices.Sort(api.bound)
				want := tc.want == ""
				if slices.Equal(api.bound, []string{"head", "w-0", "w-1"}) != want ||
					e.Cache.IsBound("head") != want || !want && len(api.bound) > 0 {
					t.Errorf("pods %v are bound; the cache assumes it: %t", api.bound, e.Cache.IsBound("head"))
				}
			})
		})
	}
}

func updateClaim(t *testing.T, api *volumesAPI, claim *corev1.PersistentVolumeClaim) {
	t.Helper()
	_, err := api.CoreV1().PersistentVolumeClaims(claim.Namespace).Update(t.Context(), claim, metav1.UpdateOptions{})
	if err != nil {
		t.Error(err)
	}
}

// createVolume does what external-provisioner and the PersistentVolume controller do.
func createVolume(t *testing.T, api *volumesAPI, claim *corev1.PersistentVolumeClaim) {
	t.Helper()
	v := &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: "pvc-" + claim.Name, ResourceVersion: "1"},
		Spec: corev1.PersistentVolumeSpec{StorageClassName: "new",
			ClaimRef: &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID}},
	}
	if _, err := api.CoreV1().PersistentVolumes().Create(t.Context(), v, metav1.CreateOptions{}); err != nil {
		t.Error(err)
	}
	claim.Spec.VolumeName, claim.Annotations[volume.AnnBindCompleted] = v.Name, "yes"
	updateClaim(t, api, claim)
}

// reportFailure records the event of external-provisioner for an error after which it tries again.
func reportFailure(t *testing.T, api *volumesAPI, claim *corev1.PersistentVolumeClaim) {
	t.Helper()
	_, err := api.CoreV1().Events(claim.Namespace).Create(t.Context(), &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Name: "failed", Namespace: claim.Namespace},
		InvolvedObject: corev1.ObjectReference{Kind: "PersistentVolumeClaim", Name: claim.Name, UID: claim.UID},
		Type:           corev1.EventTypeWarning,
		Reason:         "ProvisioningFailed", Message: "refused", LastTimestamp: metav1.Now(),
	}, metav1.CreateOptions{})
	if err != nil {
		t.Error(err)
	}
}
