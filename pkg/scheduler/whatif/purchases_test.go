package whatif_test

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func waitingIn(s *snapshot.Snapshot) []*snapshot.Gang {
	return slices.DeleteFunc(slices.Clone(s.Gangs), func(g *snapshot.Gang) bool { return g.Members[0].Node != "" })
}

func TestNodesForCountsEveryGang(t *testing.T) {
	for _, gangs := range []int{1, 40, 500} {
		s := incidents.Crowded(1, 1, 1, gangs)
		if nodes, suffices := whatif.NodesFor(s, waitingIn(s), s.NodeGroups[0]); nodes != gangs || !suffices {
			t.Errorf("%d gangs that each fill a node need %d nodes (suffices: %t)", gangs, nodes, suffices)
		}
	}
}

func TestNodesForUsesFreeNodesFirst(t *testing.T) {
	s := incidents.Crowded(1, 1, 2, 3)
	s.Gangs, s.Nodes[0].Pods = s.Gangs[1:], nil
	if nodes, _ := whatif.NodesFor(s, waitingIn(s), s.NodeGroups[0]); nodes != 2 {
		t.Errorf("three gangs beside one free node need %d more nodes, want 2", nodes)
	}
}

// Each worker fits the small and cheap nodes, but all of them must share one host.
func TestScalingRaisesSkipsAGroupWhoseNodesHaveNoDomainForTheGang(t *testing.T) {
	s := incidents.Crowded(2, 1, 2, 1)
	small, g := s.NodeGroups[0], waitingIn(s)[0]
	small.Price, small.Template.Allocatable.MilliGPU = 1_000_000, 1000
	for _, group := range s.NodeGroups {
		group.Template.Object = &corev1.Node{}
		group.Template.Object.Labels = map[string]string{corev1.LabelHostname: group.Template.Name}
	}
	g.Topology = &snapshot.TopologyConstraint{
		Topology: "hosts", RequiredLevel: corev1.LabelHostname, Levels: []string{corev1.LabelHostname}, Required: 1,
	}
	workers := &g.Groups[1]
	workers.Min, workers.Desired, workers.Workers = 2, 2, nil
	workers.Request = snapshot.Resources{MilliGPU: 1000}
	second := *g.Members[1]
	second.UID, second.Name = "uid-second", "second"
	g.Members = append(g.Members, &second)
	for k, p := range g.Members {
		if p.Topology = g.Topology; k > 0 {
			p.Request = workers.Request
		}
	}

	if _, suffices := whatif.NodesFor(s, waitingIn(s), small); suffices {
		t.Error("nodes with one GPU suffice for two GPUs on one host")
	}
	if raises := whatif.ScalingRaises(s, waitingIn(s)); len(raises) != 1 || raises[0].Group != s.NodeGroups[1] {
		t.Errorf("got %+v, want a larger size for %s", raises, s.NodeGroups[1].Name)
	}
}

func TestScalingRaisesWithoutAQueue(t *testing.T) {
	s := incidents.Crowded(1, 1, 1, 1)
	waiting := waitingIn(s)
	waiting[0].Queue = "misspelled"
	if raises := whatif.ScalingRaises(s, waiting); len(raises) > 0 {
		t.Errorf("got %+v, but no limit is in the way", raises)
	}
}

func TestNodesForRespectsTaintsAndSelectors(t *testing.T) {
	taints := []corev1.Taint{{Key: "reserved", Effect: corev1.TaintEffectNoSchedule}}
	preference := []corev1.Taint{{Key: "reserved", Effect: corev1.TaintEffectPreferNoSchedule}}
	tolerant := corev1.PodSpec{Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}}
	onlyNew := corev1.PodSpec{NodeSelector: map[string]string{"age": "new"}}
	for name, c := range map[string]struct {
		pod         corev1.PodSpec
		free, group []corev1.Taint
		nodes       int
		suffices    bool
	}{
		"the free node is tainted":       {free: taints, nodes: 3, suffices: true},
		"its taint is tolerated":         {pod: tolerant, free: taints, nodes: 2, suffices: true},
		"its taint is only a preference": {free: preference, nodes: 2, suffices: true},
		"the free node is not selected":  {pod: onlyNew, nodes: 3, suffices: true},
		"the node group is tainted":      {group: taints},
	} {
		s := incidents.Crowded(1, 1, 2, 3)
		s.Gangs, s.Nodes[0].Pods = s.Gangs[1:], nil
		s.Nodes[0].Object = &corev1.Node{Spec: corev1.NodeSpec{Taints: c.free}}
		template := s.NodeGroups[0].Template
		template.Class, template.Object = "new", &corev1.Node{Spec: corev1.NodeSpec{Taints: c.group}}
		template.Object.Labels = onlyNew.NodeSelector
		for _, g := range waitingIn(s) {
			for _, p := range g.Members {
				p.Object = &corev1.Pod{Spec: c.pod}
			}
		}
		if nodes, suffices := whatif.NodesFor(s, waitingIn(s), s.NodeGroups[0]); nodes != c.nodes || suffices != c.suffices {
			t.Errorf("%s: got %d nodes (suffices: %t), want %d (%t)", name, nodes, suffices, c.nodes, c.suffices)
		}
	}
}

func TestTheAutoscalerAddsTheOtherNodes(t *testing.T) {
	s := incidents.Crowded(1, 1, 1, 1)
	s.Autoscaler.Name = "Karpenter"
	waiting := waitingIn(s)
	waiting[0].Members[0].Request.MilliCPU = 1_000_000 // The head fits no node group.
	if nodes, suffices := whatif.NodesFor(s, waiting, s.NodeGroups[0]); nodes != 1 || !suffices {
		t.Errorf("the worker needs %d nodes (suffices: %t), want 1", nodes, suffices)
	}
	if s.NodeGroups = nil; whatif.LacksNodes(s, waiting) {
		t.Error("nodes are lacking, although the autoscaler adds all of them")
	}
}
