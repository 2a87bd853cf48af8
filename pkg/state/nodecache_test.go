package state_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

func TestIdleTimeAfterShortPod(t *testing.T) {
	for name, bound := range map[string]bool{"observed bind": true, "assumed bind": false} {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			c.Nodes().OnAdd(node("a"), true)
			c.Advance(ago(time.Hour))
			p := pendingPod("p")
			c.Pods().OnAdd(p, false)
			c.AssumeBound(p.UID, "a")
			if bound {
				p = p.DeepCopy()
				p.Spec.NodeName = "a"
				c.Pods().OnUpdate(nil, p)
			}
			c.Pods().OnDelete(p)
			c.Advance(noon)
			if s := c.Snapshot(); !s.Nodes[0].IdleSince.Equal(noon) {
				t.Errorf("idle since %s, want %s", s.Nodes[0].IdleSince, noon)
			}
		})
	}
}

// The node group determines whether a node has to advertise GPUs, but the group is unknown while the cloud does not
// respond.
func TestNodeOfUnlistedInstance(t *testing.T) {
	c := newCache()
	c.Advance(ago(time.Hour))
	n := node("a")
	delete(n.Status.Allocatable, v1alpha1.GPUResource)
	c.Nodes().OnAdd(n, false)
	c.Advance(ago(3 * time.Minute))
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-a", ""))})
	c.Advance(ago(2 * time.Minute))
	if s := c.Snapshot(); s.Nodes[0].Usable || !s.Nodes[0].IdleSince.IsZero() {
		t.Errorf("without GPUs: usable %v, idle since %s", s.Nodes[0].Usable, s.Nodes[0].IdleSince)
	}
	n = n.DeepCopy()
	n.Status.Allocatable = corev1.ResourceList{
		corev1.ResourcePods: resource.MustParse("110"), v1alpha1.GPUResource: resource.MustParse("1"),
	}
	c.Nodes().OnUpdate(nil, n)
	c.Advance(noon)
	if s := c.Snapshot(); !s.Nodes[0].IdleSince.Equal(noon) {
		t.Errorf("with GPUs: idle since %s, want %s", s.Nodes[0].IdleSince, noon)
	}
}

// EKS replaces a node whose GPUs do not work after ten minutes. Until then, it gets no pods.
func TestNodeThatEKSRepairs(t *testing.T) {
	for status, want := range map[corev1.ConditionStatus]string{
		corev1.ConditionFalse: "EKS reports that its GPUs do not work: NvidiaXID79Error",
		corev1.ConditionTrue:  "", corev1.ConditionUnknown: "",
	} {
		c := newCache()
		n := node("a")
		n.Status.Conditions = append(n.Status.Conditions, corev1.NodeCondition{
			Type: "AcceleratedHardwareReady", Status: status, Reason: "NvidiaXID79Error",
		})
		c.Nodes().OnAdd(n, true)
		c.Advance(noon)
		if got := c.Snapshot().Nodes[0]; got.UnusableReason != want || got.Usable != (want == "") {
			t.Errorf("condition %s: usable %v, reason %q; want %q", status, got.Usable, got.UnusableReason, want)
		}
	}
}

// The EKS images set this label, and no other label that indicates GPUs.
func TestNodeOutsideGroupsWaitsForGPUs(t *testing.T) {
	c, n := newCache(), node("a")
	n.Labels = map[string]string{"nvidia.com/gpu.present": "true"}
	delete(n.Status.Allocatable, v1alpha1.GPUResource)
	c.Nodes().OnAdd(n, true)
	c.Advance(noon)
	if c.Snapshot().Nodes[0].Usable {
		t.Error("it is usable before it offers GPUs")
	}
}
