package generate

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// rackLabel is the node label with the name of the rack.
const rackLabel = "example.com/rack"

// object is a part of a YAML document.
type object = map[string]any

// child returns the object at a path of keys, and creates it if it is missing.
func child(o object, path ...string) object {
	for _, key := range path {
		next, ok := o[key].(object)
		if !ok {
			next = object{}
			o[key] = next
		}
		o = next
	}
	return o
}

// scene has the objects and events of a cluster. It starts from the base, and then each feature changes it.
type scene struct {
	config  object // the configuration without its node groups
	nodes   []object
	groups  []*sceneGroup
	queues  []object
	gangs   []*gang
	budgets []object
	objects map[string]object // These are complete objects that exist from the start, by kind and name.

	intactNodes []string // These nodes exist from the start, and no fault is planned for them.
	setup       []string // These events come before the first workload.
	events      []event

	applied []use
}

// sceneGroup is a node group in the cloud and in the configuration.
type sceneGroup struct {
	group
	cloud, config object
}

// event is a line of the history.
type event struct {
	at   time.Duration
	line string
}

// build returns the scene of a cluster.
func (c *Cluster) build() *scene {
	s := &scene{config: object{}, objects: map[string]object{}, intactNodes: c.initialNodeNames()}
	for _, n := range c.nodes {
		s.addNode(n)
	}
	for _, g := range c.groups {
		s.addGroup(g)
	}
	for _, q := range c.queues {
		spec := object{"name": q.name}
		if q.gpuQuota != unlimited {
			spec["quota"] = q.gpuQuota
		}
		s.queues = append(s.queues, spec)
	}
	for _, w := range c.workloads {
		s.gangs = append(s.gangs, newGang(w))
		s.at(w.arrival, "create %s", w.name)
	}
	for _, u := range c.uses {
		if features[u.feature].apply(s, u.target, newDice(u.seed, "")) {
			s.applied = append(s.applied, u)
		}
	}
	return s
}

func (s *scene) addNode(n node) {
	s.nodes = append(s.nodes, object{
		"name": n.name, "cpu": n.cpus, "memory": fmt.Sprintf("%dGi", n.memoryGi), "gpus": n.gpus,
		"labels": object{
			corev1.LabelTopologyZone:       n.zone,
			corev1.LabelInstanceTypeStable: fmt.Sprintf("own-%dgpu", n.gpus),
			rackLabel:                      n.rack,
		},
	})
}

func (s *scene) addGroup(g group) {
	child(s.config, "defaults", "scaling") // Without it, no queue may buy nodes.
	s.groups = append(s.groups, &sceneGroup{
		group:  g,
		cloud:  object{"type": g.instanceType, "zone": g.zone, "labels": object{rackLabel: g.rack}},
		config: object{"name": g.name, "provider": "aws", "aws": object{"autoScalingGroup": g.name}, "maxNodes": g.maxNodes},
	})
}

// addObject adds a complete object, or replaces the one with the same kind and name.
func (s *scene) addObject(apiVersion, kind, name string, o object) {
	o["apiVersion"], o["kind"], child(o, "metadata")["name"] = apiVersion, kind, name
	s.objects[kind+"/"+name] = o
}

// at adds an event. Events of the same time happen in the order of the calls.
func (s *scene) at(at time.Duration, format string, args ...any) {
	s.events = append(s.events, event{at, fmt.Sprintf(format, args...)})
}

// reserveForFault makes sure that a node still exists when a fault hits it, whatever capmgr decides until then. It
// returns false if the node does not exist from the start, or if another fault may delete it.
func (s *scene) reserveForFault(node string) bool {
	k := slices.Index(s.intactNodes, node)
	if k < 0 {
		return false
	}
	s.intactNodes = slices.Delete(s.intactNodes, k, k+1)
	if !slices.ContainsFunc(s.nodes, func(n object) bool { return nameOf(n) == node }) {
		s.setup = append(s.setup, "protect "+node+" "+v1alpha1.ScaleDownDisabledAnnotation)
	}
	return true
}

// find returns the first element that matches.
func find[T any](list []T, matches func(T) bool) (found T, ok bool) {
	if k := slices.IndexFunc(list, matches); k >= 0 {
		return list[k], true
	}
	return found, false
}
