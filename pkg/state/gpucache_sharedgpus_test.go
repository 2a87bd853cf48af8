package state_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestSharedGPURequests(t *testing.T) {
	c := newTestCluster(t)
	rc := c.cluster("rc", nil, "", func(rc *rayv1.RayCluster) {
		rc.Spec.WorkerGroupSpecs[0].Template.Annotations = map[string]string{
			"gpu-fraction": "0.5", "gpu-fraction-num-devices": "2",
		}
	})
	group := c.only().Groups[1]
	if group.Request.MilliGPU != 1000 || group.Template.Sharing.Count != 2 {
		t.Errorf("the group requests %s of %d GPUs", group.Request, group.Template.Sharing.Count)
	}
	rc = rc.DeepCopy()
	rc.ResourceVersion = "2"
	rc.Spec.WorkerGroupSpecs[0].Template.Annotations["gpu-fraction"] = "2"
	c.RayClusters().OnUpdate(nil, rc)
	if got := c.only().Invalid; !strings.HasPrefix(got, "annotation gpu-fraction: ") {
		t.Errorf("got %q, want that the annotation is wrong", got)
	}
}

// sharer returns a pod that uses a part of a GPU, as the webhook leaves it.
func sharer(name, annotation, value string) *corev1.Pod {
	p := pendingPod(name)
	p.Spec.Containers = []corev1.Container{{Name: "main"}}
	p.Annotations = map[string]string{annotation: value, v1alpha1.VisibleGPUsAnnotation: ""}
	return p
}

func withSmallAndLargeGPU(t *testing.T) *testCluster {
	t.Helper()
	c := newTestCluster(t)
	for name, mebibytes := range map[string]string{"small": "16384", "large": "81920"} {
		n := node(name)
		n.Labels = map[string]string{"nvidia.com/gpu.memory": mebibytes}
		n.Status.Allocatable[v1alpha1.GPUResource] = resource.MustParse("1")
		c.Nodes().OnAdd(n, false)
	}
	return c
}

// TestGPUMemoryRequests checks that the same amount of memory becomes a different fraction on each GPU model.
func TestGPUMemoryRequests(t *testing.T) {
	c := withSmallAndLargeGPU(t)
	p := sharer("p", v1alpha1.GPUMemoryAnnotation, "8192")
	c.Pods().OnAdd(p, false)
	c.Advance(noon)
	got := c.only().Members[0]
	if got.Request.MilliGPU != 500 || got.RequestOn(c.Snapshot().Node("large")).MilliGPU != 100 {
		t.Errorf("pending, the pod requests %s", got.Request)
	}
	p = p.DeepCopy()
	p.ResourceVersion, p.Spec.NodeName = "2", "large"
	c.Pods().OnUpdate(nil, p)
	if got := c.only().Members[0].Request.MilliGPU; got != 100 {
		t.Errorf("on the large GPU, the pod uses %d thousandths", got)
	}
}

// A Job that runs on large GPUs must not count as large as it would be on the smallest GPU. It could otherwise exceed the limit of
// its queue when it has to replace a pod.
func TestRunningJobCountsOnItsOwnGPUs(t *testing.T) {
	c := withSmallAndLargeGPU(t)
	j, p := sharingJob(v1alpha1.GPUMemoryAnnotation, "8192")
	p.Spec.NodeName = "large"
	c.Jobs().OnAdd(j, false)
	c.Pods().OnAdd(p, false)
	if got := c.only().Groups[0].Request; got.MilliGPU != 100 {
		t.Errorf("each pod requests %s, want a tenth of a GPU", got)
	}
}

// sharingJob returns a gang Job whose two pods use a part of a GPU, and its first pod.
func sharingJob(annotation, value string) (*batchv1.Job, *corev1.Pod) {
	j := &batchv1.Job{ObjectMeta: meta("train", nil, ""), Spec: batchv1.JobSpec{Parallelism: new(int32(2))}}
	j.Annotations = map[string]string{v1alpha1.BatchMinMemberAnnotation: "2"}
	p := sharer("train-0", annotation, value)
	p.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(j, batchv1.SchemeGroupVersion.WithKind("Job"))}
	j.Spec.Template = corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Annotations: p.Annotations}, Spec: p.Spec}
	return j, p
}

// TestGPUHolders follows a shared GPU from the first bind until its holder is gone.
func TestGPUHolders(t *testing.T) {
	c := newTestCluster(t, func(config *v1alpha1.Config) { config.LeaderElection.Namespace = "capmgr-system" })
	n := node("n")
	n.Status.Allocatable[v1alpha1.GPUResource] = resource.MustParse("1")
	c.Nodes().OnAdd(n, false)
	p := sharer("p", v1alpha1.GPUFractionAnnotation, "0.4")
	c.Pods().OnAdd(p, false)
	type state struct {
		Free, Terminating int64
		Unheld            []string
		Unused            int // holders to delete
	}
	expect := func(when string, want state) {
		t.Helper()
		c.Advance(noon)
		n := c.Snapshot().Nodes[0]
		got := state{Free: n.Free().MilliGPU, Unheld: n.UnheldGPUs, Unused: len(c.UnusedGPUHolders())}
		for _, p := range n.Pods {
			if p.Terminating {
				got.Terminating += p.Request.MilliGPU
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
	}
	expect("at first", state{Free: 1000})
	c.AssumeBound(p.UID, "n", "g")
	expect("while its GPU is being taken", state{Free: 600})
	holder := sharing.HolderConfig{Namespace: "capmgr-system"}.Holder("g", "n")
	holder.UID = "holder"
	c.Pods().OnAdd(holder, false)
	p = p.DeepCopy()
	p.ResourceVersion, p.Spec.NodeName, p.Annotations[v1alpha1.GPUGroupsAnnotation] = "2", "n", "g"
	c.Pods().OnUpdate(nil, p)
	expect("while it runs", state{Free: 600})
	c.Pods().OnDelete(holder)
	expect("if the holder is deleted", state{Free: 600, Unheld: []string{"g"}})
	c.Pods().OnAdd(holder, false)
	c.Pods().OnDelete(p)
	expect("when it has ended", state{Terminating: 1000, Unused: 1})
	holder = holder.DeepCopy()
	holder.ResourceVersion, holder.DeletionTimestamp = "2", &metav1.Time{Time: noon}
	c.Pods().OnUpdate(nil, holder)
	expect("while the holder ends", state{Terminating: 1000})
	c.Pods().OnDelete(holder)
	expect("at last", state{Free: 1000})
}

// A pod that the webhook has not prepared would run without a GPU, or with all GPUs of its node.
func TestPodWithoutWebhook(t *testing.T) {
	c := newTestCluster(t)
	p := sharer("p", v1alpha1.GPUFractionAnnotation, "0.5")
	delete(p.Annotations, v1alpha1.VisibleGPUsAnnotation)
	c.Pods().OnAdd(p, false)
	if got := c.only().Members[0]; got.DeviceError == "" {
		t.Errorf("the pod can be bound: %+v", snapshot.Pod{Name: got.Name, Request: got.Request})
	}
}
