package state_test

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/state"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// ago returns a time before noon.
func ago(d time.Duration) time.Time { return noon.Add(-d) }

// newConfig returns a configuration with two node groups of the same instance type and zone, and one in another zone.
// All queues may buy nodes.
func newConfig() *v1alpha1.Config {
	maxNodes := int32(16)
	c := &v1alpha1.Config{Defaults: v1alpha1.QueueDefaults{Scaling: &v1alpha1.Scaling{}}}
	for _, name := range []string{"g5-a", "g5-a2", "g5-b"} {
		c.NodeGroups = append(c.NodeGroups, v1alpha1.NodeGroup{Name: name, Provider: v1alpha1.ProviderAWS,
			AWS: &v1alpha1.AWSNodeGroup{AutoScalingGroup: name}, MaxNodes: &maxNodes})
	}
	v1alpha1.SetDefaults(c)
	return c
}

// newCache returns a cache with the node groups of newConfig, without instances.
func newCache() *state.Cache {
	c := state.New(newConfig())
	c.SetGroups([]cloud.NodeGroup{
		group("g5-a", "us-east-1a"), group("g5-a2", "us-east-1a"), group("g5-b", "us-east-1b"),
	})
	return c
}

// group is a node group as the cloud lists it.
func group(name, zone string, instances ...cloud.Instance) cloud.NodeGroup {
	return cloud.NodeGroup{
		Name: name, InstanceType: "g5.xlarge", Zone: zone, CapacityType: "on-demand", Max: 16, PricePerHour: 1.006,
		Template: cloud.NodeTemplate{MilliCPU: 3920, Memory: 14 << 30, GPUs: 1, Pods: 110}, Instances: instances,
	}
}

// instance returns an instance that has been in service since a minute before noon. tag names its CapacityRequest, and
// may be empty.
func instance(id, tag string) cloud.Instance {
	return cloud.Instance{
		ID: id, ProviderID: "aws:///us-east-1a/" + id, InService: true,
		Launched: ago(time.Minute), CapacityRequest: tag,
	}
}

// node is a Ready node with a GPU, on the instance i-NAME.
func node(name string) *corev1.Node {
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.NodeSpec{ProviderID: "aws:///us-east-1a/i-" + name},
		Status: corev1.NodeStatus{
			Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
			Allocatable: corev1.ResourceList{
				corev1.ResourceCPU: resource.MustParse("4"), corev1.ResourceMemory: resource.MustParse("14Gi"),
				corev1.ResourcePods: resource.MustParse("110"), v1alpha1.GPUResource: resource.MustParse("1"),
			}},
	}
}

// pendingPod is a pod that capmgr schedules. It has no queue, and requests nothing.
func pendingPod(name string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name)},
		Spec:       corev1.PodSpec{SchedulerName: "capmgr"},
	}
}

// request is a CapacityRequest of a RayCluster for nodes of a group.
func request(
	name, group string, count int32, created time.Time, change ...func(*v1alpha1.CapacityRequest),
) *v1alpha1.CapacityRequest {
	r := &v1alpha1.CapacityRequest{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: name, UID: types.UID(name), CreationTimestamp: metav1.NewTime(created),
		},
		Spec: v1alpha1.CapacityRequestSpec{
			Gang:  v1alpha1.GangReference{APIVersion: "ray.io/v1", Kind: "RayCluster", Name: "train", UID: "train"},
			Queue: "team-a", Attempt: 1,
			Nodes: []v1alpha1.NodeRequest{{NodeGroup: group, Count: count, ClientToken: name}}}}
	for _, f := range change {
		f(r)
	}
	return r
}

// withCondition adds a condition with status True.
func withCondition(condition, reason string, since time.Time) func(*v1alpha1.CapacityRequest) {
	return func(r *v1alpha1.CapacityRequest) {
		r.Status.Conditions = append(r.Status.Conditions, metav1.Condition{
			Type: condition, Status: metav1.ConditionTrue, Reason: reason, LastTransitionTime: metav1.NewTime(since)})
	}
}

// withInstances adds instances to the status.
func withInstances(group string, ids ...string) func(*v1alpha1.CapacityRequest) {
	return func(r *v1alpha1.CapacityRequest) {
		r.Status.Nodes = append(r.Status.Nodes, v1alpha1.NodeStatus{NodeGroup: group, Instances: ids})
	}
}

// withLaunchFailure adds the error that the cloud returned for g5.xlarge in us-east-1a, and the condition Failed.
func withLaunchFailure(group, reason string, at time.Time) func(*v1alpha1.CapacityRequest) {
	return func(r *v1alpha1.CapacityRequest) {
		r.Status.Nodes = append(r.Status.Nodes, v1alpha1.NodeStatus{
			NodeGroup: group, LaunchFailure: &v1alpha1.LaunchFailure{
				Reason: reason, InstanceType: "g5.xlarge", Zone: "us-east-1a",
				CapacityType: "on-demand", At: metav1.NewTime(at)},
		})
		withCondition(v1alpha1.ConditionFailed, reason, at)(r)
	}
}
