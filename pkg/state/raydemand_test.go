package state_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

type rayResources = map[string]float64

// demandTest has a RayCluster with the worker groups "a" and "b", whose workers have one GPU, and the answer of its head.
type demandTest struct {
	*testCluster
	rc     *rayv1.RayCluster
	answer autoscalerpb.ClusterResourceState
}

func newDemandTest(t *testing.T) *demandTest {
	d := &demandTest{testCluster: newTestCluster(t)}
	d.rc = d.cluster("rc", nil, "", func(rc *rayv1.RayCluster) {
		group := rc.Spec.WorkerGroupSpecs[0]
		group.Replicas, group.MinReplicas, group.MaxReplicas = new(int32(0)), new(int32(0)), new(int32(3))
		group.RayStartParams = map[string]string{"num-gpus": "1"}
		rc.Spec.WorkerGroupSpecs = []rayv1.WorkerGroupSpec{*group.DeepCopy(), *group.DeepCopy()}
		rc.Spec.WorkerGroupSpecs[0].GroupName, rc.Spec.WorkerGroupSpecs[1].GroupName = "a", "b"
	})
	d.pod("head", d.rc, "RayCluster", "headgroup")
	return d
}

// changeGroup changes the spec of a worker group.
func (d *demandTest) changeGroup(name string, change func(*rayv1.WorkerGroupSpec)) {
	d.rc = d.rc.DeepCopy()
	d.rc.Generation++
	change(&d.rc.Spec.WorkerGroupSpecs[strings.Index("ab", name)])
	d.RayClusters().OnUpdate(nil, d.rc)
}

// addWorker gives a group its only worker, which reports what a real Ray node does.
func (d *demandTest) addWorker(group, model string, free rayResources) {
	d.changeGroup(group, func(g *rayv1.WorkerGroupSpec) { g.Replicas = new(int32(1)) })
	total := rayResources{"GPU": 1, "accelerator_type:" + model: 1, "node:10.0.0." + group: 1}
	available := maps.Clone(total)
	maps.Copy(available, free)
	d.answer.NodeStates = append(d.answer.NodeStates, &autoscalerpb.NodeState{
		NodeId: []byte(group), InstanceId: group + "-worker", RayNodeTypeName: group, Status: autoscalerpb.NodeStatus_RUNNING,
		TotalResources: total, AvailableResources: available,
		Labels: map[string]string{"ray.io/node-id": "id-" + group, "ray.io/node-group": group, "ray.io/accelerator-type": model},
	})
}

// wait adds waiting tasks or actors. selector is empty, or the key and the value of a label.
func (d *demandTest) wait(count int64, resources rayResources, selector ...string) {
	request := &autoscalerpb.ResourceRequest{ResourcesBundle: resources}
	if len(selector) > 0 {
		request.LabelSelectors = []*autoscalerpb.LabelSelector{{LabelConstraints: []*autoscalerpb.LabelSelectorConstraint{{
			LabelKey: selector[0], Operator: autoscalerpb.LabelSelectorOperator_LABEL_OPERATOR_IN, LabelValues: selector[1:],
		}}}}
	}
	d.answer.PendingResourceRequests = append(d.answer.PendingResourceRequests,
		&autoscalerpb.ResourceRequestByCount{Request: request, Count: count})
}

// waitForGroup adds a waiting placement group with one GPU in each bundle.
func (d *demandTest) waitForGroup(bundles int) {
	group := &autoscalerpb.GangResourceRequest{}
	for range bundles {
		group.Requests = append(group.Requests, &autoscalerpb.ResourceRequest{ResourcesBundle: rayResources{"GPU": 1}})
	}
	d.answer.PendingGangResourceRequests = append(d.answer.PendingGangResourceRequests, group)
}

// poll lets the head answer after some time, and returns the gang.
func (d *demandTest) poll(after time.Duration) *snapshot.Gang {
	d.now = d.now.Add(after)
	d.SetHeadStatus("rc-uid", gcs.HeadStatus{
		At: d.now, State: gcs.Read(&autoscalerpb.GetClusterStatusReply{ClusterResourceState: &d.answer}),
	})
	return d.only()
}

func TestDemandGrowsTheRightGroup(t *testing.T) {
	const model, perNode = "ray.io/accelerator-type", "node:__internal_implicit_resource_default:Model"
	gpu, busy := rayResources{"GPU": 1}, rayResources{"GPU": 0}
	for name, test := range map[string]struct {
		setup func(*demandTest)
		want  string
	}{
		"the name of a group without workers": {func(d *demandTest) { d.wait(2, gpu, "ray.io/node-group", "b") }, "a=0 b=2"},
		"the GPU model that a worker reports": {func(d *demandTest) {
			d.addWorker("b", "A10G", busy)
			d.wait(1, gpu, model, "A10G")
		}, "a=0 b=2"},
		"the GPU model in the spec": {func(d *demandTest) {
			d.changeGroup("b", func(g *rayv1.WorkerGroupSpec) { g.Resources = map[string]string{"accelerator_type:A10G": "1"} })
			d.wait(1, gpu, model, "A10G")
		}, "a=0 b=1"},
		"a GPU model that only the group without workers may have": {func(d *demandTest) {
			d.addWorker("a", "T4", busy)
			d.wait(1, gpu, model, "A10G")
			d.wait(1, rayResources{"GPU": 1, "accelerator_type:A10G": 0.001})
		}, "a=1 b=2"},
		"the GPU model of a worker that is gone": {func(d *demandTest) {
			d.addWorker("a", "T4", nil)
			d.poll(0)
			d.answer.NodeStates = nil
			d.changeGroup("a", func(g *rayv1.WorkerGroupSpec) { g.Replicas = new(int32(0)) })
			d.wait(1, gpu, model, "A10G")
		}, "a=0 b=1"},
		"a GPU model after the template has changed": {func(d *demandTest) {
			d.addWorker("a", "T4", nil)
			d.poll(0)
			d.answer.NodeStates = nil
			d.changeGroup("a", func(g *rayv1.WorkerGroupSpec) {
				g.Replicas, g.Template.Spec.NodeSelector = new(int32(0)), map[string]string{"gpu": "a10g"}
			})
			d.wait(1, gpu, model, "A10G")
		}, "a=1 b=0"},
		"a label in rayStartParams": {func(d *demandTest) {
			d.changeGroup("b", func(g *rayv1.WorkerGroupSpec) { g.RayStartParams["labels"] = `"disk=ssd,tier=fast"` })
			d.wait(1, gpu, "tier", "fast")
		}, "a=0 b=1"},
		"one particular node": {func(d *demandTest) {
			d.addWorker("a", "T4", busy)
			d.wait(1, gpu, "ray.io/node-id", "id-a")
			d.wait(1, rayResources{"GPU": 1, "node:10.0.0.a": 0.001})
		}, "a=1 b=0"},
		"one replica of Serve on each node": {func(d *demandTest) {
			d.addWorker("a", "T4", rayResources{"GPU": 0.5, perNode: 0})
			d.wait(2, rayResources{"GPU": 0.5, perNode: 1})
		}, "a=3 b=0"},
		"three replicas of Serve on each node": {func(d *demandTest) {
			d.wait(6, rayResources{"GPU": 0.1, perNode: 0.3333})
		}, "a=2 b=0"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDemandTest(t)
			test.setup(d)
			g := d.poll(time.Second)
			if got := fmt.Sprintf("a=%d b=%d", *g.Group("a").Workers.RayDemand, *g.Group("b").Workers.RayDemand); got != test.want {
				t.Errorf("got demand for %s, want %s", got, test.want)
			}
		})
	}
}

func TestWaitingRayWork(t *testing.T) {
	for name, test := range map[string]struct {
		setup               func(*demandTest)
		groups              string // the groups whose workers the work keeps
		pending, infeasible string // These are fragments of the expected descriptions.
	}{
		"a task that fits":              {func(d *demandTest) { d.wait(9, rayResources{"GPU": 1}) }, "ab", "1 GPU", ""},
		"a task that fits one group":    {func(d *demandTest) { d.wait(1, nil, "ray.io/node-group", "b") }, "b", "node-group", ""},
		"a task that fits no worker":    {func(d *demandTest) { d.wait(1, rayResources{"GPU": 2}) }, "", "", "2 GPUs"},
		"a placement group that fits":   {func(d *demandTest) { d.waitForGroup(6) }, "ab", "6 bundles", ""},
		"a placement group that cannot": {func(d *demandTest) { d.waitForGroup(7) }, "", "", "7 bundles"},
		"a task for one particular node": {func(d *demandTest) {
			d.addWorker("a", "T4", rayResources{"GPU": 0})
			d.wait(1, rayResources{"GPU": 1}, "ray.io/node-id", "id-a")
		}, "a", "id-a", ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDemandTest(t)
			test.setup(d)
			if got := d.poll(0).Ray.Status.PendingDemand; got != "" {
				t.Errorf("work that has only begun to wait is already described: %s", got)
			}
			g, groups := d.poll(time.Minute), ""
			for _, name := range []string{"a", "b"} {
				if g.Ray.Status.HasPendingDemand && !g.Group(name).Workers.FitsNoPendingDemand {
					groups += name
				}
			}
			describes := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
			if s := g.Ray.Status; groups != test.groups || s.HasPendingDemand != (test.groups != "") ||
				!describes(s.PendingDemand, test.pending) || !describes(s.InfeasibleDemand, test.infeasible) {
				t.Errorf("got %+v and work for the groups %q, want %q, %q and %q", *s, groups, test.pending, test.infeasible, test.groups)
			}
		})
	}
}

// A head that is busy when capmgr first sees it may have been busy for days, so a time is recorded only when its state
// changes.
func TestHeadBusySince(t *testing.T) {
	d := newDemandTest(t)
	head := &autoscalerpb.NodeState{InstanceId: "head", RayNodeTypeName: "headgroup", IdleDurationMs: 1}
	d.answer.NodeStates = []*autoscalerpb.NodeState{head}
	busySince := func(status autoscalerpb.NodeStatus) time.Time {
		head.Status = status
		return d.poll(time.Second).Ray.Status.HeadBusySince
	}
	first, idle := busySince(autoscalerpb.NodeStatus_RUNNING), busySince(autoscalerpb.NodeStatus_IDLE)
	if !first.IsZero() || !idle.IsZero() {
		t.Errorf("got %s at first and %s while it is idle, want no time", first, idle)
	}
	want := d.now.Add(time.Second)
	for range 2 {
		if got := busySince(autoscalerpb.NodeStatus_RUNNING); !got.Equal(want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
