package decision

import (
	"fmt"
	"strconv"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// epoch is the time of the first decision.
var epoch = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// Objects returns the API objects of a topology.
func (t *Topology) Objects() (objects []metav1.Object) {
	for _, q := range t.Queues {
		objects = append(objects, q.object())
	}
	for k, name := range t.Nodes {
		n := newNode(name, k)
		if t.HasRacks {
			n.Labels[rackLabel] = rackOf(k)
		}
		objects = append(objects, n)
	}
	if t.HasRacks {
		objects = append(objects, rackTopology())
	}
	for k, j := range t.Jobs {
		objects = append(objects, j.objects(epoch.Add(time.Duration(k-len(t.Jobs))*time.Second))...)
	}
	return objects
}

func metaOf(namespace, name string, created time.Time) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(name),
		CreationTimestamp: metav1.NewTime(created), Labels: map[string]string{}}
}

func (q Queue) object() *queuev2.Queue {
	free := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited, OverQuotaWeight: 1}
	gpu := queuev2.QueueResource{Quota: q.Quota, Limit: queuev2.Unlimited, OverQuotaWeight: q.Weight}
	return &queuev2.Queue{ObjectMeta: metaOf("", q.Name, epoch.AddDate(0, -1, 0)), Spec: queuev2.QueueSpec{
		ParentQueue: q.Parent, Resources: &queuev2.QueueResources{GPU: gpu, CPU: free, Memory: free}}}
}

// newNode returns a node that lacks some pages of memory: instances of one type are not exactly equal.
func newNode(name string, pages int) *corev1.Node {
	resources := amounts(96, 768e9-4096*int64(pages), gpusPerNode)
	resources[corev1.ResourcePods] = *resource.NewQuantity(110, resource.DecimalSI)
	n := &corev1.Node{ObjectMeta: metaOf("", name, epoch.AddDate(0, -1, 0))}
	n.Labels[corev1.LabelHostname], n.Spec.ProviderID = name, providerID(name)
	n.Status = corev1.NodeStatus{Allocatable: resources, Capacity: resources,
		Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}}
	return n
}

// nodeGroup returns what the cloud lists if the nodes are Purchased.
func (t *Topology) nodeGroup() cloud.NodeGroup {
	group := cloud.NodeGroup{
		Name:         "gpu",
		Zone:         "us-east-1a",
		Max:          len(t.Nodes),
		Desired:      len(t.Nodes),
		PricePerHour: 30,
		Template:     cloud.NodeTemplate{MilliCPU: 96_000, Memory: 768e9, GPUs: gpusPerNode, Pods: 110},
	}
	for _, node := range t.Nodes {
		group.Instances = append(group.Instances, cloud.Instance{ID: "i-" + node, ProviderID: providerID(node),
			Zone: group.Zone, InService: true, Launched: epoch.AddDate(0, -1, 0)})
	}
	return group
}

func providerID(node string) string { return "aws:///us-east-1a/i-" + node }

// objects returns the owner of a job, and then its pods. Each queue has a namespace.
func (j Job) objects(created time.Time) []metav1.Object {
	owner, ref := j.owner(created)
	objects := []metav1.Object{owner}
	for k, node := range j.Pods {
		role := j.roleOf(k)
		t := role.template()
		p := &corev1.Pod{ObjectMeta: metaOf(j.Queue, fmt.Sprint(j.Name, "-", k), created), Spec: t.Spec}
		p.Annotations, p.OwnerReferences = t.Annotations, []metav1.OwnerReference{*ref}
		if j.Ray {
			p.Labels[ray.GroupLabel] = role.Name
		}
		if node != "" {
			bind(p, node, created)
		}
		objects = append(objects, p)
	}
	return objects
}

// roles returns the roles in the order of the pods.
func (j Job) roles() []Role {
	all, head := Role{Name: "workers", Pods: len(j.Pods), GPUs: j.GPUs, elastic: len(j.Pods) - j.Min}, Role{Name: ray.HeadGroup, Pods: 1}
	switch {
	case !j.Ray:
		return []Role{all}
	case j.Roles != nil:
		return append([]Role{head}, j.Roles...)
	}
	all.Pods--
	return []Role{head, all}
}

func (j Job) roleOf(pod int) (role Role) {
	for _, role = range j.roles() {
		if pod -= role.Pods; pod < 0 {
			break
		}
	}
	return role
}

func (j Job) owner(created time.Time) (metav1.Object, *metav1.OwnerReference) {
	meta := metaOf(j.Queue, j.Name, created)
	meta.Labels[v1alpha1.QueueLabel] = j.Queue
	meta.Annotations = map[string]string{}
	if j.Runtime > 0 {
		meta.Annotations[v1alpha1.ExpectedRuntimeAnnotation] = j.Runtime.String()
	}
	if j.Urgent {
		meta.Labels[v1alpha1.PriorityClassLabel] = v1alpha1.PriorityClassBuildPreemptible
	}
	if j.InOneRack {
		meta.Annotations[v1alpha1.TopologyAnnotation] = topologyName
		meta.Annotations[v1alpha1.TopologyRequiredAnnotation] = rackLabel
	}
	roles := j.roles()
	if !j.Ray {
		meta.Annotations[v1alpha1.BatchMinMemberAnnotation] = strconv.Itoa(j.Min)
		pods := int32(len(j.Pods)) //nolint:gosec // a few hundred
		job := &batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{Parallelism: &pods, Template: roles[0].template()}}
		return job, metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))
	}
	cluster := &rayv1.RayCluster{ObjectMeta: meta}
	cluster.Spec.HeadGroupSpec.Template = roles[0].template()
	for _, r := range roles[1:] {
		pods, least := int32(r.Pods), int32(r.Pods-r.elastic) //nolint:gosec // a few hundred
		cluster.Spec.WorkerGroupSpecs = append(cluster.Spec.WorkerGroupSpecs, rayv1.WorkerGroupSpec{
			GroupName: r.Name, Template: r.template(), Replicas: new(pods), MinReplicas: new(least), MaxReplicas: new(pods),
		})
	}
	return cluster, metav1.NewControllerRef(cluster, rayv1.GroupVersion.WithKind("RayCluster"))
}

func (r Role) template() (t corev1.PodTemplateSpec) {
	if r.GPUs > 0 && r.GPUs < 1 {
		t.Annotations = map[string]string{
			v1alpha1.GPUFractionAnnotation: fmt.Sprint(r.GPUs),
			v1alpha1.VisibleGPUsAnnotation: "",
		}
	}
	resources := amounts(1, 1e9+r.ExtraMemory, int64(r.GPUs))
	t.Spec = corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{
		{Name: "main", Resources: corev1.ResourceRequirements{Requests: resources, Limits: resources}}}}
	return t
}

func amounts(cpus, memory, gpus int64) corev1.ResourceList {
	list := corev1.ResourceList{
		corev1.ResourceCPU:    *resource.NewQuantity(cpus, resource.DecimalSI),
		corev1.ResourceMemory: *resource.NewQuantity(memory, resource.DecimalSI),
	}
	if gpus > 0 {
		list[v1alpha1.GPUResource] = *resource.NewQuantity(gpus, resource.DecimalSI)
	}
	return list
}

func bind(p *corev1.Pod, node string, at time.Time) {
	p.Spec.NodeName, p.Status.Phase = node, corev1.PodRunning
	p.Status.Conditions = []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(at)}}
}
