package loop

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	kubefake "k8s.io/client-go/kubernetes/fake"
	ktesting "k8s.io/client-go/testing"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

// TestCrashWhileVolumesAreBound runs a gang of two pods. One pod gets a new volume, and the other gets an existing
// volume on node m. The manager crashes just before or just after each of its writes, and the next manager must finish
// the work.
func TestCrashWhileVolumesAreBound(t *testing.T) {
	const writes = 4 // The manager writes the claim, the volume, and then both pods.
	for at := range writes + 1 {
		for _, applied := range []bool{false, true} {
			t.Run(fmt.Sprintf("write %d, applied %t", at, applied), func(t *testing.T) {
				t.Parallel()
				w := newVolumeWorld(t)
				w.crashAt, w.crashApplied = at, applied
				w.runUntilBound(t)
				if w.writes != writes && at == 0 {
					t.Errorf("got %d writes, want %d", w.writes, writes)
				}
				if node := w.pod(t, "local").Spec.NodeName; node != "m" {
					t.Errorf("the pod whose volume is on node m runs on %s", node)
				}
			})
		}
	}
}

// TestSelectedNodeOfCrashedManager checks that the annotation that a crashed manager left on a claim does not keep the
// pod from running on another node.
func TestSelectedNodeOfCrashedManager(t *testing.T) {
	for name, node := range map[string]string{"the node is full": "full", "the node no longer exists": "gone"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newVolumeWorld(t)
			claim := w.claim(t, "new")
			claim.Annotations = map[string]string{volume.AnnSelectedNode: node}
			w.update(t, "persistentvolumeclaims", claim)
			w.runUntilBound(t)
		})
	}
}

// volumeWorld is an API server with the controllers that bind claims.
type volumeWorld struct {
	*kubefake.Clientset

	mu           sync.Mutex
	version      int
	writes       int // writes counts the writes of all managers.
	crashAt      int // crashAt is the number of the write at which the manager crashes, or 0 for never.
	crashApplied bool
	crash        context.CancelFunc
}

var errCrashed = errors.New("the manager has crashed")

func newVolumeWorld(t *testing.T) *volumeWorld {
	t.Helper()
	class := func(name, provisioner string) *storagev1.StorageClass {
		return &storagev1.StorageClass{
			ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: provisioner,
			VolumeBindingMode: ptr.To(storagev1.VolumeBindingWaitForFirstConsumer),
		}
	}
	node := func(name string) *corev1.Node {
		n := testNode()
		n.Name, n.UID, n.Labels[corev1.LabelHostname] = name, types.UID(name), name
		return n
	}
	full := node("full")
	full.Spec.Unschedulable = true
	job := &batchv1.Job{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: "train", UID: "train", Labels: map[string]string{v1alpha1.QueueLabel: "q"},
			Annotations: map[string]string{v1alpha1.BatchMinMemberAnnotation: "2"},
		}, Spec: batchv1.JobSpec{Parallelism: ptr.To[int32](2), Completions: ptr.To[int32](2)},
	}
	objects := []runtime.Object{
		node("n"), node("m"), full, job, class("new", "ebs.csi.aws.com"),
		class("local", volume.NotSupportedProvisioner), newVolume("disk", "local", "m"),
	}
	for _, name := range []string{"new", "local"} {
		objects = append(objects,
			&corev1.PersistentVolumeClaim{
				ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, UID: types.UID("claim-" + name),
					ResourceVersion: "1"}, Spec: corev1.PersistentVolumeClaimSpec{
					StorageClassName: &name, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
					Resources: corev1.VolumeResourceRequirements{
						Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")},
					}},
			},
			&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, UID: types.UID(name),
				OwnerReferences: []metav1.OwnerReference{
					{APIVersion: "batch/v1", Kind: "Job", Name: job.Name, UID: job.UID, Controller: ptr.To(true)},
				}},
				Spec: corev1.PodSpec{
					SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "main"}}, Volumes: []corev1.Volume{{
						VolumeSource: corev1.VolumeSource{
							PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name},
						}}},
				}})
	}
	w := &volumeWorld{Clientset: kubefake.NewClientset(objects...)}
	w.PrependReactor("update", "*", w.write)
	w.PrependReactor("create", "pods", w.write)
	return w
}

// newVolume returns a volume that only the given node can use. If node is empty, any node can use it.
func newVolume(name, class, node string) *corev1.PersistentVolume {
	v := &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: name, ResourceVersion: "1"}, Spec: corev1.PersistentVolumeSpec{
			StorageClassName: class, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeAvailable},
	}
	if node != "" {
		v.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{
			Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
				MatchExpressions: []corev1.NodeSelectorRequirement{
					{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{node}},
				}}}},
		}
	}
	return v
}

// write handles a write request from a manager, and simulates a crash at the write crashAt.
func (w *volumeWorld) write(action ktesting.Action) (bool, runtime.Object, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.crash == nil {
		return true, nil, errCrashed
	}
	w.writes++
	crashes := w.writes == w.crashAt
	if crashes {
		w.crash()
		w.crash = nil
	}
	if crashes && !w.crashApplied {
		return true, nil, errCrashed
	}
	o := action.(interface{ GetObject() runtime.Object }).GetObject()
	gvr := action.GetResource()
	if binding, ok := o.(*corev1.Binding); ok {
		stored, err := w.Tracker().Get(gvr, binding.Namespace, binding.Name)
		if err != nil {
			return true, nil, err
		}
		pod := stored.(*corev1.Pod).DeepCopy()
		pod.Spec.NodeName = binding.Target.Name
		o = pod
	}
	w.version++
	o.(metav1.Object).SetResourceVersion(strconv.Itoa(100 + w.version))
	err := w.Tracker().Update(gvr, o, o.(metav1.Object).GetNamespace())
	if crashes {
		return true, nil, errCrashed
	}
	return true, o, err
}

// update changes an object as a controller does.
func (w *volumeWorld) update(t *testing.T, resources string, o runtime.Object) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.version++
	o.(metav1.Object).SetResourceVersion(strconv.Itoa(100 + w.version))
	err := w.Tracker().Update(corev1.SchemeGroupVersion.WithResource(resources), o, o.(metav1.Object).GetNamespace())
	if err != nil {
		t.Error(err)
	}
}

func (w *volumeWorld) pod(t *testing.T, name string) *corev1.Pod {
	t.Helper()
	pod, err := w.CoreV1().Pods("default").Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return pod
}

func (w *volumeWorld) claim(t *testing.T, name string) *corev1.PersistentVolumeClaim {
	t.Helper()
	claim, err := w.CoreV1().PersistentVolumeClaims("default").Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return claim.DeepCopy()
}

// runUntilBound runs the controllers and one manager after another until both pods are bound.
func (w *volumeWorld) runUntilBound(t *testing.T) {
	t.Helper()
	var stop context.CancelFunc
	manager := make(chan struct{})
	close(manager)
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		select {
		case <-manager:
			var ctx context.Context
			ctx, stop = context.WithCancel(t.Context())
			w.mu.Lock()
			w.crash = stop
			w.mu.Unlock()
			manager = make(chan struct{})
			go w.runManager(ctx, t, manager)
		default:
		}
		w.provision(t)
		w.bindClaims(t)
		bound := w.pod(t, "new").Spec.NodeName != "" && w.pod(t, "local").Spec.NodeName != ""
		if bound || time.Now().After(deadline) {
			stop()
			<-manager
			if !bound {
				t.Fatalf("the pods are not bound; their claims are %+v and %+v", w.claim(t, "new"), w.claim(t, "local"))
			}
			return
		}
	}
}

// provision does what external-provisioner would do for the claim with the storage class "new".
func (w *volumeWorld) provision(t *testing.T) {
	t.Helper()
	claim := w.claim(t, "new")
	node := claim.Annotations[volume.AnnSelectedNode]
	if node == "" || claim.Spec.VolumeName != "" {
		return
	}
	if _, err := w.CoreV1().Nodes().Get(t.Context(), node, metav1.GetOptions{}); err != nil {
		delete(claim.Annotations, volume.AnnSelectedNode) // This makes the scheduler choose another node.
		w.update(t, "persistentvolumeclaims", claim)
		return
	}
	v := newVolume("pvc-new", "new", "")
	v.Spec.ClaimRef = &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID}
	if err := w.Tracker().Add(v); err != nil {
		t.Error(err)
	}
}

// bindClaims does what the PersistentVolume controller does.
func (w *volumeWorld) bindClaims(t *testing.T) {
	t.Helper()
	volumes, err := w.CoreV1().PersistentVolumes().List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range volumes.Items {
		if v.Spec.ClaimRef == nil {
			continue
		}
		if claim := w.claim(t, v.Spec.ClaimRef.Name); claim.Spec.VolumeName == "" {
			claim.Spec.VolumeName, claim.Status.Phase = v.Name, corev1.ClaimBound
			metav1.SetMetaDataAnnotation(&claim.ObjectMeta, volume.AnnBindCompleted, "yes")
			w.update(t, "persistentvolumeclaims", claim)
		}
	}
}

// runManager runs scheduling cycles until ctx is done, and closes done when no background work is left.
func (w *volumeWorld) runManager(ctx context.Context, t *testing.T, done chan<- struct{}) {
	t.Helper()
	defer close(done)
	c := newCycleTest(t, interceptor.Funcs{})
	factory := informers.NewSharedInformerFactory(w, 0)
	checker, err := fit.New(factory) //nolint:contextcheck // the plugins do not stop with the manager
	if err != nil {
		t.Error(err)
		return
	}
	volumes, err := fit.NewVolumeBinder(factory, w) //nolint:contextcheck // see above
	if err != nil {
		t.Error(err)
		return
	}
	c.Fit, c.decider.fit, c.Now = checker, checker, time.Now
	c.changeExecutor(func(config *execute.Config) { config.Kube, config.Volumes, config.Now = w, volumes, time.Now })
	_, podsErr := factory.Core().V1().Pods().Informer().AddEventHandler(c.Cache.Pods())
	_, nodesErr := factory.Core().V1().Nodes().Informer().AddEventHandler(c.Cache.Nodes())
	_, jobsErr := factory.Batch().V1().Jobs().Informer().AddEventHandler(c.Cache.Jobs())
	if err := errors.Join(podsErr, nodesErr, jobsErr); err != nil {
		t.Error(err)
		return
	}
	stop := make(chan struct{})
	defer func() { close(stop); factory.Shutdown() }()
	factory.Start(stop)
	factory.WaitForCacheSync(stop)
	defer c.Executor.Wait()
	for clock.Sleep(ctx, 50*time.Millisecond) {
		c.runCycle(ctx)
	}
}
