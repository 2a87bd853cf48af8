package team

import (
	"math/rand/v2"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// shape describes the workers of a RayJob, and how many of 100 jobs have such workers.
type shape struct {
	percent         int
	min, max        int32
	gpus, cpus, gib int64
}

var shapes = []shape{
	{30, 1, 1, 1, 3, 12},
	{15, 1, 1, 1, 6, 24},
	{15, 2, 2, 1, 3, 12},
	{15, 4, 4, 1, 3, 12},
	{10, 1, 1, 4, 24, 96},
	{5, 8, 8, 1, 6, 24},
	{5, 2, 2, 4, 24, 96},
	{5, 2, 6, 1, 3, 12},
}

var runtimes = []time.Duration{20 * time.Minute, 45 * time.Minute, 90 * time.Minute, 4 * time.Hour, 8 * time.Hour}

// drawJob returns a RayJob and its GPUs. Half of the jobs declare their runtime, and a third of them save checkpoints.
func drawJob(r *rand.Rand, name, queue string) (_ *rayv1.RayJob, gpus int) {
	var s shape
	for pick, k := r.IntN(100), 0; pick >= 0; k++ {
		s = shapes[k]
		pick -= s.percent
	}
	runtime := runtimes[r.IntN(len(runtimes))]
	j := &rayv1.RayJob{ObjectMeta: metav1.ObjectMeta{
		Namespace: metav1.NamespaceDefault, Name: name,
		Labels: map[string]string{v1alpha1.QueueLabel: queue}, Annotations: map[string]string{},
	}}
	if r.IntN(2) == 0 {
		j.Annotations[v1alpha1.ExpectedRuntimeAnnotation] = runtime.String()
	}
	if r.IntN(3) == 0 {
		j.Annotations[v1alpha1.CheckpointIntervalAnnotation] = "15m"
	}
	worker := template(s.cpus, s.gib, s.gpus)
	worker.Spec.Tolerations = []corev1.Toleration{{Key: string(v1alpha1.GPUResource), Operator: corev1.TolerationOpExists}}
	j.Spec = rayv1.RayJobSpec{Entrypoint: "python train.py", ShutdownAfterJobFinishes: true, RayClusterSpec: &rayv1.RayClusterSpec{
		HeadGroupSpec: rayv1.HeadGroupSpec{Template: template(1, 4, 0)},
		WorkerGroupSpecs: []rayv1.WorkerGroupSpec{
			{GroupName: "gpu", Template: worker, Replicas: new(s.max), MinReplicas: new(s.min), MaxReplicas: new(s.max)},
		},
	}}
	return j, int(s.max) * int(s.gpus)
}

func template(cpus, gib, gpus int64) (t corev1.PodTemplateSpec) {
	list := corev1.ResourceList{
		corev1.ResourceCPU:    *resource.NewQuantity(cpus, resource.DecimalSI),
		corev1.ResourceMemory: *resource.NewQuantity(gib<<30, resource.BinarySI),
	}
	if gpus > 0 {
		list[v1alpha1.GPUResource] = *resource.NewQuantity(gpus, resource.DecimalSI)
	}
	t.Spec = corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{
		{Name: "ray", Image: "example.com/ray:1", Resources: corev1.ResourceRequirements{Requests: list, Limits: list}},
	}}
	return t
}
