package state_test

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// newCacheAfterNode returns a cache that had a node of g5-a with less memory than the cloud declares, and with a pod of
// a DaemonSet. The node has been terminated.
func newCacheAfterNode(ready bool) *state.Cache {
	c := newCache()
	g := group("g5-a", "us-east-1a", instance("i-n", ""))
	g.LaunchVersion = "lt:1"
	c.SetGroups([]cloud.NodeGroup{g})
	n := node("n")
	n.Status.Allocatable = corev1.ResourceList{
		"cpu": resource.MustParse("3900m"), "memory": resource.MustParse("10Gi"), "pods": resource.MustParse("50"),
		"nvidia.com/gpu": resource.MustParse("1"), "ephemeral-storage": resource.MustParse("80Gi")}
	n.Status.DeclaredFeatures = []string{"UserNamespacesHostNetworkSupport"}
	if !ready {
		n.Status.Conditions = nil
	}
	c.Nodes().OnAdd(n, false)
	set := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: "set", UID: "set"}}
	daemon := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "daemon", UID: "daemon",
		OwnerReferences: []metav1.OwnerReference{
			*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind(state.DaemonSet)),
		}},
		Spec: corev1.PodSpec{NodeName: "n", Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{
			Requests: corev1.ResourceList{"cpu": resource.MustParse("400m")}}}}}}
	c.Pods().OnAdd(daemon, false)
	c.Advance(noon)
	c.Owners(state.DaemonSet).OnAdd(set, false) // informers deliver in any order
	c.Advance(noon)
	c.Pods().OnDelete(daemon)
	c.Nodes().OnDelete(n)
	g.Instances = nil
	c.SetGroups([]cloud.NodeGroup{g})
	return c
}

func TestObservedNodeTemplate(t *testing.T) {
	// nextLeader returns the cache of the next leader, which sees the group with the given launch version.
	nextLeader := func(launchVersion string) *state.Cache {
		next := newCache()
		next.Restore(saveAndParse(t, newCacheAfterNode(true), noon))
		g := group("g5-a", "us-east-1a")
		g.LaunchVersion = launchVersion
		next.SetGroups([]cloud.NodeGroup{g})
		return next
	}
	observed := snapshot.Resources{MilliCPU: 3500, Memory: 10 << 30, MilliGPU: 1000}
	declared := snapshot.Resources{MilliCPU: 3920, Memory: 14 << 30, MilliGPU: 1000}
	cases := map[string]struct {
		cache *state.Cache
		at    time.Time
		want  snapshot.Resources
	}{
		"same leader":        {newCacheAfterNode(true), noon, observed},
		"next leader":        {nextLeader("lt:1"), noon, observed},
		"new launch version": {nextLeader("lt:2"), noon, declared},
		"template expired":   {newCacheAfterNode(true), noon.Add(8 * 24 * time.Hour), declared},
		"node never Ready":   {newCacheAfterNode(false), noon, declared},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			tc.cache.Advance(tc.at)
			g := tc.cache.Snapshot().NodeGroup("g5-a")
			if got := g.Template.Free(); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
			storage := g.Template.Object.Status.Allocatable[corev1.ResourceEphemeralStorage]
			features := g.Template.Object.Status.DeclaredFeatures
			if tc.want == observed && (storage.Value() != 80<<30 || len(features) != 1) {
				t.Errorf("got ephemeral storage %s and features %q, want those of the node", storage.String(), features)
			}
		})
	}
}

func TestTemplateIsLearnedInTheSnapshotOfItsNode(t *testing.T) {
	c := newCache()
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-n", ""))})
	n := node("n")
	n.Status.Allocatable["cpu"] = resource.MustParse("2")
	c.Nodes().OnAdd(n, false)
	c.Advance(noon)
	if got := c.Snapshot().NodeGroup("g5-a").Template.Allocatable.MilliCPU; got != 2000 {
		t.Errorf("new nodes are expected to have %d millicores, want 2000 like the first one", got)
	}
}

func TestTemplateOfSimilarGroup(t *testing.T) {
	declared := snapshot.Resources{MilliCPU: 3920, Memory: 14 << 30, MilliGPU: 1000}
	observed := snapshot.Resources{MilliCPU: 3500, Memory: 10 << 30, MilliGPU: 1000}
	cases := map[string]struct {
		change func(*cloud.NodeGroup)
		want   snapshot.Resources
	}{
		"another zone and name": {func(g *cloud.NodeGroup) {
			g.Template.Labels = map[string]string{corev1.LabelTopologyZone: g.Zone, "eks.amazonaws.com/nodegroup": g.Name}
		}, observed},
		"another instance type": {
			func(g *cloud.NodeGroup) { g.InstanceType = "g6.xlarge" },
			snapshot.Resources{MilliCPU: 3520, Memory: 14 << 30, MilliGPU: 1000},
		},
		"another label": {func(g *cloud.NodeGroup) { g.Template.Labels = map[string]string{"team": "a"} }, declared},
		"another taint": {func(g *cloud.NodeGroup) { g.Template.Taints = []cloud.Taint{{Key: "a", Effect: "NoSchedule"}} }, declared},
		"no GPUs":       {func(g *cloud.NodeGroup) { g.Template.GPUs = 0 }, snapshot.Resources{MilliCPU: 3920, Memory: 14 << 30}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c, g := newCacheAfterNode(true), group("g5-b", "us-east-1b")
			tc.change(&g)
			c.SetGroups([]cloud.NodeGroup{g})
			c.Advance(noon)
			if got := c.Snapshot().NodeGroup("g5-b").Template.Free(); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
		})
	}
}

// Feature discovery runs on the nodes of all groups, or on none.
func TestGPULabelsOfOtherGroup(t *testing.T) {
	for model, want := range map[string]string{"A10G": "NVIDIA-A10G", "L4": ""} {
		c, n := newCache(), node("n")
		used, empty := group("g5-a", "us-east-1a", instance("i-n", "")), group("g5-a2", "us-east-1a")
		used.Template.GPUModel, empty.Template.GPUModel = "A10G", model
		c.SetGroups([]cloud.NodeGroup{used, empty})
		n.Labels = map[string]string{"nvidia.com/gpu.product": "NVIDIA-A10G", "nvidia.com/gpu.count": "1"}
		c.Nodes().OnAdd(n, false)
		c.Advance(noon)
		c.Advance(noon)
		got := c.Snapshot().NodeGroup("g5-a2").Template.Object.Labels
		if got["nvidia.com/gpu.product"] != want || got["nvidia.com/gpu.count"] != "" {
			t.Errorf("%s: got labels %v, want the product %q and no count", model, got, want)
		}
	}
}

func TestLabelsThatFollowTheZone(t *testing.T) {
	const ebs, driver, id = "topology.ebs.csi.aws.com/zone", "topology.disk.example.com/zone", "topology.k8s.aws/zone-id"
	c, n := newCache(), node("outside-of-all-groups")
	n.Labels = map[string]string{corev1.LabelTopologyZone: "us-east-1a", driver: "us-east-1a", id: "use1-az4", "pool": "us-east-1a"}
	c.Nodes().OnAdd(n, false)
	c.Advance(noon)
	c.Nodes().OnDelete(n)
	c.Advance(noon)
	for group, want := range map[string]map[string]string{
		"g5-a": {ebs: "us-east-1a", driver: "us-east-1a", id: "use1-az4", "pool": ""},
		"g5-b": {ebs: "us-east-1b", driver: "us-east-1b", id: "", "pool": ""},
	} {
		for key, value := range want {
			if got := c.Snapshot().NodeGroup(group).Template.Object.Labels[key]; got != value {
				t.Errorf("%s: got %s=%q, want %q", group, key, got, value)
			}
		}
	}
}
