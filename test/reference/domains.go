package reference

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	topologyAnnotation      = "kai.scheduler/topology"
	requiredLevelAnnotation = "kai.scheduler/topology-required-placement"
)

// domain requires that some pods of a gang run on nodes that have the same values for some labels. Zones, instance types, topology levels,
// segments and exclusive topologies are all expressed in this way.
type domain struct {
	labels []string
	has    func(*pod) bool
	// If exclusiveBy is not empty, all other pods of gangs with the same exclusiveBy must stay out of the domain.
	exclusiveBy string
	// isOfTopology is false for the zone and the instance type that GPU pods must share.
	isOfTopology bool
}

func (d domain) isLabeled(n *node) bool {
	return !slices.ContainsFunc(d.labels, func(label string) bool { return n.object.Labels[label] == "" })
}

func (d domain) isSame(a, b *node) bool {
	return !slices.ContainsFunc(d.labels, func(label string) bool { return a.object.Labels[label] != b.object.Labels[label] })
}

// excludes reports whether a pod must stay out of the domain.
func (d domain) excludes(p *pod) bool {
	return d.exclusiveBy != "" && !d.has(p) && p.role != nil && p.role.gang.exclusiveBy == d.exclusiveBy
}

// addGangDomains adds the domains that a workload's annotations require for all of its pods.
func (c *cluster) addGangDomains(g *gang, annotations map[string]string) {
	isMember := func(p *pod) bool { return p.role != nil && p.role.gang == g }
	hasGPUs := func(p *pod) bool { return isMember(p) && p.needs.gpu > 0 }
	if annotations["capmgr.io/zones"] == "single" {
		g.domains = append(g.domains, domain{labels: []string{corev1.LabelTopologyZone}, has: hasGPUs})
	}
	if annotations["capmgr.io/instance-types"] == "single" {
		g.domains = append(g.domains, domain{labels: []string{corev1.LabelInstanceTypeStable}, has: hasGPUs})
	}
	c.addLevel(g, annotations[topologyAnnotation], annotations[requiredLevelAnnotation], isMember)
}

// addRoleDomains adds the domains that a template's annotations require for its pods.
func (c *cluster) addRoleDomains(r *role, ofOwner map[string]string) {
	own := r.template.Annotations
	c.addLevel(r.gang, cmp.Or(own[topologyAnnotation], ofOwner[topologyAnnotation]), own[requiredLevelAnnotation],
		func(p *pod) bool { return p.role == r })
}

// addSegments divides a role into segments if its template asks for that.
func (c *cluster) addSegments(r *role, ofOwner map[string]string, indexLabel string) {
	own := r.template.Annotations
	size := number(own["kai.scheduler/segment-size"], 0)
	if size == 0 {
		return
	}
	r.segmentSize, r.unit, r.indexLabel = size, size, indexLabel
	for segment := range (r.desired + size - 1) / size {
		c.addLevel(r.gang, cmp.Or(own[topologyAnnotation], ofOwner[topologyAnnotation]),
			own["kai.scheduler/segment-topology-required-placement"],
			func(p *pod) bool { return p.role == r && p.segment == segment })
	}
}

// addLevel requires some pods to share one domain at a level of a Topology. Two racks with the same name in different zones are different
// domains, so the labels of all wider levels must be equal as well.
func (c *cluster) addLevel(g *gang, topology, level string, has func(*pod) bool) {
	if topology == "" || level == "" {
		return
	}
	var labels []string
	for _, each := range c.levelsOf(topology) {
		label, _ := each["nodeLabel"].(string)
		if labels = append(labels, label); label == level || each["alias"] == level {
			g.domains = append(g.domains, domain{labels: labels, has: has, isOfTopology: true})
			return
		}
	}
	g.domains = append(g.domains, domain{labels: []string{"no node has the label of an unknown level"}, has: has, isOfTopology: true})
}

func (c *cluster) levelsOf(topology string) (levels []map[string]any) {
	for _, o := range c.objects {
		if u, is := o.(*unstructured.Unstructured); is && u.GetKind() == "Topology" && u.GetName() == topology {
			list, _, _ := unstructured.NestedSlice(u.Object, "spec", "levels")
			for _, level := range list {
				fields, _ := level.(map[string]any)
				levels = append(levels, fields)
			}
		}
	}
	return levels
}

// addExclusiveDomain keeps some roles in one domain, and keeps the same operator's other pods out of it. The operator enforces this by
// adding affinities to the pods, so it cannot be seen from the templates of pods that have not been created yet.
func (g *gang) addExclusiveDomain(annotations map[string]string, key string, roles ...*role) {
	if label := annotations[key]; label != "" {
		g.exclusiveBy = key
		for _, r := range roles {
			r.follows = label
		}
		roles[0].firstFollower = 1
		g.domains = append(g.domains, domain{
			isOfTopology: true,
			labels:       []string{label}, exclusiveBy: key, has: func(p *pod) bool { return slices.Contains(roles, p.role) },
		})
	}
}

// needsRoomToGrow reports whether a gang may prefer a dearer domain, because its first pods tie its elastic pods to that domain.
func (g *gang) needsRoomToGrow() bool {
	return len(g.domains) > 0 && slices.ContainsFunc(g.roles, func(r *role) bool { return max(r.desired, r.maximum) > r.minimum })
}

// checkDomains reports a violation if a plan binds a pod outside the domain that its gang requires.
func (d *decision) checkDomains() {
	s := search{cluster: d.cluster, placed: placesOf(without(d.running, d.leaving))}
	for _, a := range only(d.bound, func(a assignment) bool { return a.node != nil }) {
		if !s.keepsDomains(a.pod, a.node) {
			d.violated(Permitted, "a pod is bound outside its domain", "%s", placement{a})
		}
		s.placed = append(s.placed, a)
	}
}
