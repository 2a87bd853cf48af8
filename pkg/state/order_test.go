package state_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/state"
)

// The plan must not depend on the order in which informers deliver objects.
func TestDeliveryOrder(t *testing.T) {
	var deliveries []func(*state.Cache)
	deliver := func(f func(*state.Cache)) { deliveries = append(deliveries, f) }
	unlimited := queuev2.QueueResource{Quota: -1, Limit: -1}
	for k := range 3 {
		name := fmt.Sprint("q", k)
		deliver(func(c *state.Cache) {
			c.Queues().OnAdd(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name)},
				Spec: queuev2.QueueSpec{
					Resources: &queuev2.QueueResources{GPU: unlimited, CPU: unlimited, Memory: unlimited},
				}}, true)
		})
	}
	for k := range 3 {
		n := node(fmt.Sprint("n", k))
		deliver(func(c *state.Cache) { c.Nodes().OnAdd(n, true) })
	}
	deliver(func(c *state.Cache) {
		c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-n0", ""), instance("i-n1", ""))})
	})
	for k := range 4 {
		rc := &rayv1.RayCluster{ObjectMeta: meta(fmt.Sprint("rc-", k), nil, ""), Spec: clusterSpec(1)}
		rc.Labels = map[string]string{v1alpha1.QueueLabel: fmt.Sprint("q", k)}
		deliver(func(c *state.Cache) { c.RayClusters().OnAdd(rc, true) })
		for _, group := range []string{"headgroup", "w"} {
			p := &corev1.Pod{ObjectMeta: meta(rc.Name+"-"+group, rc, "RayCluster"), Spec: template("2").Spec}
			p.Labels = map[string]string{"ray.io/group": group}
			deliver(func(c *state.Cache) { c.Pods().OnAdd(p, true) })
		}
	}
	d := app("web", nil, "", v1alpha1.QueueLabel, "q1")
	set := app("web-1", d, state.Deployment)
	deliver(func(c *state.Cache) { c.Owners(state.Deployment).OnAdd(d, true) })
	deliver(func(c *state.Cache) { c.Owners(state.ReplicaSet).OnAdd(set, true) })
	for _, name := range []string{"web-1-a", "web-1-b"} {
		p := &corev1.Pod{ObjectMeta: app(name, set, state.ReplicaSet).ObjectMeta, Spec: template("1").Spec}
		deliver(func(c *state.Cache) { c.Pods().OnAdd(p, true) })
	}
	decide := func(order []func(*state.Cache)) (decisions []string) {
		c := state.New(newConfig())
		for _, deliver := range order {
			deliver(c)
		}
		c.Advance(noon)
		p := scheduler.New(anyNodeFits{}).Decide(c.Snapshot())
		for _, s := range p.Steps {
			decisions = append(decisions, s.String())
		}
		for _, s := range p.Statuses {
			decisions = append(decisions, s.Gang.String()+" "+s.Text())
		}
		return decisions
	}
	want := decide(deliveries)
	if len(want) < 6 {
		t.Fatalf("got only %d decisions, which is not enough for a comparison: %v", len(want), want)
	}
	rapid.Check(t, func(t *rapid.T) {
		if diff := cmp.Diff(want, decide(rapid.Permutation(deliveries).Draw(t, "order"))); diff != "" {
			t.Fatalf("the plan depends on the order (-want +got):\n%s", diff)
		}
	})
}
