package loop

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
)

// placementTest is a cluster for one decision with the real fit check. Its objects are written in YAML's flow style.
type placementTest struct {
	*testing.T
	cache   *state.Cache
	objects []runtime.Object // objects are visible to the fit check.
	now     time.Time
}

var placementStart = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func newPlacement(t *testing.T) *placementTest {
	t.Helper()
	c := &placementTest{T: t, now: placementStart}
	c.cache = state.New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}, DefaultQueue: "q"})
	c.cache.Queues().OnAdd(c.decode(&queuev2.Queue{}, "q",
		`spec: {resources: {gpu: &all {quota: -1, limit: -1}, cpu: *all, memory: *all}}`), true)
	return c
}

func (c *placementTest) decode(o metav1.Object, name, fields string) any {
	if err := yaml.UnmarshalStrict([]byte("{"+fields+"}"), o); err != nil {
		c.Fatalf("%s: %v", name, err)
	}
	o.SetName(name)
	o.SetUID(types.UID(name))
	o.SetCreationTimestamp(metav1.NewTime(placementStart))
	return o
}

func (c *placementTest) node(name, labels, resources, spec string) {
	c.cache.Nodes().OnAdd(c.decode(&corev1.Node{}, name, fmt.Sprintf(
		`metadata: {labels: {kubernetes.io/hostname: %s, %s}}, spec: {%s},
		status: {conditions: [{type: Ready, status: "True"}], allocatable: {cpu: 4, pods: 9, %s}}`,
		name, labels, spec, resources)), true)
}

func (c *placementTest) pod(name, metadata, requests, spec string) {
	c.cache.Pods().OnAdd(c.decode(&corev1.Pod{}, name, fmt.Sprintf(
		`metadata: {namespace: ml, %s},
		spec: {schedulerName: capmgr, containers: [{name: main, resources: {requests: {%s}}}], %s}`,
		metadata, requests, spec)), true)
}

// device adds a slice with one device of NVIDIA's driver, and the class of its kind.
func (c *placementTest) device(name, kind, where string) {
	c.cache.DeviceClasses().OnAdd(c.decode(&resourcev1.DeviceClass{}, kind+".nvidia.com", fmt.Sprintf(
		`spec: {selectors: [{cel: {expression: 'device.attributes["gpu.nvidia.com"].type == %q'}}]}`, kind)), true)
	c.cache.ResourceSlices().OnAdd(c.decode(&resourcev1.ResourceSlice{}, name, fmt.Sprintf(
		`spec: {driver: gpu.nvidia.com, pool: {name: %[1]s, resourceSliceCount: 1}, %[3]s,
		devices: [{name: %[1]s, attributes: {type: {string: %[2]s}}}]}`, name, kind, where)), true)
}

func one(kind string) string {
	return "deviceClassName: " + kind + ".nvidia.com, allocationMode: ExactCount, count: 1"
}

func (c *placementTest) podWithClaim(name, request string) {
	c.cache.ResourceClaims().OnAdd(c.decode(&resourcev1.ResourceClaim{}, name,
		`metadata: {namespace: ml}, spec: {devices: {requests: [{name: r, `+request+`}]}}`), true)
	c.pod(name, "", "", "resourceClaims: [{name: c, resourceClaimName: "+name+"}]")
}

func (c *placementTest) allocated(device, pod string, adminAccess bool) {
	c.cache.ResourceClaims().OnAdd(c.decode(&resourcev1.ResourceClaim{}, "of-"+pod, fmt.Sprintf(
		`status: {reservedFor: [{resource: pods, uid: %s}], allocation: {devices: {results: [
		{driver: gpu.nvidia.com, pool: %[2]s, device: %[2]s, adminAccess: %t}]}}}`, pod, device, adminAccess)), true)
}

// expect makes a decision, and compares its evictions, its binds with their devices, and the reasons of waiting gangs
// with want.
func (c *placementTest) expect(want string) *plan.Plan {
	c.Helper()
	checker, err := fit.NewStatic(c.objects)
	if err != nil {
		c.Fatal(err)
	}
	c.cache.Advance(c.now)
	p := (&decider{fit: checker, log: logr.Discard()}).decide(c.cache.Snapshot())
	var got []string
	for _, step := range p.Steps {
		evict, _ := step.(plan.Evict)
		for _, pod := range evict.Pods {
			got = append(got, "evict "+pod.Name)
		}
		bind, _ := step.(plan.Bind)
		for _, a := range bind.Assignments {
			words := []string{a.Pod, "on", a.Node}
			for _, claim := range a.Claims {
				words = append(words, "with", claim.Allocation.Devices.Results[0].Device)
			}
			got = append(got, strings.Join(words, " "))
		}
	}
	for _, s := range p.Statuses {
		if s.Reason != plan.Running && s.Reason != plan.Preempted {
			got = append(got, s.Gang.Name+" "+string(s.Reason))
		}
	}
	if text := strings.Join(got, ", "); text != want {
		c.Errorf("got %q, want %q", text, want)
	}
	return p
}

var deviceCases = map[string]func(*placementTest){
	"each partition once": func(c *placementTest) {
		c.device("d1", "mig", "nodeName: a")
		c.device("d2", "mig", "nodeName: b")
		for _, name := range []string{"p", "q", "r"} {
			c.podWithClaim(name, "exactly: {"+one("mig")+"}")
		}
		c.expect("p on a with d1, q on b with d2, r NoNodeFits")
	},
	"a device of all nodes once": func(c *placementTest) {
		c.device("d", "nic", "allNodes: true")
		c.podWithClaim("p", "exactly: {"+one("nic")+"}")
		c.podWithClaim("q", "exactly: {"+one("nic")+"}")
		c.expect("p on a with d, q NoNodeFits")
	},
	"admin access takes no device": func(c *placementTest) {
		c.device("d", "gpu", "nodeName: a")
		c.pod("monitor", "", "", "nodeName: a")
		c.allocated("d", "monitor", true)
		c.podWithClaim("p", "exactly: {"+one("gpu")+"}")
		c.expect("p on a with d")
	},
	"a device that is about to be released is held": func(c *placementTest) {
		c.device("d", "gpu", "nodeName: a")
		c.allocated("d", "finished", false)
		c.podWithClaim("p", "exactly: {"+one("gpu")+"}")
		c.expect("p WaitingForPreemption")
	},
	"a missing claim holds capacity for a short time": func(c *placementTest) {
		c.device("d", "gpu", "nodeName: a")
		c.cache.ResourceClaimTemplates().OnAdd(c.decode(&resourcev1.ResourceClaimTemplate{}, "t",
			`metadata: {namespace: ml}, spec: {spec: {devices: {requests: [{name: r, exactly: {`+one("gpu")+`}}]}}}`),
			true)
		c.pod("p", "", "", "resourceClaims: [{name: c, resourceClaimTemplateName: t}]")
		c.podWithClaim("q", "exactly: {"+one("gpu")+"}")
		c.expect("p GangIncomplete, q NoNodeFits")
		c.now = c.now.Add(time.Minute)
		c.expect("q on a with d, p GangIncomplete")
	},
	"taint rule": func(c *placementTest) {
		c.device("d1", "gpu", "nodeName: a")
		c.device("d2", "gpu", "nodeName: b")
		c.cache.DeviceTaintRules().OnAdd(c.decode(&resourcev1.DeviceTaintRule{}, "repair",
			`spec: {deviceSelector: {device: d1}, taint: {key: repair, effect: NoSchedule}}`), true)
		c.podWithClaim("p", "exactly: {"+one("gpu")+"}")
		c.expect("p on b with d2")
	},
	"the implicit resource counts as a GPU": func(c *placementTest) {
		c.device("d", "gpu", "nodeName: b")
		c.pod("p", "", "deviceclass.resource.kubernetes.io/gpu.nvidia.com: 1", "")
		c.expect("p on b with d")
		c.cache.Advance(c.now)
		if got := c.cache.Snapshot().Gangs[0].Members[0].Request.MilliGPU; got != 1000 {
			c.Errorf("the pod counts as %d thousandths of a GPU", got)
		}
	},
	"claimed GPUs count for the queue": func(c *placementTest) {
		c.device("d", "gpu", "nodeName: b")
		c.podWithClaim("p", "exactly: {"+one("gpu")+"}")
		c.podWithClaim("q", "exactly: {"+one("gpu")+"}")
		c.podWithClaim("partition", "exactly: {"+one("mig")+"}")
		c.cache.AssumeBound("p", "b")
		c.cache.Advance(c.now)
		if got := c.cache.ClaimedGPUsByQueue()["q"]; got != (state.ClaimedGPUs{Allocated: 1, Requested: 2}) {
			c.Errorf("got %+v", got)
		}
	},
	"first available": func(c *placementTest) {
		c.device("d1", "slow", "nodeName: a")
		c.device("d2", "fast", "nodeName: b")
		c.podWithClaim("p", "firstAvailable: [{name: a, "+one("fast")+"}, {name: b, "+one("slow")+"}]")
		c.expect("p on b with d2")
	},
	"nodes without whole GPUs": func(c *placementTest) {
		c.node("mig", "nvidia.com/gpu.product: A100", "nvidia.com/mig-1g.10gb: 7", "")
		c.node("sliced", "nvidia.com/gpu.product: A100", "nvidia.com/gpu.shared: 4", "")
		c.pod("p", "", "nvidia.com/mig-1g.10gb: 1", "")
		c.pod("q", "", "nvidia.com/gpu.shared: 1", "")
		c.expect("p on mig, q on sliced")
	},
}

const (
	web        = "labels: {app: web}"
	inGroup    = "schedulingGroup: {podGroupName: g}"
	webInZones = "topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: web}}"
	avoidsWeb  = `affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
		{weight: 1, podAffinityTerm: {` + webInZones + `}}]}}`
)

var nodeCases = map[string]func(*placementTest){
	"preferred anti-affinity": func(c *placementTest) {
		c.pod("p", web, "cpu: 1", "")
		c.pod("q", "", "cpu: 1", avoidsWeb)
		c.pod("r", "", "cpu: 1", "")
		c.expect("p on a, q on b, r on a")
	},
	"ScheduleAnyway": func(c *placementTest) {
		c.pod("p", web, "cpu: 1", "nodeName: a")
		c.pod("q", web, "cpu: 1",
			"topologySpreadConstraints: [{maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, "+webInZones+"}]")
		c.expect("q on b")
	},
	"PreferNoSchedule": func(c *placementTest) {
		c.node("a", "", "", "taints: [{key: old, effect: PreferNoSchedule}]")
		c.pod("p", "", "cpu: 1", "")
		c.expect("p on b")
	},
	"replicas are spread": func(c *placementTest) {
		set := &appsv1.ReplicaSet{}
		c.cache.Owners(state.ReplicaSet).OnAdd(c.decode(set, "web",
			"metadata: {namespace: ml}, spec: {selector: {matchLabels: {app: web}}}"), true)
		c.objects = append(c.objects, set)
		const owned = web + ", ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web, uid: " +
			"web, controller: true}]"
		c.pod("p", owned, "cpu: 1", "")
		c.pod("q", owned, "cpu: 1", "")
		c.expect("p on a, q on b")
	},
	"packing GPUs comes before preferences": func(c *placementTest) {
		for _, name := range []string{"a", "a2", "b", "b2"} {
			c.node(name, "topology.kubernetes.io/zone: "+name[:1], "nvidia.com/gpu: 2", "")
		}
		for _, name := range []string{"p", "q", "r"} {
			c.pod(name, web, "nvidia.com/gpu: 1", avoidsWeb)
		}
		c.expect("p on a, q on a, r on b")
	},
	"preemption for topology spread": func(c *placementTest) {
		c.node("b", "topology.kubernetes.io/zone: b", "", "taints: [{key: other, effect: NoSchedule}]")
		c.pod("v1", web, "", "nodeName: a")
		c.pod("v2", web, "", "nodeName: a")
		c.pod("other", "", "", "nodeName: a")
		c.pod("p", web, "", `priorityClassName: build,
			topologySpreadConstraints: [{maxSkew: 1, whenUnsatisfiable: DoNotSchedule, `+webInZones+"}]")
		c.expect("evict v1, evict v2, p WaitingForPreemption")
	},
	"a preemptor is nominated, and its victim needs no requests": func(c *placementTest) {
		c.node("a", "", "", "unschedulable: true")
		c.pod("v", web, "", "nodeName: b")
		c.pod("p", "", "", `priorityClassName: build, affinity: {podAntiAffinity: {
			requiredDuringSchedulingIgnoredDuringExecution: [{`+webInZones+"}]}}")
		if got := c.expect("evict v, p WaitingForPreemption").Nominations; len(got) != 1 || got["p"] != "b" {
			c.Errorf("got the nominations %v", got)
		}
	},
	"the node with the most storage": func(c *placementTest) {
		class, claim := &storagev1.StorageClass{}, &corev1.PersistentVolumeClaim{}
		c.decode(class, "local", "volumeBindingMode: WaitForFirstConsumer")
		c.decode(claim, "c", `metadata: {namespace: ml},
			spec: {storageClassName: local, resources: {requests: {storage: 1Gi}}}`)
		c.objects = append(c.objects, class, claim)
		for node, size := range map[string]string{"a": "2Gi", "b": "9Gi"} {
			volume := &corev1.PersistentVolume{}
			c.decode(volume, node, fmt.Sprintf(`status: {phase: Available},
				spec: {storageClassName: local, capacity: {storage: %s}, nodeAffinity: {required: {nodeSelectorTerms: [
				{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}]}}}`, size, node))
			c.objects = append(c.objects, volume)
		}
		c.pod("p", "", "", "volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]")
		c.expect("p on b")
	},
	"a pod waits for its ConfigMap, and equal pods do not": func(c *placementTest) {
		configMaps, settings := c.cache.ConfigMaps(), &metav1.PartialObjectMetadata{}
		c.decode(settings, "settings", "metadata: {namespace: ml}")
		for name, optional := range map[string]bool{"p": false, "q": true} {
			pod, err := state.TrimKeepingConfigMaps(
				c.decode(&corev1.Pod{}, name, fmt.Sprintf(`metadata: {namespace: ml},
				spec: {schedulerName: capmgr, containers: [{name: main}],
				volumes: [{name: v, configMap: {name: settings, optional: %t}}]}`, optional)))
			if err != nil {
				c.Fatal(err)
			}
			c.cache.Pods().OnAdd(pod, true)
		}
		c.expect("q on a, p NoNodeFits")
		configMaps.OnAdd(settings, false)
		c.expect("p on a, q on a")
		configMaps.OnDelete(settings)
		c.expect("q on a, p NoNodeFits")
	},
	"task priority": func(c *placementTest) {
		c.cache.PodGroups().OnAdd(c.decode(&schedulingv1beta1.PodGroup{}, "g",
			"metadata: {namespace: ml}, spec: {schedulingPolicy: {gang: {minCount: 1}}}"), true)
		c.pod("p", "", "cpu: 4", inGroup)
		c.pod("q", `labels: {kai.scheduler/task-priority: "0"}`, "cpu: 4", inGroup)
		c.pod("r", `labels: {kai.scheduler/task-priority: "7"}`, "cpu: 4", inGroup)
		c.expect("q on b, r on a")
		c.cache.AssumeBound("q", "b")
		c.cache.AssumeBound("r", "a")
		c.pod("urgent", "", "cpu: 4", "priorityClassName: build")
		c.expect("evict q, urgent WaitingForPreemption")
	},
	"a basic PodGroup that is disrupted as a whole": func(c *placementTest) {
		c.cache.PodGroups().OnAdd(c.decode(&schedulingv1beta1.PodGroup{}, "g",
			"metadata: {namespace: ml}, spec: {schedulingPolicy: {basic: {}}, disruptionMode: {all: {}}}"), true)
		c.pod("p", "", "cpu: 4", "nodeName: a, "+inGroup)
		c.pod("q", "", "cpu: 4", "nodeName: b, "+inGroup)
		c.pod("urgent", "", "cpu: 4", "priorityClassName: build")
		c.expect("evict p, evict q, urgent WaitingForPreemption")
	},
	"a ReadWriteOncePod claim once": func(c *placementTest) {
		volume, claim := &corev1.PersistentVolume{}, &corev1.PersistentVolumeClaim{}
		c.decode(volume, "v", "")
		c.decode(claim, "c", `metadata: {namespace: ml, annotations: {pv.kubernetes.io/bind-completed: "yes"}},
			spec: {volumeName: v, accessModes: [ReadWriteOncePod]}`)
		c.objects = append(c.objects, volume, claim)
		c.pod("p", "", "", "volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]")
		c.pod("q", "", "", "volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]")
		c.expect("p on a, q NoNodeFits")
	},
	"preferences do not keep a gang from starting": func(c *placementTest) {
		c.cache.PodGroups().OnAdd(c.decode(&schedulingv1beta1.PodGroup{}, "g",
			"metadata: {namespace: ml}, spec: {schedulingPolicy: {gang: {minCount: 2}}}"), true)
		c.pod("web", web, "cpu: 1", "nodeName: a")
		c.pod("p", "", "cpu: 3", inGroup+", "+avoidsWeb)
		c.pod("q", "", "cpu: 2", inGroup+", nodeSelector: {kubernetes.io/hostname: b}")
		c.expect("p on a, q on b")
	},
	"nominated pods of other schedulers keep their place": func(c *placementTest) {
		c.cache.Pods().OnAdd(c.decode(&corev1.Pod{}, "other",
			"spec: {containers: [{resources: {requests: {cpu: 4}}}]}, status: {nominatedNodeName: a}"), true)
		c.pod("p", "", "cpu: 1", "")
		c.expect("p on b")
	},
	"a pod that shrinks keeps its pod-level resources": func(c *placementTest) {
		c.cache.Pods().OnAdd(c.decode(&corev1.Pod{}, "other", `spec: {nodeName: a, resources: {requests: {cpu: 1}}},
			status: {resources: {requests: {cpu: 4}}, allocatedResources: {cpu: 4}}`), true)
		c.pod("p", "", "cpu: 1", "")
		c.expect("p on b")
	},
}

// TestPlacement starts each case with the nodes a and b, in zones of the same names.
func TestPlacement(t *testing.T) {
	for _, cases := range []map[string]func(*placementTest){deviceCases, nodeCases} {
		for name, test := range cases {
			t.Run(name, func(t *testing.T) {
				c := newPlacement(t)
				c.node("a", "topology.kubernetes.io/zone: a", "", "")
				c.node("b", "topology.kubernetes.io/zone: b", "", "")
				test(c)
			})
		}
	}
}
