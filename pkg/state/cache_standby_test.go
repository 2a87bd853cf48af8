package state_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// A running pod was moved to another queue, and the leader accepted that. The standby saw only the new label.
func TestStandbyDoesNotUndoReadmission(t *testing.T) {
	leader, standby := newTestCluster(t), newTestCluster(t)
	for _, queue := range []string{"a", "b"} {
		p := pendingPod("p")
		p.Labels, p.Spec.NodeName = map[string]string{v1alpha1.QueueLabel: queue}, "n"
		for _, c := range []*testCluster{leader, standby} {
			c.queue(queue)
			c.Pods().OnAdd(p, false)
		}
		leader.Advance(noon)
		standby.Prune(noon)
	}
	if len(leader.Snapshot().Admissions) != 1 {
		t.Fatal("the leader did not notice the new label")
	}
	leader.Remember(&plan.Plan{Readmitted: []snapshot.GangID{leader.only().ID}})

	standby.Restore(leader.SavedState(noon))
	standby.Advance(noon)
	if got := standby.Snapshot().Admissions; len(got) > 0 {
		t.Errorf("the new leader charges the pod to its former queue: %+v", got)
	}
}

// The leader has dealt with a rejection long ago. A new leader must not back off from the node again.
func TestStandbyDoesNotRepeatRejections(t *testing.T) {
	c := newTestCluster(t)
	p := pendingPod("p")
	p.Spec.NodeName = "n"
	c.Pods().OnAdd(p, false)
	rejected := p.DeepCopy()
	rejected.Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "UnexpectedAdmissionError"}
	c.Pods().OnUpdate(p, rejected)
	c.Prune(noon)
	if got := c.Snapshot().RejectedPods; len(got) > 0 {
		t.Errorf("the standby keeps the rejections %+v", got)
	}

	c.Pods().OnAdd(p, false)
	c.Pods().OnUpdate(p, rejected)
	c.Restore(memory.Memory{})
	c.Advance(noon)
	if got := c.Snapshot().RejectedPods; len(got) > 0 {
		t.Errorf("the new leader has the rejections %+v", got)
	}
}

// Timers that lead to a termination or a report must start at the takeover, and the next save must contain only the
// state of the previous leader.
func TestTakeoverRestartsTimers(t *testing.T) {
	c := state.New(newConfig())
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-idle", ""), instance("i-spot", ""))})
	spot := node("spot")
	spot.Spec.Taints = []corev1.Taint{{Key: v1alpha1.InterruptionTaint, Value: cloud.SpotInterruption}}
	c.Nodes().OnAdd(node("idle"), false)
	c.Nodes().OnAdd(spot, false)
	c.GPUNodes().OnAdd(&v1alpha1.GPUNode{ObjectMeta: metav1.ObjectMeta{Name: "spot"}}, false)
	c.Pods().OnAdd(readyAgent("agent", "spot"), false)
	p := pendingPod("p")
	p.Spec.NodeName = "spot"
	p.Spec.Containers = []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: spot.Status.Allocatable}}}
	c.Pods().OnAdd(p, false)
	c.Prune(ago(30 * time.Minute))

	c.Restore(memory.Memory{})
	if diff := cmp.Diff(state.New(newConfig()).SavedState(noon), c.SavedState(noon), cmpopts.IgnoreUnexported(memory.Memory{})); diff != "" {
		t.Errorf("the state that the new leader would save (-want +got):\n%s", diff)
	}
	c.Advance(noon)
	if since := c.Snapshot().Node("idle").IdleSince; !since.Equal(noon) {
		t.Errorf("the node is idle since %s, want since the takeover", since)
	}
	if since := podOnNode(c, "spot", "p").GPUsUnusedSince; !since.IsZero() {
		t.Errorf("the GPU is reported as unused since %s", since)
	}
}
