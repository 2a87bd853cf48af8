package generate

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Pods have these labels, so that selectors need not know the labels of each operator.
const (
	workloadLabel = "app"
	roleLabel     = "role"
)

const minMemberAnnotation = "kai.scheduler/batch-min-member"

// gang describes a workload in the same terms for all kinds. Features change it, and manifest translates it.
type gang struct {
	workload
	annotations map[string]string

	leader       *role   // It is nil for a Pod, a Deployment and a Job.
	workerGroups []*role // Only a RayCluster can have more than one.

	staged         bool // One role is created only when the other one is ready.
	leaderIsLast   bool // The leader of a JobSet waits for the workers, and not the other way around.
	nonPreemptible bool // A label says so, whatever the priority is.
	ends           bool // An event ends the workload.
	autoscaling    bool // Ray's autoscaler sets the replicas.

	rayJob       object // If a RayJob creates the RayCluster, this is the rest of the job's spec.
	isRayService bool   // A RayService creates the RayCluster.

	lastEvent time.Duration
}

// role is a set of equal pods.
type role struct {
	name              string
	replicas, minimum int
	hosts             int // the pods of one replica

	cpus, memoryGi, gpus int
	annotations          map[string]string
	spec                 corev1.PodSpec // It has no containers yet.
	container            corev1.Container
}

func newGang(w workload) *gang {
	g := &gang{workload: w, annotations: map[string]string{}, lastEvent: w.arrival}
	g.workerGroups = []*role{newRole("worker", w.workers, w.cpus, w.gpus)}
	g.worker().memoryGi = w.memoryGi
	switch w.kind {
	case rayCluster, mpiJob:
		g.leader = newRole("leader", 1, 1, 0)
	case pyTorchJob, jobSet, leaderWorkerSet:
		g.leader = newRole("leader", 1, w.cpus, w.gpus)
	}
	return g
}

func newRole(name string, replicas, cpus, gpus int) *role {
	return &role{
		name: name, replicas: replicas, minimum: replicas, hosts: 1,
		cpus: cpus, gpus: gpus, annotations: map[string]string{},
	}
}

// worker returns the first group of workers, which every kind has.
func (g *gang) worker() *role { return g.workerGroups[0] }

func (g *gang) roles() []*role {
	if g.leader == nil {
		return g.workerGroups
	}
	return append([]*role{g.leader}, g.workerGroups...)
}

// ref returns the name by which events refer to the workload.
func (g *gang) ref() string { return strings.ToLower(string(g.ownerKind())) + "/" + g.name }

// ownerKind returns the kind of the object that a user would create.
func (g *gang) ownerKind() kind {
	if g.rayJob != nil {
		return "RayJob"
	}
	if g.isRayService {
		return "RayService"
	}
	return g.kind
}

// nextEvent returns a time after all events of the gang so far.
func (g *gang) nextEvent(d dice) time.Duration {
	g.lastEvent += drawDelay(d)
	return g.lastEvent
}

// manifest returns the object that a user would create.
func (g *gang) manifest() object {
	labels := map[string]string{v1alpha1.QueueLabel: g.queue}
	if g.priority != "" {
		labels[v1alpha1.PriorityClassLabel] = g.priority
	}
	if g.nonPreemptible {
		labels[v1alpha1.PreemptibilityLabel] = "non-preemptible"
	}
	annotations := maps.Clone(g.annotations)
	var apiVersion string
	var spec any
	switch w := g.worker(); g.kind {
	case pod:
		template := g.template(w)
		maps.Copy(labels, template.Labels)
		maps.Copy(annotations, template.Annotations)
		apiVersion, spec = "v1", template.Spec
	case deployment:
		apiVersion, spec = "apps/v1", object{"replicas": w.replicas, "selector": podsOf(g, w), "template": g.template(w)}
	case job:
		annotations[minMemberAnnotation] = strconv.Itoa(w.minimum)
		apiVersion, spec = "batch/v1", g.jobSpec(w)
	case rayCluster:
		apiVersion, spec = "ray.io/v1", g.rayClusterSpec()
		if g.rayJob != nil {
			g.rayJob["rayClusterSpec"], spec = spec, g.rayJob
		}
		if g.isRayService {
			spec = object{"rayClusterConfig": spec}
		}
	case pyTorchJob:
		apiVersion, spec = "kubeflow.org/v1", g.pyTorchJobSpec()
	case mpiJob:
		apiVersion, spec = "kubeflow.org/v2beta1", g.mpiJobSpec()
	case jobSet:
		apiVersion, spec = "jobset.x-k8s.io/v1alpha2", g.jobSetSpec()
	case leaderWorkerSet:
		apiVersion, spec = "leaderworkerset.x-k8s.io/v1", g.leaderWorkerSetSpec()
	}
	metadata := object{"name": g.name, "labels": labels}
	if len(annotations) > 0 {
		metadata["annotations"] = annotations
	}
	return object{"apiVersion": apiVersion, "kind": g.ownerKind(), "metadata": metadata, "spec": spec}
}

func (g *gang) template(r *role) corev1.PodTemplateSpec {
	list := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(strconv.Itoa(r.cpus))}
	if r.memoryGi > 0 {
		list[corev1.ResourceMemory] = resource.MustParse(fmt.Sprintf("%dGi", r.memoryGi))
	}
	container := r.container
	container.Name, container.Resources.Requests = "main", list
	if r.gpus > 0 {
		list[v1alpha1.GPUResource] = resource.MustParse(strconv.Itoa(r.gpus))
		container.Resources.Limits = corev1.ResourceList{v1alpha1.GPUResource: list[v1alpha1.GPUResource]}
	}
	t := corev1.PodTemplateSpec{Spec: r.spec}
	t.Labels = map[string]string{workloadLabel: g.name, roleLabel: r.name, v1alpha1.QueueLabel: g.queue}
	t.Annotations = r.annotations
	t.Spec.SchedulerName, t.Spec.Containers = "capmgr", []corev1.Container{container}
	return t
}

func (g *gang) jobSpec(r *role) object {
	return object{"parallelism": r.replicas, "completions": r.replicas, "template": g.template(r)}
}

func (g *gang) rayClusterSpec() object {
	var groups []object
	for _, r := range g.workerGroups {
		group := object{
			"groupName": r.name, "template": g.template(r),
			"replicas": r.replicas, "minReplicas": r.minimum, "maxReplicas": r.replicas,
		}
		if g.autoscaling {
			group["replicas"] = r.minimum
		}
		if r.hosts > 1 {
			group["numOfHosts"] = r.hosts
		}
		groups = append(groups, group)
	}
	spec := object{"headGroupSpec": object{"template": g.template(g.leader)}, "workerGroupSpecs": groups}
	if g.autoscaling {
		spec["enableInTreeAutoscaling"] = true
	}
	return spec
}

func (g *gang) replicaSpec(r *role) object {
	return object{"replicas": r.replicas, "template": g.template(r)}
}

func (g *gang) pyTorchJobSpec() object {
	w := g.worker()
	spec := object{"pytorchReplicaSpecs": object{"Master": g.replicaSpec(g.leader), "Worker": g.replicaSpec(w)}}
	if w.minimum < w.replicas {
		spec["elasticPolicy"] = object{"minReplicas": 1 + w.minimum, "maxReplicas": 1 + w.replicas}
	}
	return spec
}

func (g *gang) mpiJobSpec() object {
	w := g.worker()
	spec := object{"mpiReplicaSpecs": object{"Launcher": g.replicaSpec(g.leader), "Worker": g.replicaSpec(w)}}
	if w.minimum < w.replicas {
		child(spec, "runPolicy", "schedulingPolicy")["minAvailable"] = 1 + w.minimum
	}
	if g.staged {
		spec["launcherCreationPolicy"] = "WaitForWorkersReady"
	}
	return spec
}

func (g *gang) jobSetSpec() object {
	var jobs []object
	roles := g.roles()
	if g.leaderIsLast {
		slices.Reverse(roles)
	}
	for _, r := range roles {
		template := object{"spec": g.jobSpec(r)}
		if r.minimum < r.replicas {
			child(template, "metadata", "annotations")[minMemberAnnotation] = strconv.Itoa(r.minimum)
		}
		replicated := object{"name": r.name, "replicas": 1, "template": template}
		if g.staged && r != roles[0] {
			replicated["dependsOn"] = []object{{"name": roles[0].name, "status": "Ready"}}
		}
		jobs = append(jobs, replicated)
	}
	return object{"replicatedJobs": jobs}
}

func (g *gang) leaderWorkerSetSpec() object {
	spec := object{"replicas": g.gangs, "leaderWorkerTemplate": object{
		"size": 1 + g.worker().replicas, "leaderTemplate": g.template(g.leader), "workerTemplate": g.template(g.worker()),
	}}
	if g.staged {
		spec["startupPolicy"] = "LeaderReady"
	}
	return spec
}
