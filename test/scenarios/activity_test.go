package scenarios

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
	"github.com/capmgr/capmgr/test/reference"
)

// activity is what the program in a workload does.
type activity struct {
	headBusy, workersBusy, usesGPUs bool
	// driverIn is a part of the name of the pod in which a driver runs. Ray calls that node idle unless it also has tasks or actors.
	driverIn string
	// work is what each busy worker runs. If bundles is not 0, that work is in placement groups, which take that many workers each.
	work            demand.Work
	bundles, groups int
	// hasNoGroups is true if plain actors take these workers instead.
	hasNoGroups bool
	// isSilent is true if its Ray head does not answer.
	isSilent bool
	since    time.Time
	before   *activity
}

var activities = map[string]activity{
	"idle":             {},
	"training":         {driverIn: "-head", headBusy: true, workersBusy: true, usesGPUs: true, work: demand.Work{Fragile: true, Unit: "job"}},
	"actors":           {driverIn: "-head", headBusy: true, workersBusy: true, usesGPUs: true, work: demand.Work{Fragile: true}, hasNoGroups: true},
	"helpers":          {driverIn: "-head", headBusy: true, workersBusy: true, work: demand.Work{Fragile: true, OnlyHelpers: true}},
	"serving":          {headBusy: true, workersBusy: true, usesGPUs: true, work: demand.Work{Serves: true}},
	"gpu-tasks":        {driverIn: "-head", headBusy: true, workersBusy: true, usesGPUs: true},
	"cpu-tasks":        {driverIn: "-head", headBusy: true, workersBusy: true},
	"submitted-job":    {driverIn: "-head", headBusy: true}, // Ray's job API runs an actor beside the driver.
	"head-actors":      {headBusy: true},
	"driver-only":      {driverIn: "-head"},
	"driver-in-worker": {driverIn: "-worker-1"},
	"outside-ray":      {usesGPUs: true},
	"silent":           {isSilent: true},
}

// began returns the time since which a condition has held without a break. It must hold now.
func (a activity) began(holds func(activity) bool) time.Time {
	for a.before != nil && !a.before.isSilent && holds(*a.before) {
		a = *a.before
	}
	return a.since
}

func (a activity) hasNoTasks() bool { return !a.headBusy && !a.workersBusy }

func (a activity) hasAnswered() bool {
	return !a.isSilent || (a.before != nil && a.before.hasAnswered())
}

// lastDriverEnded returns zero if no driver has ended.
func (a activity) lastDriverEnded() time.Time {
	for ; a.before != nil; a = *a.before {
		if a.driverIn == "" && a.before.driverIn != "" {
			return a.since
		}
	}
	return time.Time{}
}

func setActivity(s *scenario, args []string) (string, error) {
	a, known := activities[args[1]]
	if !known {
		return "", fmt.Errorf("unknown activity %q", args[1])
	}
	if len(args) > 2 {
		if _, err := fmt.Sscanf(args[2], "%dx%d", &a.groups, &a.bundles); err != nil {
			return "", fmt.Errorf("%q is not of the form GROUPSxBUNDLES: %w", args[2], err)
		}
	}
	if s.activities == nil {
		s.activities = map[string]activity{}
	}
	_, _, name := parseObject(args[0])
	a.since, a.before = s.world.Now, new(s.activityOf(name))
	s.activities[name] = a
	return "", nil
}

func installAgent(s *scenario, _ []string) (string, error) {
	s.hasAgent = true
	return "", nil
}

// removeAgent deletes the pods of the agent. Their reports stay.
func removeAgent(s *scenario, _ []string) (string, error) {
	s.hasAgent = false
	for _, n := range s.world.Nodes() {
		if p := s.world.Objects.Find(s.agentOn(n)); p != nil {
			s.world.Delete(p)
		}
	}
	return "", nil
}

// agentOn returns the agent of a node. It is a static pod, which belongs to its node in the same way as the pod of a DaemonSet.
func (s *scenario) agentOn(n *corev1.Node) *corev1.Pod {
	name := "capmgr-agent-" + n.Name
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.world.Config.LeaderElection.Namespace, Name: name, UID: types.UID(name),
			Labels:      map[string]string{"app.kubernetes.io/name": "capmgr-agent"},
			Annotations: map[string]string{corev1.MirrorPodAnnotationKey: name},
		},
		Spec: corev1.PodSpec{NodeName: n.Name, Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}},
		Status: corev1.PodStatus{
			Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		},
	}
}

// activityOf returns the activity of a workload, or of the workload after which an object is named. Workloads without
// one use their GPUs, and their heads are not asked.
func (s *scenario) activityOf(object string) activity {
	for name, a := range s.activities {
		if object == name || strings.HasPrefix(object, name+"-") {
			return a
		}
	}
	return activity{usesGPUs: true, isSilent: true}
}

// trueActivity tells the reference what a workload really does.
func (s *scenario) trueActivity(name string) reference.Activity {
	a := s.activityOf(name)
	if a.isSilent && a.before != nil && s.world.Now.Sub(a.since) <= gcs.FreshWithin {
		a = *a.before // The last answer of the head is still the best that anybody can know.
	}
	return reference.Activity{
		Since:           a.began(func(a activity) bool { return a.hasNoTasks() && !a.usesGPUs }),
		RayIsIdle:       !a.isSilent && a.hasNoTasks(),
		GPUsAreUnused:   s.hasAgent && !a.usesGPUs,
		HasDriver:       a.driverIn != "",
		IsFragile:       a.wasFragile(),
		HasAnswered:     a.hasAnswered(),
		LastDriverEnded: a.lastDriverEnded(),
	}
}

// reportActivity lets the Ray heads and the agents report what they see now.
func (s *scenario) reportActivity() error {
	podsOf := map[string][]*corev1.Pod{}
	for _, p := range s.world.Pods() {
		if cluster := p.Labels[ray.ClusterLabel]; p.Spec.NodeName != "" {
			podsOf[cluster] = append(podsOf[cluster], p)
		}
	}
	for _, rc := range store.List[*rayv1.RayCluster](s.world.Objects) {
		if a := s.activityOf(rc.Name); !a.isSilent {
			report := s.rayStateOf(podsOf[rc.Name], a)
			s.runProgram(rc, a, &report)
			s.world.ReportHead(rc.UID, report)
		}
	}
	if !s.hasAgent {
		return nil
	}
	for _, n := range s.world.Nodes() {
		report := v1alpha1.GPUNodeReport{GPUs: s.gpusOf(n)}
		if agent := s.agentOn(n); len(report.GPUs) > 0 && s.world.Objects.Find(agent) == nil {
			s.world.Objects.Load(agent)
		}
		for _, p := range s.world.Pods() {
			if p.Spec.NodeName == n.Name && !s.world.BelongsToNode(p) && s.activityOf(p.Name).usesGPUs {
				report.ActivePods = append(report.ActivePods, p.UID)
			}
		}
		if old := store.Get[*v1alpha1.GPUNode](s.world.Objects, "", n.Name); old == nil || !reflect.DeepEqual(old.GPUNodeReport, report) {
			if err := s.world.ReportGPUs(n.Name, report); err != nil {
				return err
			}
		}
	}
	return nil
}

// gpusOf returns the GPUs that the device plugin or the DRA driver of a node announces.
func (s *scenario) gpusOf(n *corev1.Node) (gpus []v1alpha1.GPU) {
	count := int(n.Status.Allocatable.Name(v1alpha1.GPUResource, resource.DecimalSI).Value())
	for _, slice := range store.List[*resourcev1.ResourceSlice](s.world.Objects) {
		if ptr.Deref(slice.Spec.NodeName, "") == n.Name {
			count = max(count, len(slice.Spec.Devices))
		}
	}
	for k := range count {
		gpus = append(gpus, v1alpha1.GPU{UUID: fmt.Sprintf("GPU-%d", k)})
	}
	return gpus
}

func (s *scenario) rayStateOf(pods []*corev1.Pod, a activity) (out demand.State) {
	out.Drivers = demand.Drivers{Use: snapshot.NotInUse, LastEnded: a.lastDriverEnded()}
	out.Nodes = slices.Grow(out.Nodes, len(pods))
	for _, p := range pods {
		n := demand.Node{ID: string(p.UID), Pod: p.Name, Group: p.Labels[ray.GroupLabel], Status: demand.Running}
		if isHead := n.Group == ray.HeadGroup; isHead && !a.headBusy || !isHead && !a.workersBusy {
			n.Status, n.IdleFor = demand.Idle, max(time.Millisecond, s.world.Now.Sub(a.began(activity.hasNoTasks)))
			if bound := state.PodScheduledCondition(p); bound != nil {
				n.IdleFor = max(time.Millisecond, min(n.IdleFor, s.world.Now.Sub(bound.LastTransitionTime.Time)))
			}
		}
		if a.driverIn != "" && strings.Contains(p.Name, a.driverIn) {
			out.Drivers.Use, out.Drivers.Nodes = snapshot.InUse, []string{n.ID}
		}
		out.Nodes = append(out.Nodes, n)
	}
	return out
}

func expectCharged(s *scenario, args []string) (string, error) {
	want, err := strconv.ParseFloat(args[2], 64)
	if err != nil {
		return "", err
	}
	var got snapshot.Dollars
	for _, r := range s.world.Ledger().Rows(ledger.Query{}, ledger.ByWorkload) {
		for c := range ledger.NumCategories {
			if strings.ToLower(r.Workload.Kind)+"/"+r.Workload.Name == args[0] && c.String() == args[1] {
				got += r.Usage.Parts[c].Cost
			}
		}
	}
	if float64(got)/1e6 < want {
		return "", fmt.Errorf("the ledger has only %s", got)
	}
	return "", nil
}
