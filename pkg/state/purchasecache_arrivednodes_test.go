package state_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/state"
)

// poolLabel marks the nodes of the group "external".
const poolLabel = "node-restriction.kubernetes.io/pool"

// newExternalCache has one node group, whose nodes Cluster Autoscaler adds.
func newExternalCache() *state.Cache {
	maxNodes, price := int32(8), v1alpha1.Dollar
	config := &v1alpha1.Config{NodeGroups: []v1alpha1.NodeGroup{{
		Name: "external", Provider: v1alpha1.ProviderProvisioningRequest, MaxNodes: &maxNodes, HourlyPrice: &price,
		ProvisioningRequest: &v1alpha1.ProvisioningRequestNodeGroup{
			NodeSelector: map[string]string{poolLabel: "external"},
		},
		Capacity: &v1alpha1.NodeCapacity{
			CPU: resource.MustParse("4"), Memory: resource.MustParse("16Gi"), GPUs: 1, Pods: 58,
		},
	}}}
	v1alpha1.SetDefaults(config)
	c := state.New(config)
	c.SetGroups(cloud.GroupsFromConfig([]cloud.GroupConfig{state.GroupConfig(config.NodeGroups[0])}))
	return c
}

// externalNode is a node of the group that was created some time before noon.
func externalNode(name string, age time.Duration, change ...func(*corev1.Node)) *corev1.Node {
	n := node(name)
	n.Labels = map[string]string{poolLabel: "external"}
	n.CreationTimestamp = metav1.NewTime(ago(age))
	n.Spec.ProviderID = ""
	for _, f := range change {
		f(n)
	}
	return n
}

func withTaint(key string) func(*corev1.Node) {
	return func(n *corev1.Node) { n.Spec.Taints = []corev1.Taint{{Key: key, Effect: corev1.TaintEffectNoSchedule}} }
}

func TestExternalGroup(t *testing.T) {
	c := newExternalCache()
	c.Nodes().OnAdd(externalNode("a", time.Minute), true)
	c.Nodes().OnAdd(externalNode("other", time.Minute, func(n *corev1.Node) { n.Labels[poolLabel] = "other" }), true)
	c.Nodes().OnAdd(externalNode("without-gpu", time.Minute, func(n *corev1.Node) { n.Status.Allocatable = nil }), true)
	c.Advance(noon)
	s := c.Snapshot()
	g := s.NodeGroup("external")
	if !g.HidesInstances || g.Max != 8 || g.ObservationError != "" || g.Price != 1_000_000 {
		t.Errorf("group: got %+v", g)
	}
	want := s.Node("a").Allocatable // What a node offers replaces the configured capacity.
	if g.Template.Allocatable != want || g.Template.Object.Labels[poolLabel] != "external" {
		t.Errorf("template: got %v with labels %v, want %v", g.Template.Allocatable, g.Template.Object.Labels, want)
	}
	wantInstances := []snapshot.Instance{
		{ID: "a", Node: "a", State: snapshot.InstanceRunning, Launched: ago(time.Minute)},
		{ID: "without-gpu", Node: "without-gpu", State: snapshot.InstanceRunning, Launched: ago(time.Minute)},
	}
	if diff := cmp.Diff(wantInstances, g.Instances); diff != "" {
		t.Errorf("instances (-want +got):\n%s", diff)
	}
	if n := s.Node("a"); n.Group != "external" || n.InstanceID != "a" || !n.Usable {
		t.Errorf("node a: got group %q, usable %t (%s)", n.Group, n.Usable, n.UnusableReason)
	}
	if n := s.Node("without-gpu"); n.Usable {
		t.Error("a node without the configured GPU is usable")
	}
	if n := s.Node("other"); n.Group != "" {
		t.Errorf("node with another label: got group %q, want none", n.Group)
	}
}

func TestExternalScaleDown(t *testing.T) {
	for _, taint := range []string{"ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted"} {
		c := newExternalCache()
		c.Nodes().OnAdd(externalNode("a", time.Minute, withTaint(taint)), true)
		c.Advance(noon)
		s := c.Snapshot()
		usable, instance := s.Node("a").Usable, s.NodeGroup("external").Instances[0].State
		if usable || instance != snapshot.InstanceTerminating {
			t.Errorf("taint %s: got usable %t and instance %s, want false and Terminating", taint, usable, instance)
		}
	}
}

func TestExternalNodesOfRequests(t *testing.T) {
	const old, young = 3 * time.Minute, 2 * time.Minute
	cases := map[string]struct {
		change func(*state.Cache)
		want   map[string][]string // instances by request
	}{
		"two requests": {
			func(c *state.Cache) {
				c.AssumeRequest(request("young", "external", 2, ago(young)))
				c.AssumeRequest(request("old", "external", 2, ago(old)))
				for k, age := range []time.Duration{30 * time.Second, time.Minute, 45 * time.Second} {
					c.Nodes().OnAdd(externalNode(fmt.Sprint("n", k), age), true)
				}
			},
			map[string][]string{"old": {"n1", "n2"}, "young": {"n0"}},
		},
		"node older than the request": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "external", 2, ago(young)))
				c.Nodes().OnAdd(externalNode("before", old), true)
				c.Nodes().OnAdd(externalNode("after", time.Minute), true)
			},
			map[string][]string{"x": {"after"}},
		},
		"node with other pods": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "external", 2, ago(young)))
				c.Nodes().OnAdd(externalNode("used", time.Minute), true)
				c.Nodes().OnAdd(externalNode("free", time.Second), true)
				c.Pods().OnAdd(&corev1.Pod{
					ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "p", UID: types.UID("p")},
					Spec:       corev1.PodSpec{NodeName: "used"},
				}, true)
			},
			map[string][]string{"x": {"free"}},
		},
		"nodes in the status": {
			func(c *state.Cache) {
				c.AssumeRequest(request("old", "external", 1, ago(old)))
				c.AssumeRequest(request("young", "external", 1, ago(young), withInstances("external", "a")))
				c.Nodes().OnAdd(externalNode("a", time.Minute), true)
				c.Nodes().OnAdd(externalNode("b", time.Second), true)
			},
			map[string][]string{"old": {"b"}, "young": {"a"}},
		},
		"lost node": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "external", 1, ago(old), withInstances("external", "lost")))
				c.Nodes().OnAdd(externalNode("a", time.Minute), true)
			},
			map[string][]string{"x": {"lost"}},
		},
		"nodes of a released request": {
			func(c *state.Cache) {
				c.AssumeRequest(request("closed", "external", 1, ago(old), withInstances("external", "a"),
					withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonGangPlaced, noon)))
				c.AssumeRequest(request("young", "external", 1, ago(young)))
				c.Nodes().OnAdd(externalNode("a", time.Minute), true)
			},
			map[string][]string{"young": nil},
		},
		"node being removed": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "external", 1, ago(young)))
				c.Nodes().OnAdd(externalNode("a", time.Minute, withTaint("ToBeDeletedByClusterAutoscaler")), true)
			},
			map[string][]string{"x": nil},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newExternalCache()
			tc.change(c)
			got := map[string][]string{}
			c.Advance(noon)
			for _, b := range c.Snapshot().CapacityRequests {
				got[b.Request] = b.Nodes[0].Instances
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestExternalBootTime(t *testing.T) {
	c := newExternalCache()
	c.AssumeRequest(request("x", "external", 1, ago(5*time.Minute)))
	c.Nodes().OnAdd(externalNode("requested", time.Minute), true)
	c.Nodes().OnAdd(externalNode("z-other", 10*time.Second), true)
	c.Advance(noon)
	got := c.Snapshot().NodeGroup("external").Instances
	if !got[0].Launched.Equal(ago(5*time.Minute)) || !got[1].Launched.Equal(ago(10*time.Second)) {
		t.Errorf("got launched at %s and %s, want the time of the request and that of the node",
			got[0].Launched, got[1].Launched)
	}
	pending := c.PendingLaunches()
	if len(pending) != 1 || pending[0].Request.Name != "x" ||
		!cmp.Equal(pending[0].ArrivedNodes, []string{"requested"}) ||
		!cmp.Equal(c.ArrivedNodes(pending[0].Request, "external"), []string{"requested"}) {
		t.Errorf("pending launches: got %+v", pending)
	}
}

func TestExternalNodesOfFailedRequest(t *testing.T) {
	c := newExternalCache()
	c.AssumeRequest(request("x", "external", 2, ago(5*time.Minute), withInstances("external", "a"),
		withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonProvisionTimeout, noon)))
	c.Nodes().OnAdd(externalNode("a", time.Minute), true)
	c.Advance(noon)
	s := c.Snapshot()
	usable, instance := s.Node("a").Usable, s.NodeGroup("external").Instances[0].State
	if !usable || instance != snapshot.InstanceRunning {
		t.Errorf("got usable %t and instance %s, want true and Running: capmgr does not terminate it", usable, instance)
	}
}

// The annotations that capmgr adds keep other autoscalers from removing a node, but they do not restrict capmgr itself.
func TestOwnScaleDownAnnotations(t *testing.T) {
	c := newExternalCache()
	annotated := func(annotations map[string]string) func(*corev1.Node) {
		return func(n *corev1.Node) { n.Annotations = annotations }
	}
	c.Nodes().OnAdd(externalNode("capmgr", time.Minute, annotated(map[string]string{
		v1alpha1.DoNotDisruptAnnotation: "true", v1alpha1.AddedAnnotationsAnnotation: v1alpha1.DoNotDisruptAnnotation,
		v1alpha1.CapacityRequestAnnotation: "ml/x"})), true)
	c.Nodes().OnAdd(externalNode("user", time.Minute,
		annotated(map[string]string{v1alpha1.DoNotDisruptAnnotation: "true"})), true)
	c.Advance(noon)
	s := c.Snapshot()
	if capmgr, user := s.Node("capmgr").RemovalBlocked, s.Node("user").RemovalBlocked; capmgr != "" || user == "" {
		t.Errorf("removal blocked: got %q for capmgr's annotation and %q for a user's", capmgr, user)
	}
	if diff := cmp.Diff(map[string]string{"capmgr": "ml/x"}, c.ProtectedNodes()); diff != "" {
		t.Errorf("protected nodes (-want +got):\n%s", diff)
	}
}

func TestLaunchFailureOfExternalGroup(t *testing.T) {
	c := newExternalCache()
	c.AssumeRequest(request("x", "external", 1, ago(time.Minute), func(r *v1alpha1.CapacityRequest) {
		r.Status.Nodes = []v1alpha1.NodeStatus{
			{
				NodeGroup: "external", LaunchFailure: &v1alpha1.LaunchFailure{
					Reason: v1alpha1.ReasonInsufficientCapacity, At: metav1.NewTime(noon),
				},
			},
		}
	}, withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonInsufficientCapacity, noon)))
	c.Advance(noon)
	g := c.Snapshot().NodeGroup("external")
	b := scaling.BackoffOf(g, noon)
	if !b.Until.Equal(noon.Add(3*time.Minute)) || b.Cause != snapshot.InsufficientCapacity {
		t.Errorf("got a back-off until %s for %s, want 3m for %s", b.Until, b.Cause, snapshot.InsufficientCapacity)
	}
	if !g.HidesInstances {
		t.Error("the group of an external autoscaler does not hide its instances")
	}
}

// externalObjects holds the objects that the API server stores for an external node group.
type externalObjects struct {
	now      time.Time
	requests map[string]*v1alpha1.CapacityRequest
	nodes    map[string]*corev1.Node
	version  int
}

// newCache returns the cache of a manager that has just started.
func (o *externalObjects) newCache() *state.Cache {
	c := newExternalCache()
	for _, name := range slices.Sorted(maps.Keys(o.nodes)) {
		c.Nodes().OnAdd(o.nodes[name], true)
	}
	for _, name := range slices.Sorted(maps.Keys(o.requests)) {
		c.AssumeRequest(o.requests[name])
	}
	return c
}

// assigned returns the open request of each node. It checks that no node belongs to two requests, and that no request
// has more nodes than it asked for.
func (o *externalObjects) assigned(t *rapid.T, c *state.Cache) map[string]string {
	c.Advance(o.now)
	assigned := map[string]string{}
	for _, p := range c.PendingLaunches() {
		if len(p.ArrivedNodes) > int(p.Nodes.Count) {
			t.Fatalf("request %s has nodes %v, want at most %d", p.Request.Name, p.ArrivedNodes, p.Nodes.Count)
		}
		for _, node := range p.ArrivedNodes {
			if other := assigned[node]; other != "" {
				t.Fatalf("node %s belongs to requests %s and %s", node, other, p.Request.Name)
			}
			assigned[node] = p.Request.Name
		}
	}
	return assigned
}

// change applies a random change, and delivers it to a running manager.
func (o *externalObjects) change(t *rapid.T, c *state.Cache) {
	o.now = o.now.Add(time.Duration(rapid.IntRange(0, 20).Draw(t, "seconds")) * time.Second)
	o.version++
	pick := func(names []string) string {
		if len(names) == 0 {
			return ""
		}
		return rapid.SampledFrom(names).Draw(t, "name")
	}
	update := func(r *v1alpha1.CapacityRequest, change func(*v1alpha1.CapacityRequest)) {
		r = r.DeepCopy()
		r.ResourceVersion = fmt.Sprint(o.version)
		change(r)
		o.requests[r.Name] = r
		c.AssumeRequest(r)
	}
	requests, nodes := slices.Sorted(maps.Keys(o.requests)), slices.Sorted(maps.Keys(o.nodes))
	switch rapid.SampledFrom([]string{
		"request", "add node", "add node", "remove node", "update status", "update status", "close",
	}).Draw(t, "change") {
	case "request":
		name := fmt.Sprint("r", o.version)
		update(request(name, "external", int32(rapid.IntRange(1, 3).Draw(t, "count")), o.now), func(
			*v1alpha1.CapacityRequest,
		) {
		})
	case "add node":
		n := externalNode(fmt.Sprint("n", o.version), noon.Sub(o.now))
		o.nodes[n.Name] = n
		c.Nodes().OnAdd(n, false)
	case "remove node":
		if name := pick(nodes); name != "" {
			c.Nodes().OnDelete(o.nodes[name])
			delete(o.nodes, name)
		}
	case "update status": // as the executor does after a decision
		if name := pick(requests); name != "" {
			c.Advance(o.now)
			arrived := c.ArrivedNodes(o.requests[name], "external")
			update(o.requests[name], func(r *v1alpha1.CapacityRequest) {
				for _, st := range r.Status.Nodes {
					arrived = append(arrived, st.Instances...)
				}
				slices.Sort(arrived)
				r.Status.Nodes = []v1alpha1.NodeStatus{{NodeGroup: "external", Instances: slices.Compact(arrived)}}
			})
		}
	case "close":
		if name := pick(requests); name != "" {
			update(o.requests[name], withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonGangPlaced, o.now))
		}
	}
}

// The assignment of nodes to requests is the same after a restart, and an open request keeps the nodes in its status.
func TestExternalAssignmentAfterRestart(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := &externalObjects{
			now: noon, requests: map[string]*v1alpha1.CapacityRequest{}, nodes: map[string]*corev1.Node{},
		}
		c := o.newCache()
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			o.change(t, c)
			got := o.assigned(t, c)
			if restarted := o.assigned(t, o.newCache()); !maps.Equal(got, restarted) {
				t.Fatalf("got %v, and %v after a restart", got, restarted)
			}
			for name, r := range o.requests {
				for _, st := range r.Status.Nodes {
					for _, node := range st.Instances {
						isOpen := len(r.Status.Conditions) == 0
						if o.nodes[node] != nil && isOpen && got[node] != name {
							t.Fatalf("node %s is in the status of %s and belongs to %q", node, name, got[node])
						}
					}
				}
			}
		}
	})
}

// The limit on new nodes per hour counts the nodes that exist, not the nodes that were requested.
func TestRecentExternalPurchases(t *testing.T) {
	cases := map[string]struct {
		change []func(*v1alpha1.CapacityRequest)
		want   []snapshot.RecentPurchase
	}{
		"Open": {nil, []snapshot.RecentPurchase{
			{At: noon, Nodes: 3, Queue: "team-a", Gang: "raycluster/ml/train"},
		}},
		"TimedOut": {[]func(*v1alpha1.CapacityRequest){
			withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonProvisionTimeout, ago(30*time.Second))}, nil},
		"NotNeeded": {[]func(*v1alpha1.CapacityRequest){withInstances("external", "a"),
			withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonNotNeeded, ago(30*time.Second))},
			[]snapshot.RecentPurchase{
				{At: ago(29 * time.Second), Nodes: 1, Queue: "team-a", Gang: "raycluster/ml/train"},
			}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newExternalCache()
			c.AssumeRequest(request("x", "external", 3, ago(time.Minute), tc.change...))
			c.Advance(noon)
			if diff := cmp.Diff(tc.want, c.Snapshot().RecentPurchases); diff != "" {
				t.Errorf("recent purchases (-want +got):\n%s", diff)
			}
		})
	}
}
