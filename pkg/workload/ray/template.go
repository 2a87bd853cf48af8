package ray

import (
	"maps"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// These are further labels that KubeRay puts on the pods of a RayCluster.
const (
	ClusterLabel  = "ray.io/cluster"
	NodeTypeLabel = "ray.io/node-type"
)

// These are the containers that KubeRay adds, with their default requests.
var (
	waitForHead = container("wait-gcs-ready", "200m", "256Mi")
	autoscaler  = container("autoscaler", "500m", "512Mi")
	submitter   = container("ray-job-submitter", "500m", "200Mi")
	collector   = container("ray-history-collector", "50m", "64Mi") // It collects data for the history server.
)

func container(name, cpu, memory string) corev1.Container {
	return corev1.Container{Name: name, Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
		corev1.ResourceCPU:    resource.MustParse(cpu),
		corev1.ResourceMemory: resource.MustParse(memory),
	}}}
}

// HeadTemplate returns the pod that KubeRay creates for the head, as far as it matters for scheduling.
func HeadTemplate(rc *rayv1.RayCluster) *corev1.Pod {
	p := podOf(rc, rc.Spec.HeadGroupSpec.Template, HeadGroup, "head", rc.Spec.HeadGroupSpec.Labels)
	if autoscaled(&rc.Spec) {
		beside := autoscaler
		if o := rc.Spec.AutoscalerOptions; o != nil && o.Resources != nil {
			beside.Resources = *o.Resources
		}
		p.Spec.Containers = append(p.Spec.Containers, beside)
	}
	addCollector(rc, p)
	snapshot.SetDefaultRequests(&p.Spec)
	return WithGPUModel(p, GPUModelOf(headAsGroup(&rc.Spec)))
}

// WorkerTemplate returns a pod that KubeRay creates for the i-th worker group, as far as it matters for scheduling.
func WorkerTemplate(rc *rayv1.RayCluster, i int) *corev1.Pod {
	g := &rc.Spec.WorkerGroupSpecs[i]
	p := podOf(rc, g.Template, g.GroupName, "worker", g.Labels)
	p.Spec.InitContainers = append(p.Spec.InitContainers, waitForHead)
	addCollector(rc, p)
	snapshot.SetDefaultRequests(&p.Spec)
	return WithGPUModel(p, GPUModelOf(g))
}

// addCollector adds the container that collects what the history server shows.
func addCollector(rc *rayv1.RayCluster, p *corev1.Pod) {
	o := rc.Spec.HistoryServerOptions
	if o == nil || o.CollectorOptions == nil {
		return
	}
	beside := collector
	if o.CollectorOptions.Resources != nil {
		beside.Resources = *o.CollectorOptions.Resources
	}
	p.Spec.Containers = append(p.Spec.Containers, beside)
}

// ClusterOf returns the RayCluster that KubeRay creates for a RayJob, as far as it matters for scheduling.
func ClusterOf(j *rayv1.RayJob) *rayv1.RayCluster {
	rc := &rayv1.RayCluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: j.Namespace, Labels: j.Labels, Annotations: j.Annotations},
		Spec:       *j.Spec.RayClusterSpec,
	}
	if j.Spec.SubmissionMode == rayv1.SidecarMode {
		head := &rc.Spec.HeadGroupSpec.Template.Spec
		head.Containers = append(slices.Clip(head.Containers), submitter)
	}
	return rc
}

// SubmitterTemplate returns the pod that submits a RayJob, or nil if its submission mode needs none.
func SubmitterTemplate(job *rayv1.RayJob) *corev1.Pod {
	if job.Spec.SubmissionMode != rayv1.K8sJobMode && job.Spec.SubmissionMode != "" {
		return nil
	}
	p := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{submitter}}}
	if t := job.Spec.SubmitterPodTemplate; t != nil {
		p.ObjectMeta, p.Spec = *t.ObjectMeta.DeepCopy(), *t.Spec.DeepCopy()
	}
	snapshot.SetDefaultRequests(&p.Spec)
	p.Namespace = job.Namespace
	return p
}

func podOf(rc *rayv1.RayCluster, t corev1.PodTemplateSpec, group, kind string, labels map[string]string) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: *t.ObjectMeta.DeepCopy(), Spec: *t.Spec.DeepCopy()}
	p.Namespace, p.Name = rc.Namespace, ""
	all := map[string]string{}
	maps.Copy(all, p.Labels)
	maps.Copy(all, labels)
	all[ClusterLabel], all[GroupLabel], all[NodeTypeLabel] = rc.Name, group, kind
	p.Labels = all
	return p
}
