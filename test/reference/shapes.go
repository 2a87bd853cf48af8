package reference

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// ErrUnknownWorkload says that a cluster has a workload whose shape the reference cannot read.
var ErrUnknownWorkload = errors.New("the reference does not know this kind of workload")

const minMemberAnnotation = "kai.scheduler/batch-min-member"

// priorities has the priority classes that capmgr installs. Work with a priority of 100 or more is not preemptible.
var priorities = map[string]int{"": 50, "train": 50, "build-preemptible": 75, "build": 100, "inference": 125}

// roleFinder returns the role of a pod that a workload owns, directly or indirectly.
type roleFinder func(*corev1.Pod) *role

// readGangs reads the gangs from the objects that users have created, and not from their pods.
func (c *cluster) readGangs(manifests []*unstructured.Unstructured) error {
	c.roleFinders = map[types.UID]roleFinder{}
	for _, o := range c.objects {
		if o.GetLabels()[v1alpha1.QueueLabel] == "" || metav1.GetControllerOf(o) != nil || o.GetDeletionTimestamp() != nil {
			continue
		}
		var err error
		switch o := o.(type) {
		case *corev1.Pod:
			c.readPod(o)
		case *appsv1.Deployment, *appsv1.StatefulSet:
			c.readSinglePods(o)
		case *batchv1.Job:
			c.readJob(o)
		case *rayv1.RayCluster:
			if !waitsForUser(o, ptr.Deref(o.Spec.Suspend, false)) {
				c.readRayCluster(o, o)
			}
		case *rayv1.RayJob:
			c.readRayJob(o)
		case *rayv1.RayService:
			c.readRayService(o)
		case *unstructured.Unstructured:
			err = c.readManifest(o, manifests)
		default:
			err = ErrUnknownWorkload
		}
		if err != nil {
			return fmt.Errorf("%s %s: %w", store.Kind(o), o.GetName(), err)
		}
	}
	return nil
}

// roleOf returns the role of a pod, or nil if none of its owners is a known workload.
func (c *cluster) roleOf(p *corev1.Pod) *role {
	for o := store.Object(p); o != nil; o = c.controllerOf(o) {
		if find := c.roleFinders[o.GetUID()]; find != nil {
			return find(p)
		}
	}
	return nil
}

func (c *cluster) controllerOf(o store.Object) store.Object {
	owner := metav1.GetControllerOf(o)
	if k := slices.IndexFunc(c.objects, func(o store.Object) bool { return owner != nil && o.GetUID() == owner.UID }); k >= 0 {
		return c.objects[k]
	}
	return nil
}

func (c *cluster) isOwnedBy(o, owner store.Object) bool {
	return o != nil && (o.GetUID() == owner.GetUID() || c.isOwnedBy(c.controllerOf(o), owner))
}

func (c *cluster) addGang(owner store.Object) *gang {
	labels, kind := owner.GetLabels(), store.Kind(owner)
	g := &gang{
		kind: kind, namespace: owner.GetNamespace(), name: owner.GetName(),
		workload: strings.ToLower(kind) + "/" + owner.GetNamespace() + "/" + owner.GetName(),
		queue:    labels[v1alpha1.QueueLabel], labels: labels, created: owner.GetCreationTimestamp().Time,
	}
	isServer := slices.Contains([]string{"Deployment", "StatefulSet", "LeaderWorkerSet"}, kind)
	g.keepsWork = isServer || owner.GetAnnotations()["capmgr.io/checkpoint-time"] != ""
	g.runtime, _ = time.ParseDuration(owner.GetAnnotations()[v1alpha1.ExpectedRuntimeAnnotation]) // It is 0 without the annotation.
	c.gangs = append(c.gangs, g)
	c.addGangDomains(g, owner.GetAnnotations())
	c.roleFinders[owner.GetUID()] = func(*corev1.Pod) *role { return g.roles[0] }
	return g
}

func (c *cluster) addRole(g *gang, owner metav1.Object, name string, template corev1.PodTemplateSpec, minimum, desired int) *role {
	r := &role{gang: g, name: name, template: template, minimum: min(minimum, desired), desired: desired, unit: 1}
	g.roles = append(g.roles, r)
	c.addRoleDomains(r, owner.GetAnnotations())
	return r
}

// byLabel returns a roleFinder that reads the name of the role from a label that the operator sets on the pod.
func (g *gang) byLabel(label string) roleFinder {
	return func(p *corev1.Pod) *role {
		for _, r := range g.roles {
			if strings.EqualFold(r.name, p.Labels[label]) {
				return r
			}
		}
		return nil
	}
}

func (c *cluster) readPod(p *corev1.Pod) {
	if !hasEnded(p) {
		c.addRole(c.addGang(p), p, "pod", corev1.PodTemplateSpec{ObjectMeta: p.ObjectMeta, Spec: p.Spec}, 1, 1)
	}
}

// readSinglePods adds a gang for each pod of a workload whose pods start independently of each other.
func (c *cluster) readSinglePods(owner store.Object) {
	roles := map[types.UID]*role{}
	for _, p := range c.world.Pods() {
		if c.isOwnedBy(p, owner) && !hasEnded(p) && p.DeletionTimestamp == nil {
			g := c.addGang(owner)
			g.kind, g.name = "Pod", p.Name
			if _, isJob := owner.(*batchv1.Job); !isJob { // Replicas are replaced when they end, so their owner has no runtime.
				g.runtime = 0
			}
			roles[p.UID] = c.addRole(g, owner, "pod", corev1.PodTemplateSpec{ObjectMeta: p.ObjectMeta, Spec: p.Spec}, 1, 1)
		}
	}
	c.roleFinders[owner.GetUID()] = func(p *corev1.Pod) *role { return roles[p.UID] }
}

func (c *cluster) readJob(j *batchv1.Job) {
	minimum := number(j.Annotations[minMemberAnnotation], 0)
	if minimum == 0 {
		c.readSinglePods(j)
		return
	}
	r := c.addRole(c.addGang(j), j, "pod", j.Spec.Template, minimum, int(ptr.Deref(j.Spec.Parallelism, 1)))
	r.completions = int(ptr.Deref(j.Spec.Completions, 0))
}

// waitsForUser reports whether a workload is suspended, and capmgr will not resume it.
func waitsForUser(o metav1.Object, isSuspended bool) bool {
	return isSuspended && o.GetAnnotations()[v1alpha1.SuspensionAnnotation] != "preempted"
}

// readRayJob reads the job's RayCluster. While the job has none, it reads the one that KubeRay will create.
func (c *cluster) readRayJob(j *rayv1.RayJob) {
	if rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus) || waitsForUser(j, j.Spec.Suspend) {
		return
	}
	rc := store.Get[*rayv1.RayCluster](c.world.Objects, j.Namespace, j.Status.RayClusterName)
	g := c.readRayCluster(j, cmp.Or(rc, &rayv1.RayCluster{ObjectMeta: j.ObjectMeta, Spec: *j.Spec.RayClusterSpec}))
	g.cannotSuspend = j.Spec.DeletionStrategy != nil && len(j.Spec.DeletionStrategy.DeletionRules) > 0
}

// isLeftOver reports whether a pod belongs to a preemptible RayJob that has ended.
func (c *cluster) isLeftOver(p *pod) bool {
	return slices.ContainsFunc(store.List[*rayv1.RayJob](c.world.Objects), func(j *rayv1.RayJob) bool {
		g := &gang{labels: j.Labels}
		c.setPriority(g)
		return g.preemptible && rayv1.IsJobDeploymentTerminal(j.Status.JobDeploymentStatus) && c.isOwnedBy(p.object, j)
	})
}

// isOfSuspendedJob reports whether a pod is about to be deleted, because KubeRay has shut down the cluster of a suspended RayJob.
func (c *cluster) isOfSuspendedJob(p *corev1.Pod) bool {
	return slices.ContainsFunc(store.List[*rayv1.RayJob](c.world.Objects), func(j *rayv1.RayJob) bool {
		return j.Spec.Suspend && strings.HasPrefix(p.Labels["ray.io/cluster"], j.Name+"-")
	})
}

// readRayCluster adds the gang of a RayCluster. The owner is its RayJob, or else the RayCluster itself.
func (c *cluster) readRayCluster(owner store.Object, rc *rayv1.RayCluster) *gang {
	g := c.addGang(owner)
	c.roleFinders[owner.GetUID()] = g.byLabel("ray.io/group")
	head := rc.Spec.HeadGroupSpec.Template.DeepCopy()
	if ptr.Deref(rc.Spec.EnableInTreeAutoscaling, false) { // KubeRay adds this container.
		requests := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("500m"), corev1.ResourceMemory: resource.MustParse("512Mi")}
		autoscaler := corev1.Container{Name: "autoscaler", Resources: corev1.ResourceRequirements{Requests: requests}}
		head.Spec.Containers = append(head.Spec.Containers, autoscaler)
	}
	c.addRole(g, rc, "headgroup", *head, 1, 1)

	// While capmgr sets the replicas, an annotation preserves the number that the user or Ray's autoscaler wants.
	preserved, overridden := byGroup(rc.Annotations["capmgr.io/desired-replicas"]), byGroup(rc.Annotations["capmgr.io/min-replicas"])
	for _, w := range rc.Spec.WorkerGroupSpecs {
		hosts, minimum := max(1, int(w.NumOfHosts)), int(ptr.Deref(w.MinReplicas, 0))
		desired := max(minimum, number(preserved[w.GroupName], int(ptr.Deref(w.Replicas, 0))))
		if minimum == 0 && !ptr.Deref(rc.Spec.EnableInTreeAutoscaling, false) {
			minimum = desired
		}
		minimum = number(overridden[w.GroupName], minimum)
		r := c.addRole(g, rc, w.GroupName, withInitContainer(w.Template), minimum*hosts, desired*hosts)
		r.unit, r.maximum = hosts, int(ptr.Deref(w.MaxReplicas, 0))*hosts
	}
	return g
}

// withInitContainer adds the container with which KubeRay lets a worker wait for its head.
func withInitContainer(t corev1.PodTemplateSpec) corev1.PodTemplateSpec {
	requests := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("200m"), corev1.ResourceMemory: resource.MustParse("256Mi")}
	wait := corev1.Container{Name: "wait-gcs-ready", Resources: corev1.ResourceRequirements{Requests: requests}}
	t.Spec.InitContainers = append(slices.Clone(t.Spec.InitContainers), wait)
	return t
}

// byGroup reads an annotation of the form "a=1,b=2".
func byGroup(annotation string) map[string]string {
	values := map[string]string{}
	for entry := range strings.SplitSeq(annotation, ",") {
		group, value, _ := strings.Cut(entry, "=")
		values[group] = value
	}
	return values
}

// operatorSpec has the relevant fields of all workload kinds that have no Go type.
type operatorSpec struct {
	PyTorchReplicaSpecs    map[string]replicaSpec `json:"pytorchReplicaSpecs"`
	MPIReplicaSpecs        map[string]replicaSpec `json:"mpiReplicaSpecs"`
	LauncherCreationPolicy string                 `json:"launcherCreationPolicy"`
	ElasticPolicy          struct {
		MinReplicas *int `json:"minReplicas"`
	} `json:"elasticPolicy"`
	RunPolicy struct {
		SchedulingPolicy struct {
			MinAvailable *int `json:"minAvailable"`
		} `json:"schedulingPolicy"`
	} `json:"runPolicy"`

	ReplicatedJobs []struct {
		Name      string                  `json:"name"`
		Replicas  *int                    `json:"replicas"`
		Template  batchv1.JobTemplateSpec `json:"template"`
		DependsOn []struct {
			Name string `json:"name"`
		} `json:"dependsOn"`
	} `json:"replicatedJobs"`

	Replicas             *int `json:"replicas"`
	StartupPolicy        any  `json:"startupPolicy"`
	LeaderWorkerTemplate struct {
		Size           int                     `json:"size"`
		LeaderTemplate *corev1.PodTemplateSpec `json:"leaderTemplate"`
		WorkerTemplate corev1.PodTemplateSpec  `json:"workerTemplate"`
	} `json:"leaderWorkerTemplate"`
}

type replicaSpec struct {
	Replicas *int                   `json:"replicas"`
	Template corev1.PodTemplateSpec `json:"template"`
}

// readManifest reads a workload from its manifest, because the world stores it without its templates.
func (c *cluster) readManifest(u *unstructured.Unstructured, manifests []*unstructured.Unstructured) error {
	read, known := map[string]func(*unstructured.Unstructured, operatorSpec){
		"PyTorchJob": c.readKubeflowJob, "MPIJob": c.readKubeflowJob,
		"JobSet": c.readJobSet, "LeaderWorkerSet": c.readLeaderWorkerSet,
	}[u.GetKind()]
	k := slices.IndexFunc(manifests, func(m *unstructured.Unstructured) bool {
		return m.GetKind() == u.GetKind() && m.GetName() == u.GetName()
	})
	switch {
	case u.GetKind() == "CapacityBuffer":
		return nil
	case !known || k < 0:
		return ErrUnknownWorkload
	}
	var spec operatorSpec
	fields, _ := manifests[k].Object["spec"].(map[string]any)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(fields, &spec); err != nil {
		return err
	}
	complete := manifests[k].DeepCopy()
	complete.SetNamespace(u.GetNamespace())
	complete.SetUID(u.GetUID())
	read(complete, spec)
	return nil
}

func (c *cluster) readKubeflowJob(u *unstructured.Unstructured, spec operatorSpec) {
	g := c.addGang(u)
	c.roleFinders[u.GetUID()] = g.byLabel("training.kubeflow.org/replica-type")
	specs := spec.PyTorchReplicaSpecs
	if specs == nil {
		specs = spec.MPIReplicaSpecs
	}
	others := 0
	for _, name := range slices.Sorted(maps.Keys(specs)) { // In alphabetical order, Worker comes last.
		desired := ptr.Deref(specs[name].Replicas, 1)
		minimum := desired
		if total := cmp.Or(spec.RunPolicy.SchedulingPolicy.MinAvailable, spec.ElasticPolicy.MinReplicas); total != nil && name == "Worker" {
			minimum = *total - others
		}
		others += desired
		r := c.addRole(g, u, strings.ToLower(name), specs[name].Template, minimum, desired)
		r.awaitedBy = only(g.roles, func(other *role) bool { return other.startsLater })
		r.startsLater = name == "Launcher" && spec.LauncherCreationPolicy == "WaitForWorkersReady"
		c.addSegments(r, u.GetAnnotations(), "training.kubeflow.org/replica-index")
	}
}

func (c *cluster) readJobSet(u *unstructured.Unstructured, spec operatorSpec) {
	g := c.addGang(u)
	for _, replicated := range spec.ReplicatedJobs {
		job := replicated.Template
		desired := int(ptr.Deref(job.Spec.Parallelism, 1))
		for index := range ptr.Deref(replicated.Replicas, 1) {
			name := fmt.Sprintf("%s-%d", replicated.Name, index)
			r := c.addRole(g, u, name, job.Spec.Template, number(job.Annotations[minMemberAnnotation], desired), desired)
			r.startsLater = len(replicated.DependsOn) > 0
			r.completions = int(ptr.Deref(job.Spec.Completions, 0))
			for _, dependency := range replicated.DependsOn {
				for _, earlier := range g.rolesCalled(dependency.Name) {
					earlier.awaitedBy = append(earlier.awaitedBy, r)
				}
			}
			g.addExclusiveDomain(u.GetAnnotations(), "alpha.jobset.sigs.k8s.io/exclusive-topology", r)
		}
	}
	c.roleFinders[u.GetUID()] = func(p *corev1.Pod) *role {
		name := p.Labels["jobset.sigs.k8s.io/replicatedjob-name"] + "-" + p.Labels["jobset.sigs.k8s.io/job-index"]
		return g.roles[slices.IndexFunc(g.roles, func(r *role) bool { return r.name == name })]
	}
}

// readLeaderWorkerSet adds a gang for each replica. The gang is named after its leader pod, which also carries its status.
func (c *cluster) readLeaderWorkerSet(u *unstructured.Unstructured, spec operatorSpec) {
	t := spec.LeaderWorkerTemplate
	var gangs []*gang
	for index := range ptr.Deref(spec.Replicas, 1) {
		g := c.addGang(u)
		g.kind, g.name = "Pod", fmt.Sprintf("%s-%d-0", u.GetName(), index)
		leader := c.addRole(g, u, "leader", ptr.Deref(t.LeaderTemplate, t.WorkerTemplate), 1, 1)
		workers := c.addRole(g, u, "worker", t.WorkerTemplate, t.Size-1, t.Size-1)
		workers.startsLater = spec.StartupPolicy == "LeaderReady"
		g.addExclusiveDomain(u.GetAnnotations(), "leaderworkerset.sigs.k8s.io/exclusive-topology", leader, workers)
		gangs = append(gangs, g)
	}
	c.roleFinders[u.GetUID()] = func(p *corev1.Pod) *role {
		for _, g := range gangs {
			switch g.name {
			case p.Name:
				return g.roles[0]
			case metav1.GetControllerOf(p).Name:
				return g.roles[1]
			}
		}
		return nil
	}
}

func number(text string, otherwise int) int {
	n, _ := strconv.Atoi(cmp.Or(text, strconv.Itoa(otherwise)))
	return n
}
