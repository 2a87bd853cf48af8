package scenarios

import (
	"fmt"
	"reflect"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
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
	// isSilent is true if its Ray head does not answer.
	isSilent bool
	since    time.Time
	before   *activity
}

var activities = map[string]activity{
	"idle":        {},
	"training":    {headBusy: true, workersBusy: true, usesGPUs: true},
	"cpu-tasks":   {headBusy: true, workersBusy: true},
	"driver-only": {headBusy: true},
	"outside-ray": {usesGPUs: true},
	"silent":      {isSilent: true},
}

func setActivity(s *scenario, args []string) (string, error) {
	a, known := activities[args[1]]
	if !known {
		return "", fmt.Errorf("unknown activity %q", args[1])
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
	rayIsIdle := !a.isSilent && !a.headBusy && !a.workersBusy
	return reference.Activity{Since: a.since, RayIsIdle: rayIsIdle, GPUsAreUnused: s.hasAgent && !a.usesGPUs}
}

// reportActivity lets the Ray heads and the agents report what they see now.
func (s *scenario) reportActivity() error {
	for _, rc := range store.List[*rayv1.RayCluster](s.world.Objects) {
		if a := s.activityOf(rc.Name); !a.isSilent {
			s.world.ReportHead(rc.UID, s.rayStateOf(rc, a))
		}
	}
	if !s.hasAgent {
		return nil
	}
	for _, n := range s.world.Nodes() {
		report := v1alpha1.GPUNodeReport{GPUs: s.gpusOf(n)}
		for _, p := range s.world.Pods() {
			if p.Spec.NodeName == n.Name && s.activityOf(p.Name).usesGPUs {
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

func (s *scenario) rayStateOf(rc *rayv1.RayCluster, a activity) (out demand.State) {
	for _, p := range s.world.Pods() {
		if p.Labels[ray.ClusterLabel] != rc.Name || p.Spec.NodeName == "" {
			continue
		}
		n := demand.Node{ID: string(p.UID), Pod: p.Name, Group: p.Labels[ray.GroupLabel], Status: demand.Running}
		if isHead := n.Group == ray.HeadGroup; isHead && !a.headBusy || !isHead && !a.workersBusy {
			n.Status, n.IdleFor = demand.Idle, max(time.Millisecond, s.world.Now.Sub(a.since))
			if bound := state.PodScheduledCondition(p); bound != nil {
				n.IdleFor = max(time.Millisecond, min(n.IdleFor, s.world.Now.Sub(bound.LastTransitionTime.Time)))
			}
		}
		out.Nodes = append(out.Nodes, n)
	}
	return out
}
