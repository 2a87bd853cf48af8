package scenarios

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// namespace is the default namespace.
const namespace = "ml"

// clusterSpec is the short form of the objects in a file. Documents with an apiVersion are complete objects.
type clusterSpec struct {
	Cloud       map[string]nodeGroupSpec `json:"cloud,omitempty"` // node groups by name; only in cluster.yaml
	Nodes       []nodeSpec               `json:"nodes,omitempty"`
	Queues      []queueSpec              `json:"queues,omitempty"`
	RayClusters []rayClusterSpec         `json:"rayClusters,omitempty"`
	RayJobs     []rayClusterSpec         `json:"rayJobs,omitempty"` // of their RayCluster; they delete it when they end
	Pods        []podSpec                `json:"pods,omitempty"`
	Budgets     []budgetSpec             `json:"budgets,omitempty"`

	// A RayService or Deployment that exists gets a new version. The first RayCluster of a RayService is NAME-new.
	RayServices  []rayClusterSpec `json:"rayServices,omitempty"`
	Deployments  []workloadSpec   `json:"deployments,omitempty"`
	StatefulSets []workloadSpec   `json:"statefulSets,omitempty"`
}

// requests are the resource requests of a pod, or the allocatable resources of a node.
type requests struct {
	CPU    resource.Quantity `json:"cpu,omitzero"`
	Memory resource.Quantity `json:"memory,omitzero"`
	GPUs   int64             `json:"gpus,omitempty"`
}

func (a requests) list() corev1.ResourceList {
	out := corev1.ResourceList{}
	if !a.CPU.IsZero() {
		out[corev1.ResourceCPU] = a.CPU
	}
	if !a.Memory.IsZero() {
		out[corev1.ResourceMemory] = a.Memory
	}
	if a.GPUs > 0 {
		out[v1alpha1.GPUResource] = *resource.NewQuantity(a.GPUs, resource.DecimalSI)
	}
	return out
}

// nodeGroupSpec is a node group of the cloud provider. Its resources and price are those of the instance type.
type nodeGroupSpec struct {
	Type    string            `json:"type"`
	Zone    string            `json:"zone,omitempty"`
	Spot    bool              `json:"spot,omitempty"`
	Min     int               `json:"min,omitempty"`
	Max     int               `json:"max,omitempty"` // 100 by default
	Labels  map[string]string `json:"labels,omitempty"`
	Taints  []string          `json:"taints,omitempty"`
	DRA     bool              `json:"dra,omitempty"`     // a DRA driver announces the GPUs instead of a device plugin
	Daemons *requests         `json:"daemons,omitempty"` // requests of a DaemonSet

	Resources corev1.ResourceList `json:"resources,omitempty"` // that follow from its launch template
	Zones     []string            `json:"zones,omitempty"`     // With these, zone is only where the reservation is.
	Reserved  *reservationSpec    `json:"reserved,omitempty"`

	PlacementGroup string `json:"placementGroup,omitempty"`
}

func (f nodeGroupSpec) group(name string) (*simulate.Group, error) {
	shape, ok := fakeaws.ShapeOf(f.Type)
	if !ok {
		return nil, fmt.Errorf("node group %s: the instance type %q is unknown", name, f.Type)
	}
	g := &simulate.Group{
		Name: name, InstanceType: f.Type, Quota: f.Type[:1], Zone: orDefault(f.Zone, "us-east-1a"),
		CapacityType: "on-demand", Min: f.Min, Max: f.Max,
		PricePerHour: shape.OnDemandPrice, DRA: f.DRA,
		Shape: cloud.NodeTemplate{
			MilliCPU: int64(shape.AllocatableMilliCPU()), Memory: int64(shape.AllocatableMemoryMiB()) << 20,
			GPUs: int64(shape.GPUs), Pods: int64(shape.MaxPods), Labels: f.Labels,
			GPUModel: shape.GPUModel, GPUMemory: int64(shape.GPUMemoryMiB) << 20,
		},
	}
	g.Zones, g.PlacementGroup = f.Zones, f.PlacementGroup
	f.Reserved.addTo(g)
	if len(f.Zones) > 0 {
		g.Zone = ""
	}
	if g.Max == 0 {
		g.Max = 100
	}
	if f.Spot {
		g.CapacityType, g.PricePerHour = "spot", shape.Price(fakeaws.Spot)
	}
	for _, text := range f.Taints {
		t, err := taint(text)
		if err != nil {
			return nil, fmt.Errorf("node group %s: %w", name, err)
		}
		g.Shape.Taints = append(g.Shape.Taints, cloud.Taint{Key: t.Key, Value: t.Value, Effect: string(t.Effect)})
	}
	g.Shape.Resources = map[string]string{}
	for name, amount := range f.Resources {
		g.Shape.Resources[string(name)] = amount.String()
	}
	if f.Daemons != nil {
		g.Daemons = f.Daemons.list()
	}
	return g, nil
}

// taint reads "key=value:Effect" or "key:Effect".
func taint(text string) (corev1.Taint, error) {
	pair, effect, ok := strings.Cut(text, ":")
	if !ok {
		return corev1.Taint{}, fmt.Errorf("taint %q is not of the form key=value:Effect", text)
	}
	key, value, _ := strings.Cut(pair, "=")
	return corev1.Taint{Key: key, Value: value, Effect: corev1.TaintEffect(effect)}, nil
}

// nodeSpec is a node outside of the configured node groups. The events launch, boot and ready add nodes of node groups.
type nodeSpec struct {
	requests `json:",inline"`
	Name     string            `json:"name"`
	Type     string            `json:"type,omitempty"`
	Labels   map[string]string `json:"labels,omitempty"`
	Taints   []string          `json:"taints,omitempty"`
	NotReady bool              `json:"notReady,omitempty"`
}

func (f nodeSpec) node() (*corev1.Node, error) {
	allocatable := snapshot.Resources{MilliCPU: f.CPU.MilliValue(), Memory: f.Memory.Value(), MilliGPU: f.GPUs * 1000}
	maxPods := 110
	if f.Type != "" {
		shape, ok := fakeaws.ShapeOf(f.Type)
		if !ok {
			return nil, fmt.Errorf("node %s: the instance type %q is unknown", f.Name, f.Type)
		}
		allocatable = snapshot.Resources{
			MilliCPU: int64(shape.AllocatableMilliCPU()),
			Memory:   int64(shape.AllocatableMemoryMiB()) << 20, MilliGPU: int64(shape.GPUs) * 1000,
		}
		maxPods = shape.MaxPods
	}
	var taints []corev1.Taint
	for _, text := range f.Taints {
		t, err := taint(text)
		if err != nil {
			return nil, fmt.Errorf("node %s: %w", f.Name, err)
		}
		taints = append(taints, t)
	}
	n := fit.Template(f.Name, fit.NodeTemplate{
		InstanceType: f.Type, Zone: f.Labels[corev1.LabelTopologyZone], Labels: f.Labels, Taints: taints,
		Allocatable: allocatable, MaxPods: maxPods,
	})
	n.UID = ""
	if f.NotReady {
		n.Status.Conditions[0].Status = corev1.ConditionFalse
	}
	return n, nil
}

// queueSpec is a queue. Unlike in a Queue, a missing limit or quota means unlimited.
type queueSpec struct {
	Name     string   `json:"name"`
	Parent   string   `json:"parent,omitempty"`
	GPUs     *float64 `json:"gpus,omitempty"`     // limit
	CPUs     *float64 `json:"cpus,omitempty"`     // limit in cores
	MemoryGB *float64 `json:"memoryGB,omitempty"` // limit in 10^9 bytes
	Quota    *float64 `json:"quota,omitempty"`    // of GPUs
	CPUQuota *float64 `json:"cpuQuota,omitempty"` // in cores
	Weight   *float64 `json:"weight,omitempty"`   // over-quota weight of all resources; 1 by default
	Priority *int     `json:"priority,omitempty"`
	Scaling  string   `json:"scaling,omitempty"` // the annotation

	MemoryQuotaGB *float64 `json:"memoryQuotaGB,omitempty"` // in 10^9 bytes

	MaxMonthlyCost string `json:"maxMonthlyCost,omitempty"` // the annotation
	IdlePolicy     string `json:"idlePolicy,omitempty"`     // the annotation
	GPUModels      string `json:"gpuModels,omitempty"`      // the annotation

	ReclaimMinRuntime *metav1.Duration `json:"reclaimMinRuntime,omitempty"`
	PreemptMinRuntime *metav1.Duration `json:"preemptMinRuntime,omitempty"`
}

func (f queueSpec) queue() *queuev2.Queue {
	limit := func(value *float64, unit float64) queuev2.QueueResource {
		r := queuev2.QueueResource{
			Quota: queuev2.Unlimited, OverQuotaWeight: ptr.Deref(f.Weight, 1), Limit: queuev2.Unlimited,
		}
		if value != nil {
			r.Limit = *value * unit
		}
		return r
	}
	q := &queuev2.Queue{}
	q.Name = f.Name
	for key, value := range map[string]string{
		v1alpha1.ScalingAnnotation: f.Scaling, v1alpha1.MaxMonthlyCostAnnotation: f.MaxMonthlyCost, v1alpha1.IdlePolicyAnnotation: f.IdlePolicy,
		v1alpha1.GPUModelsAnnotation: f.GPUModels,
	} {
		if value != "" {
			metav1.SetMetaDataAnnotation(&q.ObjectMeta, key, value)
		}
	}
	q.Spec.ParentQueue = f.Parent
	q.Spec.Resources = &queuev2.QueueResources{
		GPU: limit(f.GPUs, 1), CPU: limit(f.CPUs, 1000), Memory: limit(f.MemoryGB, 1000),
	}
	q.Spec.Resources.GPU.Quota = ptr.Deref(f.Quota, queuev2.Unlimited)
	if f.MemoryQuotaGB != nil {
		q.Spec.Resources.Memory.Quota = *f.MemoryQuotaGB * 1000
	}
	if f.CPUQuota != nil {
		q.Spec.Resources.CPU.Quota = *f.CPUQuota * 1000
	}
	q.Spec.Priority, q.Spec.ReclaimMinRuntime = f.Priority, f.ReclaimMinRuntime
	q.Spec.PreemptMinRuntime = f.PreemptMinRuntime
	return q
}

// rayClusterSpec is a RayCluster.
type rayClusterSpec struct {
	Name        string            `json:"name"`
	Namespace   string            `json:"namespace,omitempty"`
	Queue       string            `json:"queue,omitempty"`
	Priority    string            `json:"priority,omitempty"` // name of the priority class
	User        string            `json:"user,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
	Autoscaling bool              `json:"autoscaling,omitempty"`
	Suspend     bool              `json:"suspend,omitempty"`
	Head        *podRequests      `json:"head,omitempty"` // 1 CPU and 2Gi by default
	Workers     []workerGroupSpec `json:"workers,omitempty"`

	BackoffLimit *int32 `json:"backoffLimit,omitempty"` // of a RayJob
}

type podRequests struct {
	requests     `json:",inline"`
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`

	// a node by its hostname, so that the pod is checked per node
	Avoids string `json:"avoids,omitempty"`
}

type workerGroupSpec struct {
	podRequests `json:",inline"`
	Name        string `json:"name"`
	Replicas    int32  `json:"replicas"`
	Min         *int32 `json:"min,omitempty"`
	Max         *int32 `json:"max,omitempty"`
	Hosts       int32  `json:"hosts,omitempty"`

	Annotations map[string]string `json:"annotations,omitempty"` // of the pods
}

func (f rayClusterSpec) cluster() *rayv1.RayCluster {
	rc := &rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{
		Namespace: orDefault(f.Namespace, namespace), Name: f.Name, Annotations: f.Annotations}}
	rc.Labels = queueLabels(f.Queue, f.Priority)
	if f.User != "" {
		rc.Labels[v1alpha1.UserLabel] = f.User
	}
	if f.Autoscaling {
		rc.Spec.EnableInTreeAutoscaling = &f.Autoscaling
	}
	if f.Suspend {
		rc.Spec.Suspend = &f.Suspend
	}
	if f.Head == nil {
		f.Head = &podRequests{requests: requests{CPU: resource.MustParse("1"), Memory: resource.MustParse("2Gi")}}
	}
	rc.Spec.HeadGroupSpec.Template.Spec = f.Head.spec("ray-head")
	for _, w := range f.Workers {
		g := rayv1.WorkerGroupSpec{
			GroupName: w.Name, Replicas: &w.Replicas, MinReplicas: w.Min,
			MaxReplicas: w.Max, NumOfHosts: max(1, w.Hosts),
		}
		g.Template.Spec, g.Template.Annotations = w.spec("ray-worker"), w.Annotations
		rc.Spec.WorkerGroupSpecs = append(rc.Spec.WorkerGroupSpecs, g)
	}
	return rc
}

// spec returns the spec of a pod. Pods with GPUs tolerate the taint of GPU nodes, as with the admission plugin
// ExtendedResourceToleration.
func (a podRequests) spec(container string) corev1.PodSpec {
	list := a.list()
	s := corev1.PodSpec{NodeSelector: a.NodeSelector, Containers: []corev1.Container{{
		Name: container, Resources: corev1.ResourceRequirements{Requests: list, Limits: list}}}}
	if a.Avoids != "" {
		term := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
			{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpNotIn, Values: []string{a.Avoids}}}}
		s.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
				NodeSelectorTerms: []corev1.NodeSelectorTerm{term}}}}
	}
	if a.GPUs > 0 {
		s.Tolerations = []corev1.Toleration{{Key: v1alpha1.GPUResource, Operator: corev1.TolerationOpExists}}
	}
	return s
}

// job returns the RayJob that creates the RayCluster.
func (f rayClusterSpec) job() *rayv1.RayJob {
	rc := f.cluster()
	return &rayv1.RayJob{
		ObjectMeta: rc.ObjectMeta, Spec: rayv1.RayJobSpec{
			RayClusterSpec: &rc.Spec, ShutdownAfterJobFinishes: true, SubmissionMode: rayv1.HTTPMode, BackoffLimit: f.BackoffLimit,
		},
	}
}

// podSpec is a pod without owner.
type podSpec struct {
	podRequests `json:",inline"`
	Name        string            `json:"name"`
	Namespace   string            `json:"namespace,omitempty"`
	Queue       string            `json:"queue,omitempty"`
	Priority    string            `json:"priority,omitempty"`  // name of the priority class
	Scheduler   string            `json:"scheduler,omitempty"` // capmgr by default
	Node        string            `json:"node,omitempty"`      // node on which it runs
	PodGroup    string            `json:"podGroup,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

func (f podSpec) pod() *corev1.Pod {
	spec := f.spec("main")
	spec.SchedulerName, spec.NodeName = orDefault(f.Scheduler, "capmgr"), f.Node
	if f.PodGroup != "" {
		spec.SchedulingGroup = &corev1.PodSchedulingGroup{PodGroupName: &f.PodGroup}
	}
	p := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: orDefault(f.Namespace, namespace), Name: f.Name}, Spec: spec,
	}
	p.Labels, p.Annotations = queueLabels(f.Queue, f.Priority), f.Annotations
	maps.Copy(p.Labels, f.Labels)
	return p
}

// workloadSpec is a Deployment or StatefulSet. Its queue and priority are labels of the workload and not of its pods.
type workloadSpec struct {
	podRequests `json:",inline"`
	Name        string `json:"name"`
	Queue       string `json:"queue,omitempty"`
	Priority    string `json:"priority,omitempty"` // name of the priority class
	Replicas    int    `json:"replicas"`

	Annotations map[string]string `json:"annotations,omitempty"` // of the pods
}

func (f workloadSpec) create(w *simulate.World, kind string) {
	template := corev1.PodTemplateSpec{Spec: f.spec("main")}
	template.Spec.SchedulerName, template.Annotations = "capmgr", f.Annotations
	w.PutWorkload(kind, metav1.ObjectMeta{
		Namespace: namespace, Name: f.Name, Labels: queueLabels(f.Queue, f.Priority),
	}, f.Replicas, template)
	w.Now = w.Now.Add(time.Second)
}

// budgetSpec is a PodDisruptionBudget.
type budgetSpec struct {
	Name     string            `json:"name"`
	Selector map[string]string `json:"selector"`
	Allows   int32             `json:"allows,omitempty"` // allowed disruptions
}

func (f budgetSpec) budget() *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: f.Name},
		Spec:   policyv1.PodDisruptionBudgetSpec{Selector: &metav1.LabelSelector{MatchLabels: f.Selector}},
		Status: policyv1.PodDisruptionBudgetStatus{DisruptionsAllowed: f.Allows}}
}

func queueLabels(queue, priority string) map[string]string {
	out := map[string]string{}
	if queue != "" {
		out[v1alpha1.QueueLabel] = queue
	}
	if priority != "" {
		out[v1alpha1.PriorityClassLabel] = priority
	}
	return out
}

func orDefault(text, unset string) string {
	if text == "" {
		return unset
	}
	return text
}

// parseCluster splits a file into the short form and complete objects.
func parseCluster(data []byte) (clusterSpec, [][]byte, error) {
	var short clusterSpec
	var objects [][]byte
	for _, document := range bytes.Split(append([]byte("\n"), data...), []byte("\n---\n")) {
		var meta metav1.TypeMeta
		if err := yaml.Unmarshal(document, &meta); err != nil {
			return short, nil, err
		}
		if meta.APIVersion != "" {
			objects = append(objects, document)
			continue
		}
		if err := yaml.UnmarshalStrict(document, &short); err != nil {
			return short, nil, err
		}
	}
	return short, objects, nil
}

// create creates the objects of a file.
func create(w *simulate.World, data []byte) error {
	short, objects, err := parseCluster(data)
	if err != nil {
		return err
	}
	for _, f := range short.Queues {
		w.PutQueue(f.queue())
	}
	for _, f := range short.Nodes {
		n, err := f.node()
		if err != nil {
			return err
		}
		w.PutNode(n)
	}
	for _, f := range short.Budgets {
		w.PutBudget(f.budget())
	}
	for _, o := range objects {
		if err := createObject(w, o); err != nil {
			return err
		}
	}
	for _, f := range short.RayClusters {
		w.PutRayCluster(f.cluster())
		w.Now = w.Now.Add(time.Second) // a distinct creation time for each
	}
	for _, f := range short.RayJobs {
		if err := w.Create(f.job()); err != nil {
			return err
		}
		w.Now = w.Now.Add(time.Second)
	}
	for _, f := range short.RayServices {
		rc := f.cluster()
		if err := w.Create(&rayv1.RayService{ObjectMeta: rc.ObjectMeta, Spec: rayv1.RayServiceSpec{RayClusterSpec: rc.Spec}}); err != nil {
			return err
		}
		w.Now = w.Now.Add(time.Second)
	}
	for _, f := range short.Pods {
		w.PutPod(f.pod())
		w.Now = w.Now.Add(time.Second)
	}
	for _, f := range short.Deployments {
		f.create(w, state.Deployment)
	}
	for _, f := range short.StatefulSets {
		f.create(w, state.StatefulSet)
	}
	return nil
}

// createObject creates a complete object.
func createObject(w *simulate.World, document []byte) error {
	var meta metav1.TypeMeta
	if err := yaml.Unmarshal(document, &meta); err != nil {
		return err
	}
	read := func(o any) error {
		if err := yaml.UnmarshalStrict(document, o); err != nil {
			return fmt.Errorf("read a %s: %w", meta.Kind, err)
		}
		return nil
	}
	switch meta.Kind {
	case "Queue":
		q := &queuev2.Queue{}
		if err := read(q); err != nil {
			return err
		}
		w.PutQueue(q)
	case "PriorityClass":
		class := &schedulingv1.PriorityClass{}
		if err := read(class); err != nil {
			return err
		}
		w.Put(class)
	case "RayCluster":
		rc := &rayv1.RayCluster{}
		if err := read(rc); err != nil {
			return err
		}
		rc.Namespace = orDefault(rc.Namespace, namespace)
		w.PutRayCluster(rc)
	case "Pod":
		p := &corev1.Pod{}
		if err := read(p); err != nil {
			return err
		}
		p.Namespace = orDefault(p.Namespace, namespace)
		w.PutPod(p)
	case "Job":
		j := &batchv1.Job{}
		if err := read(j); err != nil {
			return err
		}
		j.Namespace = orDefault(j.Namespace, namespace)
		return w.Create(j)
	case "RayJob":
		j := &rayv1.RayJob{}
		if err := read(j); err != nil {
			return err
		}
		j.Namespace = orDefault(j.Namespace, namespace)
		return w.Create(j)
	case "Deployment":
		d := &appsv1.Deployment{}
		if err := read(d); err != nil {
			return err
		}
		d.Namespace = orDefault(d.Namespace, namespace)
		return w.Create(d)
	case "RayService":
		s := &rayv1.RayService{}
		if err := read(s); err != nil {
			return err
		}
		s.Namespace = orDefault(s.Namespace, namespace)
		return w.Create(s)
	case "PodGroup":
		g := &schedulingv1beta1.PodGroup{}
		if err := read(g); err != nil {
			return err
		}
		g.Namespace = orDefault(g.Namespace, namespace)
		w.PutPodGroup(g)
	case "PodTemplate":
		t := &corev1.PodTemplate{}
		if err := read(t); err != nil {
			return err
		}
		t.Namespace = orDefault(t.Namespace, namespace)
		w.PutPodTemplate(t)
	case "CapacityBuffer":
		u := &unstructured.Unstructured{}
		if err := read(&u.Object); err != nil {
			return err
		}
		u.SetNamespace(orDefault(u.GetNamespace(), namespace))
		w.PutBuffer(u)
	case "PyTorchJob", "MPIJob", "JobSet", "LeaderWorkerSet":
		u := &unstructured.Unstructured{}
		if err := read(u); err != nil {
			return err
		}
		u.SetNamespace(orDefault(u.GetNamespace(), namespace))
		return w.Create(u)
	case "Topology":
		u := &unstructured.Unstructured{}
		if err := read(&u.Object); err != nil {
			return err
		}
		w.PutTopology(u)
	case "Node":
		n := &corev1.Node{}
		if err := read(n); err != nil {
			return err
		}
		w.PutNode(n)
	default:
		return fmt.Errorf("cannot create a %s", meta.Kind)
	}
	return nil
}
