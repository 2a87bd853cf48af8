package karpenter

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// claimLabels returns the labels that Karpenter would give to a NodeClaim of the NodePool, and capmgr's own label.
func (p *nodePool) claimLabels() map[string]string {
	spec := &p.Spec.Template.Spec
	labels := map[string]string{}
	all := p.requirements()
	for _, r := range all {
		// Nothing else would set a user-defined label, and Karpenter would consider a node without it to have drifted.
		if !p.isSetByKarpenter(r.Key) && needsLabel(r) {
			labels[r.Key] = all.anyValue(r.Key)
		}
	}
	maps.Copy(labels, p.Spec.Template.Metadata.Labels)
	labels[spec.NodeClassRef.Group+"/"+strings.ToLower(spec.NodeClassRef.Kind)] = spec.NodeClassRef.Name
	labels[nodePoolLabel], labels[v1alpha1.LaunchedLabel] = p.Name, "true"
	return labels
}

// isSetByKarpenter reports whether a label describes the instance, so that its value is known only after the launch.
func (p *nodePool) isSetByKarpenter(key string) bool {
	domain, _, _ := strings.Cut(key, "/")
	return slices.Contains([]string{p.Spec.Template.Spec.NodeClassRef.Group, "karpenter.sh", "topology.k8s.aws"}, domain) ||
		slices.Contains([]string{
			corev1.LabelTopologyZone, corev1.LabelTopologyRegion, corev1.LabelInstanceTypeStable,
			corev1.LabelArchStable, corev1.LabelOSStable, corev1.LabelWindowsBuild,
		}, key)
}

// aliases maps the other names that Karpenter accepts for a label to its usual name.
var aliases = map[string]string{
	corev1.LabelFailureDomainBetaZone:   corev1.LabelTopologyZone,
	"topology.ebs.csi.aws.com/zone":     corev1.LabelTopologyZone,
	corev1.LabelFailureDomainBetaRegion: corev1.LabelTopologyRegion,
	corev1.LabelInstanceType:            corev1.LabelInstanceTypeStable,
	"beta.kubernetes.io/arch":           corev1.LabelArchStable,
	"beta.kubernetes.io/os":             corev1.LabelOSStable,
}

// instanceTypeName matches the category, the generation and the size in a name such as g4dn.xlarge.
var instanceTypeName = regexp.MustCompile(`^([a-z]+)(\d+)[^.]*\.(.+)$`)

// instanceLabels returns the labels by which Karpenter describes an instance, as far as the catalog knows them. The labels of
// a Karpenter provider are in the API group of its node class.
func (p *nodePool) instanceLabels(m cloud.Market) map[string]string {
	labels := map[string]string{corev1.LabelInstanceTypeStable: m.InstanceType, capacityTypeLabel: m.CapacityType}
	labels[corev1.LabelOSStable] = "linux"
	if arch := p.requirements().values(corev1.LabelArchStable); len(arch) == 1 {
		labels[corev1.LabelArchStable] = arch[0]
	}
	if m.CapacityType == cloud.Reserved {
		labels[p.reservationLabel("type")], labels[p.reservationLabel("interruptible")] = ordinaryReservation, "false"
	}
	if p.isAutoMode() {
		labels[autoModeGroup+"/compute-type"] = "auto"
	}
	prefix := p.Spec.Template.Spec.NodeClassRef.Group + "/instance-"
	if parts := instanceTypeName.FindStringSubmatch(m.InstanceType); parts != nil {
		labels[prefix+"family"] = catalog.Family(m.InstanceType)
		labels[prefix+"category"], labels[prefix+"generation"], labels[prefix+"size"] = parts[1], parts[2], parts[3]
	}
	t, known := catalog.Lookup(m.InstanceType)
	if !known {
		return labels
	}
	labels[corev1.LabelArchStable] = t.Arch
	labels[prefix+"gpu-manufacturer"] = "nvidia"
	labels[prefix+"gpu-name"] = strings.ToLower(strings.ReplaceAll(t.GPUModel, " ", "-"))
	labels[prefix+"cpu-manufacturer"], labels[prefix+"hypervisor"] = t.CPUManufacturer, t.Hypervisor
	labels[prefix+"encryption-in-transit-supported"], labels[prefix+"capability-flex"] = "true", "false"
	for name, n := range map[string]int64{
		"cpu": t.VCPUs, "memory": t.Memory >> 20, "gpu-count": t.GPUs, "gpu-memory": t.GPUMemory >> 20, "local-nvme": t.LocalNVMeGB,
		"network-bandwidth": t.NetworkMbps, "ebs-bandwidth": t.EBSMbps, "cpu-sustained-clock-speed-mhz": t.CPUMHz,
	} {
		if n > 0 {
			labels[prefix+name] = strconv.FormatInt(n, 10)
		}
	}
	return labels
}

// regionName matches the region in the name of a zone, such as us-east-1a or us-west-2-lax-1a.
var regionName = regexp.MustCompile(`^[a-z]+(-[a-z]+)+-\d+`)

// zoneLabels returns the labels that the nodes of a group get because of their zone.
func (b *blueprint) zoneLabels(g cloud.GroupConfig, zone string) map[string]string {
	labels := map[string]string{}
	if region := regionName.FindString(zone); region != "" {
		labels[corev1.LabelTopologyRegion], labels[corev1.LabelFailureDomainBetaRegion] = region, region
	}
	for _, s := range b.class.Status.Subnets {
		if s.Zone == zone && s.ZoneID != "" {
			labels[zoneIDLabel] = s.ZoneID
		}
	}
	g.Zone = zone
	if reservations := b.reservationsOf(g); len(reservations) == 1 && g.Pool.CapacityType == cloud.Reserved {
		labels[b.reservationLabel("id")] = reservations[0].ID
	}
	return labels
}

// requirements returns all requirements of the NodePool, with the usual name of each label. For Karpenter, the labels of its
// template are requirements too.
func (p *nodePool) requirements() requirements {
	all, labels := slices.Clone(p.Spec.Template.Spec.Requirements), p.Spec.Template.Metadata.Labels
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		all = append(all, corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{labels[key]}})
	}
	for k, r := range all {
		all[k].Key = cmp.Or(aliases[r.Key], r.Key)
	}
	return all
}

// allows reports whether the NodePool's requirements allow an instance type and capacity type.
func (p *nodePool) allows(m cloud.Market) bool {
	all := p.requirements()
	needsMissingLabel := func(r corev1.NodeSelectorRequirement) bool { return needsLabel(r) && p.lacksLabel(m, r.Key) }
	return all.allow(p.instanceLabels(m)) && !slices.ContainsFunc(all, needsMissingLabel)
}

// lacksLabel reports whether the instances of a market are known not to have a label. For Karpenter,
// "accelerators" are Trainium and Inferentia chips, which no instance type with GPUs has.
func (p *nodePool) lacksLabel(m cloud.Market, key string) bool {
	name, _ := strings.CutPrefix(key, p.Spec.Template.Spec.NodeClassRef.Group+"/")
	_, hasGPUs := catalog.Lookup(m.InstanceType)
	if strings.HasPrefix(name, "capacity-reservation-") {
		return m.CapacityType != cloud.Reserved
	}
	return hasGPUs && strings.HasPrefix(name, "instance-accelerator-")
}
