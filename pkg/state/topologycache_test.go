package state_test

import (
	"fmt"
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

func (c *testCluster) topology() *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"levels": []any{
		map[string]any{"nodeLabel": "example.com/block"},
		map[string]any{"nodeLabel": "example.com/rack", "alias": "rack"}}}}}
	u.SetName("dc")
	c.Topologies().OnAdd(u, false)
	return u
}

func placement(topology, required, preferred string) map[string]string {
	return map[string]string{v1alpha1.TopologyAnnotation: topology,
		v1alpha1.TopologyRequiredAnnotation: required, v1alpha1.TopologyPreferredAnnotation: preferred}
}

// constraintsOf returns the required and preferred depths of a pod's constraints, starting with the innermost
// constraint.
func constraintsOf(p *snapshot.Pod) string {
	var depths []string
	for c := p.Topology; c != nil; c = c.Parent {
		depths = append(depths, fmt.Sprintf("%d/%d", c.Required, c.Preferred))
	}
	return strings.Join(depths, " in ")
}

func TestTopologyAnnotations(t *testing.T) {
	for name, test := range map[string]struct {
		owner, template       map[string]string
		head, worker, invalid string
	}{
		"of the owner":  {placement("dc", "example.com/block", "rack"), nil, "1/2", "1/2", ""},
		"of a template": {nil, placement("dc", "rack", ""), "0/0", "2/0 in 0/0", ""},
		"inherited": {placement("dc", "example.com/block", ""),
			placement("", "", "rack"), "1/0", "0/2 in 1/0", ""},
		"no level":     {placement("dc", "", ""), nil, "", "", ""},
		"no Topology":  {placement("", "rack", ""), nil, "", "", ""},
		"a wrong name": {placement("cd", "rack", ""), nil, "", "", `the Topology "cd" does not exist`},
		"a missing level": {placement("dc", "row", ""), nil, "", "",
			`the Topology "dc" has no level "row", only example.com/block, example.com/rack`},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.topology()
			c.pod("head", c.cluster("train", nil, "", func(rc *rayv1.RayCluster) {
				rc.Annotations, rc.Spec.WorkerGroupSpecs[0].Template.Annotations = test.owner, test.template
			}), "RayCluster", ray.HeadGroup)
			g := c.only()
			head, worker := constraintsOf(g.Members[0]), constraintsOf(g.Groups[1].Template)
			if head != test.head || worker != test.worker || g.Invalid != test.invalid {
				t.Errorf("got %q, %q, %q; want %q, %q, %q",
					head, worker, g.Invalid, test.head, test.worker, test.invalid)
			}
		})
	}
}

func TestTopologyOfRayJob(t *testing.T) {
	c := newTestCluster(t)
	c.job("train", func(j *rayv1.RayJob) { j.Annotations = placement("dc", "rack", "") })
	unconstrained := c.only().PodSetHash
	u := c.topology()
	g := c.only()
	if g.Invalid != "" || g.PodSetHash == unconstrained {
		t.Errorf("got %q and hash %s, want a valid gang with another hash", g.Invalid, g.PodSetHash)
	}
	head, submitter := constraintsOf(g.Groups[0].Template), constraintsOf(g.Group(ray.SubmitterGroup).Template)
	if head != "2/0 in 0/0" || submitter != "0/0" {
		t.Errorf("got %q for the head and %q for the submitter, want a rack for the head only", head, submitter)
	}
	c.Topologies().OnDelete(u)
	if c.only().Invalid == "" {
		t.Error("the gang is valid without its Topology")
	}
}
