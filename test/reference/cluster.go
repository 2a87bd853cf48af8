package reference

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	resourcehelper "k8s.io/component-helpers/resource"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// amount holds CPU in millicores, memory in bytes, and GPUs in thousandths.
type amount struct{ cpu, memory, gpu int64 }

func (a amount) plus(b amount) amount {
	return amount{a.cpu + b.cpu, a.memory + b.memory, a.gpu + b.gpu}
}

const wholeGPU = 1000

func amountOf(list corev1.ResourceList) amount {
	return amount{
		cpu:    list.Cpu().MilliValue(),
		memory: list.Memory().Value(),
		gpu:    list.Name(v1alpha1.GPUResource, resource.DecimalSI).MilliValue(),
	}
}

// pod is a pod that exists, or that its operator will create.
type pod struct {
	object     *corev1.Pod
	needs      amount
	forFilters *snapshot.Pod

	// role is nil for a pod that capmgr does not schedule.
	role *role
	// node is nil unless the pod runs.
	node *node
	// segment is the number of the pod's segment within its role.
	segment int

	// sharesGPU is true if needs.gpu is a fraction of one GPU. If the pod is running, sharedGPU names that GPU.
	sharesGPU bool
	sharedGPU string
	// gpuMemory has the bytes that the pod asks for instead of a fraction, or 0.
	gpuMemory int64
	// lostHolder is true if the holder of that GPU is terminating or gone, so that no other pod may join it.
	lostHolder bool
	// claimsGPUs is true if the pod gets its GPUs through a ResourceClaim.
	claimsGPUs bool

	// stage is 0 for a pod that exists or is about to be created. A pod is created only after those of lower stages have been bound.
	stage int
	// follows is the node label for which the operator will give the pod a node selector, if it does.
	follows string
	// untied is the pod without that node selector, if it already has it. A new pod in its place would follow another first pod.
	untied *snapshot.Pod
}

// node is a node that exists, that boots, or that could be bought.
type node struct {
	object   *corev1.Node
	capacity amount
	usable   bool
	hasDRA   bool
	// mayHaveAnyDriver is true if nobody can know yet whether the node gets a DRA driver, a device plugin or both.
	mayHaveAnyDriver bool

	// group is nil for a node outside the node groups, and instance is nil until the node has been launched.
	group    *simulate.Group
	instance *simulate.Instance
	booting  bool
}

func (n *node) name() string { return n.object.Name }
func (n *node) zone() string { return n.object.Labels[corev1.LabelTopologyZone] }

// isNew reports whether the node has yet to be bought.
func (n *node) isNew() bool { return n.group != nil && n.instance == nil && !n.booting }

// isBilled reports whether the bill would be lower without the node.
func (n *node) isBilled() bool {
	return n.group != nil && (n.instance == nil || n.instance.Reservation == "")
}

// cluster is the state of a world at one time. Terminating pods count as gone.
type cluster struct {
	world     *simulate.World
	objects   []store.Object
	filters   *filters
	classes   map[string]int // See Judge.
	history   *history
	bootTimes map[string]time.Duration
	// violated receives what the checks find.
	violated   func(p Property, rule, format string, args ...any)
	activityOf func(name string) Activity
	// isHopeful assumes what capmgr may assume when it evicts: that warm nodes give way, that a reservation has room, and that a node group
	// launches nodes unless capmgr has seen it refuse.
	isHopeful bool
	// keepsAllNodes assumes that no node is terminated to make room within a limit.
	keepsAllNodes bool

	nodes   []*node
	running []*pod
	gangs   []*gang
	// finished has the running pods of preemptible workloads that have ended. They belong to no gang, and give way to all.
	finished []*pod
	// terminating is what is still used by pods that are terminating, or whose workloads have been deleted.
	terminating amount
	// terminatingPods has the terminating pods that are on a node. They are not among the running ones.
	terminatingPods []*pod

	// modelEntries has what the Queues say about GPU models, by model and then by queue.
	modelEntries map[string]map[string]modelEntry

	// roleFinders has an entry for the UID of each workload.
	roleFinders map[types.UID]roleFinder
}

// read returns the present state of the world.
func (j *Judge) read() (*cluster, error) {
	w := j.World
	if err := j.filters.update(w.Objects); err != nil {
		return nil, err
	}
	c := &cluster{world: w, objects: w.Objects.Objects(), filters: &j.filters, violated: j.violated, activityOf: j.ActivityOf}
	c.classes, c.history, c.bootTimes = j.classes, j.past(), j.BootTimes
	c.readNodes()
	if err := c.readModels(); err != nil {
		return nil, err
	}
	if err := c.readGangs(j.Manifests); err != nil {
		return nil, err
	}
	c.readPods()
	c.countSuccesses()
	c.finished = only(c.running, c.isLeftOver)
	for _, g := range c.gangs {
		c.setPriority(g)
		g.isFragile = c.activityOf(g.name).IsFragile
		for _, r := range g.roles {
			r.adjustSize()
			if g.kind == "RayJob" && g.isFragile && len(g.running()) == 0 { // It runs again only with as many workers as it had.
				r.minimum = max(r.minimum, min(r.desired, c.history.mostPods[r.key()]))
			}
			c.addAbsentPods(r)
		}
		c.history.lowerMinimum(g)
	}
	return c, nil
}

func (c *cluster) readNodes() {
	devices := map[string]int64{}
	for _, slice := range store.List[*resourcev1.ResourceSlice](c.world.Objects) {
		if slice.Spec.NodeName != nil {
			devices[*slice.Spec.NodeName] += int64(len(slice.Spec.Devices))
		}
	}
	for _, object := range c.world.Nodes() {
		n := newNode(object.DeepCopy(), devices[object.Name])
		n.usable = !object.Spec.Unschedulable && slices.ContainsFunc(object.Status.Conditions,
			func(c corev1.NodeCondition) bool {
				return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
			})
		if n.group = c.world.GroupOf(object.Name); n.group != nil {
			n.instance = n.group.Instance("i-" + object.Name)
			n.usable = n.usable && n.capacity.gpu >= n.group.Shape.GPUs*wholeGPU
		}
		c.nodes = append(c.nodes, n)
	}
	for _, g := range c.groups() {
		for _, i := range g.Instances {
			if i.Node == "" {
				n := templateNode(g, cmp.Or(i.Zone, g.Zone), i.ID)
				n.instance, n.booting, n.mayHaveAnyDriver = i, true, !c.hasUsableNode(g)
				c.nodes = append(c.nodes, n)
			}
		}
	}
}

func (c *cluster) hasUsableNode(g *simulate.Group) bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool { return n.group == g && n.usable && !n.booting })
}

// newNode returns a node that has the given number of GPUs from a DRA driver. The filters see these GPUs as an extended resource, because
// the search counts devices by itself.
func newNode(object *corev1.Node, devices int64) *node {
	if devices > 0 {
		object.Status.Allocatable[v1alpha1.GPUResource] = *resource.NewQuantity(devices, resource.DecimalSI)
	}
	return &node{object: object, capacity: amountOf(object.Status.Allocatable), hasDRA: devices > 0}
}

// templateNode returns a node of a group as it will be after it has booted. The resources of its DaemonSet pods are already subtracted.
func templateNode(g *simulate.Group, zone, name string) *node {
	daemons := amountOf(g.Daemons)
	object := &corev1.Node{}
	object.Name, object.Labels = name, map[string]string{
		corev1.LabelHostname:            name,
		corev1.LabelTopologyZone:        zone,
		"topology.ebs.csi.aws.com/zone": zone,
		corev1.LabelInstanceTypeStable:  g.InstanceType,
		corev1.LabelOSStable:            "linux",
		corev1.LabelArchStable:          "amd64",
	}
	maps.Copy(object.Labels, g.Shape.Labels)
	for _, t := range g.Shape.Taints {
		object.Spec.Taints = append(object.Spec.Taints,
			corev1.Taint{Key: t.Key, Value: t.Value, Effect: corev1.TaintEffect(t.Effect)})
	}
	object.Status.Allocatable = corev1.ResourceList{
		corev1.ResourceCPU:    *resource.NewMilliQuantity(g.Shape.MilliCPU-daemons.cpu, resource.DecimalSI),
		corev1.ResourceMemory: *resource.NewQuantity(g.Shape.Memory-daemons.memory, resource.BinarySI),
		corev1.ResourcePods:   *resource.NewQuantity(g.Shape.Pods, resource.DecimalSI),
		v1alpha1.GPUResource:  *resource.NewQuantity(g.Shape.GPUs, resource.DecimalSI),
	}
	n := newNode(object, 0)
	n.group, n.usable, n.hasDRA = g, true, g.DRA
	return n
}

// groups returns the node groups in the order of the configuration.
func (c *cluster) groups() (groups []*simulate.Group) {
	for _, configured := range c.world.Config.NodeGroups {
		groups = append(groups, c.world.Groups[configured.Name])
	}
	return groups
}

// zonesOnOffer returns the zones in which the cloud launches nodes of a group now.
func (c *cluster) zonesOnOffer(g *simulate.Group) []string {
	if !c.isHopeful && c.bootTimes[g.Name] > c.world.Decided().NodeGroup(g.Name).ProvisionTimeout {
		return nil
	}
	zones := slices.Clone(g.Zones)
	if len(zones) == 0 {
		zones = []string{g.Zone}
	}
	return slices.DeleteFunc(zones, func(zone string) bool {
		isTrusted := c.isHopeful && !hasJustFailed(c.world.Decided().NodeGroup(g.Name).In(zone).LaunchFailures, c.world.Now)
		return g.ListError != nil || !isTrusted && (g.LaunchError != nil || g.Refuses(zone, c.world.Now)) ||
			g.CapacityType == cloud.Reserved && g.ReservationFor(zone, c.world.Now) == ""
	})
}

func (c *cluster) node(name string) *node {
	if k := slices.IndexFunc(c.nodes, func(n *node) bool { return n.name() == name }); k >= 0 {
		return c.nodes[k]
	}
	return nil
}

func (c *cluster) readPods() {
	for _, object := range c.world.Pods() {
		// The search counts a shared GPU through the pods that use it, so the holder pod is skipped. Once these pods are gone, the holder
		// is about to be deleted, and counts as terminating.
		isHolder := object.Namespace == c.world.Config.LeaderElection.Namespace
		if hasEnded(object) || (isHolder && c.isShared(object.Labels[v1alpha1.GPUGroupLabel])) {
			continue
		}
		p := c.newPod(object)
		p.lostHolder = p.sharedGPU != "" && !c.isHeld(p.sharedGPU)
		if object.DeletionTimestamp != nil || isHolder || c.isOfSuspendedJob(object) {
			c.terminating = c.terminating.plus(p.needs)
			if p.node = c.node(object.Spec.NodeName); p.node != nil {
				c.terminatingPods = append(c.terminatingPods, p)
			}
			if r := c.roleOf(object); r != nil {
				r.terminating++
			}
			continue
		}
		p.role, p.node = c.roleOf(object), c.node(object.Spec.NodeName)
		if p.role != nil && isOfOtherScheduler(p) && p.role.gang.kind == "Job" {
			// Only Ray gangs adopt such a pod. In a Job, it is one pod less for capmgr to schedule.
			p.role.minimum, p.role.desired = max(0, p.role.minimum-1), p.role.desired-1
			p.role = nil
		}
		if p.role != nil {
			p.segment = p.role.segmentOf(object)
		} else if p.node != nil && object.Labels[v1alpha1.QueueLabel] != "" {
			c.terminating = c.terminating.plus(p.needs)
		}
		switch {
		case p.node != nil:
			c.running = append(c.running, p)
			if p.role != nil {
				p.role.running = append(p.role.running, p)
			}
		case p.role != nil && object.Spec.NodeName == "":
			p.role.pending = append(p.role.pending, p)
		}
	}
}

func hasEnded(p *corev1.Pod) bool {
	return p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
}

func (c *cluster) countSuccesses() {
	for _, p := range c.history.succeeded {
		if r := c.roleOf(p); r != nil {
			r.succeeded++
		}
	}
}

func isOfOtherScheduler(p *pod) bool {
	return p.object.Spec.SchedulerName == corev1.DefaultSchedulerName
}

// isHeld reports whether a shared GPU has a holder that is not terminating.
func (c *cluster) isHeld(gpu string) bool {
	return slices.ContainsFunc(c.world.Pods(), func(p *corev1.Pod) bool {
		return p.Namespace == c.world.Config.LeaderElection.Namespace && p.Labels[v1alpha1.GPUGroupLabel] == gpu && p.DeletionTimestamp == nil
	})
}

// isShared reports whether a shared GPU is used by a pod that has neither succeeded nor been deleted.
func (c *cluster) isShared(gpu string) bool {
	return slices.ContainsFunc(c.world.Pods(), func(p *corev1.Pod) bool {
		return p.Annotations[v1alpha1.GPUGroupsAnnotation] == gpu && p.DeletionTimestamp == nil && p.Status.Phase != corev1.PodSucceeded
	})
}

// newPod returns a pod without a role and a node.
func (c *cluster) newPod(object *corev1.Pod) *pod {
	p := &pod{object: object.DeepCopy(), sharedGPU: object.Annotations[v1alpha1.GPUGroupsAnnotation]}
	for k := range p.object.Spec.Containers { // The API server sets missing requests to the limits.
		resources := &p.object.Spec.Containers[k].Resources
		requests := corev1.ResourceList{}
		maps.Copy(requests, resources.Limits)
		maps.Copy(requests, resources.Requests)
		resources.Requests = requests
	}
	p.needs = amountOf(resourcehelper.PodRequests(p.object, resourcehelper.PodResourcesOptions{UseStatusResources: true}))
	if part, err := strconv.ParseFloat(object.Annotations["gpu-fraction"], 64); err == nil {
		p.needs.gpu, p.sharesGPU = int64(part*wholeGPU+0.5), true
	}
	if mebibytes := number(object.Annotations["gpu-memory"], 0); mebibytes > 0 {
		p.gpuMemory, p.sharesGPU = int64(mebibytes)<<20, true
		p.needs.gpu = partOfGPU(p.gpuMemory, c.gpuSizeFor(p))
	}
	if p.sharesGPU {
		p.object.Spec.Tolerations = append(p.object.Spec.Tolerations, // The webhook adds this toleration.
			corev1.Toleration{Key: v1alpha1.GPUResource, Operator: corev1.TolerationOpExists})
	}
	for _, claim := range object.Spec.ResourceClaims {
		p.needs.gpu += c.claimedGPUs(object.Namespace, claim) * wholeGPU
		p.claimsGPUs = true
	}
	p.object.Spec.ResourceClaims = nil
	p.forFilters = c.filters.newPod(p.object)
	return p
}

// claimedGPUs returns the number of devices that a claim of a pod asks for.
func (c *cluster) claimedGPUs(namespace string, claim corev1.PodResourceClaim) (gpus int64) {
	var spec resourcev1.ResourceClaimSpec
	if name := claim.ResourceClaimTemplateName; name != nil {
		if t := store.Get[*resourcev1.ResourceClaimTemplate](c.world.Objects, namespace, *name); t != nil {
			spec = t.Spec.Spec
		}
	} else if own := store.Get[*resourcev1.ResourceClaim](c.world.Objects, namespace, *claim.ResourceClaimName); own != nil {
		spec = own.Spec
	}
	for _, request := range spec.Devices.Requests {
		if request.Exactly != nil {
			gpus += max(1, request.Exactly.Count)
		}
	}
	return gpus
}

// path returns a queue and its ancestors. It is empty if one of them is missing.
func (c *cluster) path(name string) (path []*queuev2.Queue) {
	for name != "" {
		q := store.Get[*queuev2.Queue](c.world.Objects, "", name)
		if q == nil || slices.Contains(path, q) {
			return nil
		}
		path, name = append(path, q), q.Spec.ParentQueue
	}
	return path
}

// isIn reports whether a pod belongs to a queue or to one of its descendants.
func (c *cluster) isIn(p *pod, q *queuev2.Queue) bool {
	return p.role != nil && slices.Contains(c.path(p.role.gang.queue), q)
}

func without[T comparable](all, removed []T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return slices.Contains(removed, v) })
}

func only[T any](all []T, keeps func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keeps(v) })
}

func sum(pods []*pod) (needs amount) {
	for _, p := range pods {
		needs = needs.plus(p.needs)
	}
	return needs
}

func podNames(pods []*pod) string {
	var names []string
	for _, p := range pods {
		names = append(names, p.object.Name)
	}
	return strings.Join(names, ", ")
}
