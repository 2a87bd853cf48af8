package fit

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/cache"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// waitingClass is a StorageClass whose volumes are bound when a pod uses them.
func waitingClass(name, provisioner string) *storagev1.StorageClass {
	return &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: provisioner,
		VolumeBindingMode: ptr.To(storagev1.VolumeBindingWaitForFirstConsumer)}
}

func newClaim(name, class string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: name, UID: types.UID(name), ResourceVersion: "1"},
		Spec: corev1.PersistentVolumeClaimSpec{
			StorageClassName: &class, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources: corev1.VolumeResourceRequirements{Requests: resourceList("storage", "1Gi")},
		},
	}
}

// newLocalVolume is a volume that only one node can use.
func newLocalVolume(name, class, node string) *corev1.PersistentVolume {
	return &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: name, ResourceVersion: "1"},
		Spec: corev1.PersistentVolumeSpec{
			StorageClassName: class, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Capacity: corev1.ResourceList{corev1.ResourceStorage: apiresource.MustParse("1Gi")},
			NodeAffinity: &corev1.VolumeNodeAffinity{
				Required: &corev1.NodeSelector{
					NodeSelectorTerms: []corev1.NodeSelectorTerm{term(hostname, corev1.NodeSelectorOpIn, node)},
				},
			},
		},
		Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeAvailable},
	}
}

// TestVolumesOfOneDecision: two pods do not get the same existing volume, and pods may share a claim.
func TestVolumesOfOneDecision(t *testing.T) {
	objects := []runtime.Object{waitingClass("local", volume.NotSupportedProvisioner)}
	for _, name := range []string{"first", "second", "third"} {
		objects = append(objects, newClaim(name, "local"))
	}
	for name, node := range map[string]string{"on-a": "a", "on-b": "b"} {
		objects = append(objects, newLocalVolume(name, "local", node))
	}
	c := newChecker(t, objects...)
	a, b := newNode("a"), newNode("b")
	c.Begin(snapshotOf(a, b))
	const taken = "no volume is available for a claim"
	first := newPod("first", withClaim("first"))
	second := newPod("second", withClaim("second"))
	third := newPod("third", withClaim("third"))
	if got := checkAll(t, c, second, []*snapshot.Node{a, b}, nil); !slices.Equal(got, []string{"", ""}) {
		t.Errorf("before the first pod: got %q", got)
	}
	changes := []snapshot.PlannedChange{{Pod: first, Node: a}}
	if got := checkAll(t, c, second, []*snapshot.Node{a, b}, changes); !slices.Equal(got, []string{taken, ""}) {
		t.Errorf("after the first pod: got %q", got)
	}
	got := checkAll(t, c, newPod("sharing", withClaim("first")), []*snapshot.Node{a, b}, changes)
	if !slices.Equal(got, []string{"", taken}) {
		t.Errorf("pod with the claim of the first one: got %q", got)
	}
	changes = append(changes, snapshot.PlannedChange{Pod: second, Node: b})
	if got := checkAll(t, c, third, []*snapshot.Node{a, b}, changes); !slices.Equal(got, []string{taken, taken}) {
		t.Errorf("after the second pod: got %q", got)
	}
	if got := checkAll(t, c, third, []*snapshot.Node{a, b}, changes[:1]); !slices.Equal(got, []string{taken, ""}) {
		t.Errorf("without the second pod: got %q", got)
	}
	c.Begin(snapshotOf(a, b))
	if got := checkAll(t, c, third, []*snapshot.Node{a, b}, nil); !slices.Equal(got, []string{"", ""}) {
		t.Errorf("in the next decision: got %q", got)
	}
}

// TestMissingDriver: the CSI drivers of a node need some time to register. A node that has none after that can run no
// pod with a volume of the driver, if the driver says so.
func TestMissingDriver(t *testing.T) {
	const driver = "ebs.csi.aws.com"
	v, claim := newLocalVolume("disk", "new", "a"), newClaim("data", "new")
	v.Spec.NodeAffinity = nil
	v.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "ns", Name: claim.Name, UID: claim.UID}
	v.Spec.CSI = &corev1.CSIPersistentVolumeSource{Driver: driver, VolumeHandle: "vol-1"}
	claim.Spec.VolumeName, claim.Annotations = v.Name, map[string]string{volume.AnnBindCompleted: "yes"}
	c := newChecker(t, waitingClass("new", driver), v, claim,
		&storagev1.CSIDriver{
			ObjectMeta: metav1.ObjectMeta{Name: driver},
			Spec:       storagev1.CSIDriverSpec{PreventPodSchedulingIfMissing: ptr.To(true)},
		},
		&storagev1.CSINode{
			ObjectMeta: metav1.ObjectMeta{Name: "old"},
			Spec:       storagev1.CSINodeSpec{Drivers: []storagev1.CSINodeDriver{{Name: driver, NodeID: "i-1"}}},
		})
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	aged := func(age time.Duration) nodeOption {
		return func(n *corev1.Node) { n.CreationTimestamp = metav1.NewTime(now.Add(-age)) }
	}
	old := newNode("old", aged(time.Hour))
	young := newNode("young", aged(time.Minute))
	without := newNode("without", aged(time.Hour))
	c.Begin(&snapshot.Snapshot{Now: now, Nodes: []*snapshot.Node{old, young, without}})
	got := checkAll(t, c, newPod("p", withClaim("data")),
		[]*snapshot.Node{old, young, newNode("purchased"), without}, nil)
	if want := []string{"", "", "", driver + " CSI driver is not installed on the node"}; !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

// volumeCluster has pods with claims, and VolumeBinder for them.
type volumeCluster struct {
	*VolumeBinder

	client *fake.Clientset
	writes atomic.Int64
}

// newVolumeCluster starts the informers of a fake API server that has the objects. It counts versions as the real one
// does.
func newVolumeCluster(t *testing.T, objects ...runtime.Object) *volumeCluster {
	t.Helper()
	c := &volumeCluster{client: fake.NewClientset(objects...)}
	c.client.PrependReactor("update", "*", func(a clienttesting.Action) (bool, runtime.Object, error) {
		o := a.(clienttesting.UpdateAction).GetObject().(metav1.Object)
		o.SetResourceVersion(strconv.FormatInt(100+c.writes.Add(1), 10))
		return false, nil, nil
	})
	factory := informers.NewSharedInformerFactory(c.client, 0)
	var err error
	if c.VolumeBinder, err = NewVolumeBinder(factory, c.client); err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	t.Cleanup(func() { close(stop); factory.Shutdown() })
	factory.Start(stop)
	factory.WaitForCacheSync(stop)
	return c
}

// onUpdate calls react with each version of a claim or volume that the binder writes.
func onUpdate[T metav1.Object](t *testing.T, informer cache.SharedIndexInformer, react func(T)) {
	t.Helper()
	_, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{UpdateFunc: func(_, o any) { react(o.(T)) }})
	if err != nil {
		t.Fatal(err)
	}
}

// bind does what the PersistentVolume controller does when a volume names a claim.
func (c *volumeCluster) bind(t *testing.T, v *corev1.PersistentVolume) {
	t.Helper()
	claims := c.client.CoreV1().PersistentVolumeClaims("ns")
	claim, err := claims.Get(t.Context(), v.Spec.ClaimRef.Name, metav1.GetOptions{})
	if err != nil || claim.Spec.VolumeName != "" {
		return
	}
	claim = claim.DeepCopy()
	claim.Spec.VolumeName, claim.Status.Phase = v.Name, corev1.ClaimBound
	metav1.SetMetaDataAnnotation(&claim.ObjectMeta, volume.AnnBindCompleted, "yes")
	if _, err := claims.Update(t.Context(), claim, metav1.UpdateOptions{}); err != nil {
		t.Error(err)
	}
}

func on(pod *snapshot.Pod, node string) PodOnNode {
	return PodOnNode{
		Pod: types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}, UID: types.UID(pod.UID), Node: node,
	}
}

func TestVolumeBinder(t *testing.T) {
	const provisioner = "ebs.csi.aws.com"
	cases := map[string]struct {
		claims  []string // of the pods on a, a and b
		volumes []string // nodes of the existing ones
		create  string   // node on which new volumes can be used; "": the provisioner fails
		reserve string   // error of Reserve
		want    string   // error of Bind
	}{
		"existing volumes": {claims: []string{"x", "y", "z"}, volumes: []string{"a", "a", "b"}},
		"too few existing volumes on the node": {
			claims: []string{"x", "y", "z"}, volumes: []string{"a", "b", "b"},
			reserve: "choose volumes for pod ns/p-1 on node a: no volume is available for a claim",
		},
		"new volumes": {claims: []string{"new-x", "new-y"}, create: "a"},
		"provisioning fails": {
			claims: []string{"new-x", "new-y"}, want: `binding volumes: provisioning failed for PVC "new-`,
		},
		"a new volume for pods on two nodes": {claims: []string{"new-x", "new-x", "new-x"}, create: "anywhere"},
		"a new volume that one node cannot use": {
			claims: []string{"new-x", "new-x", "new-x"}, create: "a",
			want: "pod ns/p-2 on node b: a volume cannot be used there",
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			objects := []runtime.Object{
				waitingClass("local", volume.NotSupportedProvisioner),
				waitingClass("new", provisioner), newNode("a").Object, newNode("b").Object,
			}
			var pods []PodOnNode
			for k, claim := range tc.claims {
				p := newPod("p-"+strconv.Itoa(k), withClaim(claim))
				pods, objects = append(pods, on(p, []string{"a", "a", "b"}[k])), append(objects, p.Object)
				class, _, isNew := strings.Cut(claim, "-")
				if !isNew {
					class = "local"
				}
				if !slices.Contains(tc.claims[:k], claim) {
					objects = append(objects, newClaim(claim, class))
				}
			}
			for k, node := range tc.volumes {
				objects = append(objects, newLocalVolume("v-"+strconv.Itoa(k), "local", node))
			}
			c := newVolumeCluster(t, objects...)
			onUpdate(t, c.informers.Core().V1().PersistentVolumes().Informer(),
				func(v *corev1.PersistentVolume) { c.bind(t, v) })
			onUpdate(t, c.informers.Core().V1().PersistentVolumeClaims().Informer(), func(
				claim *corev1.PersistentVolumeClaim,
			) {
				if claim.Annotations[volume.AnnSelectedNode] == "" || claim.Spec.VolumeName != "" {
					return
				}
				if tc.create == "" { // as external-provisioner does when a node has no storage left
					claim = claim.DeepCopy()
					delete(claim.Annotations, volume.AnnSelectedNode)
					_, _ = c.client.CoreV1().PersistentVolumeClaims("ns").
						Update(t.Context(), claim, metav1.UpdateOptions{})
					return
				}
				v := newLocalVolume("for-"+claim.Name, "new", tc.create)
				if tc.create == "anywhere" {
					v.Spec.NodeAffinity = nil
				}
				v.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "ns", Name: claim.Name, UID: claim.UID}
				_, _ = c.client.CoreV1().PersistentVolumes().Create(t.Context(), v, metav1.CreateOptions{})
				c.bind(t, v)
			})

			volumes, err := c.Reserve(t.Context(), pods)
			if got := errorText(err); got != tc.reserve {
				t.Fatalf("Reserve: got error %q, want %q", got, tc.reserve)
			}
			if err != nil {
				if _, err := c.Reserve(t.Context(), pods[:1]); err != nil {
					t.Errorf("the volume of the first pod is still reserved: %v", err)
				}
				return
			}
			if got, want := len(volumes.UnboundClaims()), len(slices.Compact(slices.Clone(tc.claims))); got != want {
				t.Errorf("got %d unbound claims, want %d", got, want)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
			defer cancel()
			if got := errorText(volumes.Bind(ctx)); !strings.HasPrefix(got, tc.want) || tc.want == "" && got != "" {
				t.Errorf("Bind: got error %q, want %q", got, tc.want)
			}
			if left := volumes.UnboundClaims(); len(left) > 0 && tc.want == "" {
				t.Errorf("%d claims have no volume", len(left))
			}
		})
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
