package generate

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file has the features that restrict where the pods of a workload may run.

// levels are the node labels of the Topology, beginning with the widest.
var levels = []string{corev1.LabelTopologyZone, rackLabel, corev1.LabelHostname}

func singleZone(_ *scene, g *gang, _ dice) bool {
	g.annotations["capmgr.io/zones"] = "single"
	return true
}

func singleInstanceType(_ *scene, g *gang, _ dice) bool {
	g.annotations["capmgr.io/instance-types"] = "single"
	return true
}

// useTopology creates the Topology, and names it on a workload.
func useTopology(s *scene, g *gang) {
	const name = "datacenter"
	var list []object
	for _, label := range levels {
		list = append(list, object{"nodeLabel": label})
	}
	s.addObject("kai.scheduler/v1alpha1", "Topology", name, object{"spec": object{"levels": list}})
	g.annotations["kai.scheduler/topology"] = name
}

// requiredTopology requires a level for the whole gang, or for one group of Ray workers.
func requiredTopology(s *scene, g *gang, d dice) bool {
	useTopology(s, g)
	annotations := g.annotations
	if d.chance(0.3) && g.kind == rayCluster {
		annotations = g.worker().annotations
	}
	annotations["kai.scheduler/topology-required-placement"] = oneOf(d, levels...)
	return true
}

// segments keeps each pair of workers in one domain.
func segments(s *scene, g *gang, d dice) bool {
	useTopology(s, g)
	w := g.worker()
	if w.minimum < w.replicas {
		w.minimum, w.replicas = 2, 4
	} else {
		w.replicas += w.replicas % 2
		w.minimum = w.replicas
	}
	w.annotations["kai.scheduler/segment-size"] = "2"
	w.annotations["kai.scheduler/segment-topology-required-placement"] = oneOf(d, levels...)
	return true
}

func exclusiveTopology(_ *scene, g *gang, d dice) bool {
	key := "alpha.jobset.sigs.k8s.io/exclusive-topology"
	if g.kind == leaderWorkerSet {
		key = "leaderworkerset.sigs.k8s.io/exclusive-topology"
	}
	g.annotations[key] = oneOf(d, levels...)
	return true
}

// podsOf selects the pods of one role of a gang.
func podsOf(g *gang, r *role) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{workloadLabel: g.name, roleLabel: r.name}}
}

// drawTerm returns a term with which the workers refer to their leader or to each other.
func drawTerm(g *gang, d dice, topologyKeys ...string) []corev1.PodAffinityTerm {
	other := g.worker()
	if d.chance(0.5) && g.leader != nil {
		other = g.leader
	}
	return []corev1.PodAffinityTerm{{LabelSelector: podsOf(g, other), TopologyKey: oneOf(d, topologyKeys...)}}
}

func (r *role) affinity() *corev1.Affinity {
	if r.spec.Affinity == nil {
		r.spec.Affinity = &corev1.Affinity{}
	}
	return r.spec.Affinity
}

func podAffinity(_ *scene, g *gang, d dice) bool {
	g.worker().affinity().PodAffinity = &corev1.PodAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: drawTerm(g, d, levels...),
	}
	return true
}

func podAntiAffinity(_ *scene, g *gang, d dice) bool {
	g.worker().affinity().PodAntiAffinity = &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: drawTerm(g, d,
			corev1.LabelHostname, corev1.LabelHostname, rackLabel, corev1.LabelTopologyZone),
	}
	return true
}

// antiAffinityToOthers keeps the workers away from one role of another workload. The pods of that role have no constraints of their own,
// and differ from others only in their labels.
func antiAffinityToOthers(s *scene, g *gang, d dice) bool {
	others := slices.DeleteFunc(slices.Clone(s.gangs), func(o *gang) bool { return o == g })
	if len(others) == 0 {
		return false
	}
	affinity := g.worker().affinity()
	affinity.PodAntiAffinity = cmp.Or(affinity.PodAntiAffinity, &corev1.PodAntiAffinity{})
	terms := &affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	*terms = append(*terms, drawTerm(oneOf(d, others...), d, corev1.LabelHostname, corev1.LabelHostname, rackLabel)...)
	return true
}

func topologySpread(_ *scene, g *gang, d dice) bool {
	constraint := corev1.TopologySpreadConstraint{
		MaxSkew: 1, TopologyKey: oneOf(d, levels...), WhenUnsatisfiable: corev1.DoNotSchedule,
		LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{workloadLabel: g.name}},
	}
	if d.chance(0.3) { // This also demands a second domain if no node is in it yet.
		constraint.MinDomains = new(int32(2))
	}
	for _, r := range g.roles() {
		r.spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{constraint}
	}
	return true
}

// nodeSelector gives each of some roles its own selector. No node may match it.
func nodeSelector(_ *scene, g *gang, d dice) bool {
	for _, r := range someRoles(g, d) {
		r.spec.NodeSelector = oneOf(d.about(r.name), []map[string]string{
			{corev1.LabelTopologyZone: zoneA},
			{corev1.LabelTopologyZone: zoneA},
			{corev1.LabelTopologyZone: zoneB},
			{corev1.LabelTopologyZone: zoneB},
			{rackLabel: "a1"},
			{corev1.LabelInstanceTypeStable: "g5.xlarge"},
		}...)
	}
	return true
}

func volumes(s *scene, g *gang, d dice) bool {
	mountVolumes(s, g, d, "data", corev1.LabelTopologyZone)
	return true
}

// ebsZoneLabel is the label that the EBS driver puts into the affinity of its volumes. Simulated nodes get it from the
// driver, and not from their node group.
const ebsZoneLabel = "topology.ebs.csi.aws.com/zone"

func ebsVolumes(s *scene, g *gang, d dice) bool {
	mountVolumes(s, g, d, "ebs", ebsZoneLabel)
	return true
}

// mountVolumes gives each of some roles a volume that exists in one zone.
func mountVolumes(s *scene, g *gang, d dice, volume, zoneLabel string) {
	for _, r := range someRoles(g, d) {
		claim := fmt.Sprintf("%s-%s-%s", g.name, r.name, volume)
		s.setup = append(s.setup, fmt.Sprintf("volume %s %s %s", claim, drawPlace(d.about(r.name)).zone, zoneLabel))
		r.spec.Volumes = append(r.spec.Volumes, corev1.Volume{Name: volume, VolumeSource: corev1.VolumeSource{
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim},
		}})
	}
}
