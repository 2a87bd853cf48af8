package state_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// launchedNode is the node "a" of the node group g5-a, which has the provider karpenter.
type launchedNode struct {
	object *corev1.Node
	group  cloud.NodeGroup
	config *v1alpha1.Config
}

func newLaunchedNode() *launchedNode {
	l := &launchedNode{node("a"), group("g5-a", "us-east-1a", instance("i-a", "")), newConfig()}
	l.config.NodeGroups[0].Provider = v1alpha1.ProviderKarpenter
	l.object.Labels = map[string]string{v1alpha1.LaunchedLabel: "true"}
	l.object.Annotations = map[string]string{v1alpha1.DoNotDisruptAnnotation: "true"}
	return l
}

func (l *launchedNode) cache() *state.Cache {
	c := state.New(l.config)
	c.SetGroups([]cloud.NodeGroup{l.group})
	c.Nodes().OnAdd(l.object, false)
	return c
}

func TestDeletionOfANodeIsANotice(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*launchedNode)
		want   string
	}{
		"on demand":      {func(*launchedNode) {}, cloud.NodeDeletion},
		"Spot":           {func(l *launchedNode) { l.group.CapacityType = "spot" }, cloud.SpotInterruption},
		"by capmgr":      {func(l *launchedNode) { l.object.Spec.Taints = []corev1.Taint{{Key: v1alpha1.DrainingTaint}} }, ""},
		"other provider": {func(l *launchedNode) { l.config = newConfig() }, ""},
	} {
		l := newLaunchedNode()
		l.object.DeletionTimestamp = &metav1.Time{Time: noon}
		test.change(l)
		c := l.cache()
		c.Advance(noon)
		s := c.Snapshot()
		avoidsGroup := !s.NodeGroup("g5-a").InterruptedAt.IsZero()
		if got := s.Node("a").Interruption; got != test.want || avoidsGroup != (got == cloud.SpotInterruption) {
			t.Errorf("%s: interruption %q, want %q; the node group is avoided: %v", name, got, test.want, avoidsGroup)
		}
	}
}

func TestOutdatedNodeIsReplacedWhenItsWorkEnds(t *testing.T) {
	l := newLaunchedNode()
	l.group.Instances[0].OutdatedAt = noon
	c := l.cache()
	expect := func(when string, after time.Duration, replaced bool) {
		t.Helper()
		c.Advance(noon.Add(after))
		if n := c.Snapshot().Node("a"); (n.Interruption == snapshot.Outdated) != replaced || n.Usable == replaced {
			t.Errorf("%s: interruption %q, usable: %v", when, n.Interruption, n.Usable)
		}
	}
	expect("just launched", 0, false)

	work := pendingPod("work")
	work.Spec.NodeName = "a"
	c.Pods().OnAdd(work, false)
	c.Pods().OnAdd(pendingPod("preemptor"), false)
	expect("while work runs", time.Hour, false)

	for _, g := range c.Snapshot().Gangs {
		if g.Name == "preemptor" {
			c.RecordPreemption(g.ID, noon.Add(time.Hour))
		}
	}
	c.Pods().OnDelete(work)
	expect("emptied for a preemptor", time.Hour, false)
	expect("empty", 2*time.Hour, true)
}

func TestNodesOfANodePool(t *testing.T) {
	l := newLaunchedNode()
	l.group.Template.StartupTaints, l.object.Spec.Taints = []string{"cilium"}, []corev1.Taint{{Key: "cilium"}}
	c := l.cache()
	c.Advance(noon)
	if n := c.Snapshot().Node("a"); n.StartupTaint != "cilium" || n.RemovalBlocked != "" {
		t.Errorf("start-up taint %q, removal blocked by %q", n.StartupTaint, n.RemovalBlocked)
	}
}
