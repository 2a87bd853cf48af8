package v1alpha1

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// maxNodePoolEntryName limits the name of an entry for a whole NodePool. The entry is expanded into node groups whose
// names also contain the instance type and the capacity type, so the limit leaves room for both.
const maxNodePoolEntryName = 36

// karpenterGroup validates a node group with the provider karpenter.
func (v *validator) karpenterGroup(index int, path *field.Path) {
	g := &v.config.NodeGroups[index]
	v.unsupported(g, path, map[string]bool{
		"aws":                 g.AWS != nil,
		"provisioningRequest": g.ProvisioningRequest != nil,
		"unschedulablePods":   g.UnschedulablePods != nil,
		"allowSharedASG":      g.AllowSharedASG,
	})
	if g.IsWholeNodePool() {
		v.wholeNodePool(g, path)
	} else {
		v.label("instanceType", g.InstanceType, path.Child("instanceType"))
	}
	if g.Capacity != nil {
		v.capacity(g.Capacity, path.Child("capacity"))
	}
	if g.Karpenter == nil || g.Karpenter.NodePool == "" {
		v.required(path.Child("karpenter", "nodePool"), "add the name of the NodePool")
		return
	}
	v.objectName(g.Karpenter.NodePool, path.Child("karpenter", "nodePool"))
	if t := g.Karpenter.CapacityType; !slices.Contains([]string{"", CapacityTypeOnDemand, CapacityTypeSpot, CapacityTypeReserved}, t) {
		v.invalid(path.Child("karpenter", "capacityType"), t, "must be %s, %s or %s; got %q",
			CapacityTypeOnDemand, CapacityTypeSpot, CapacityTypeReserved, t)
	}
	if k := slices.IndexFunc(v.config.NodeGroups[:index], g.Overlaps); k >= 0 {
		v.invalid(path.Child("karpenter"), g.Karpenter.NodePool,
			"has the same nodes as the node group %s; set another instanceType, capacityType or zone", v.config.NodeGroups[k].Name)
	}
}

// Overlaps reports whether a node could belong to both of two node groups with the provider karpenter.
func (g *NodeGroup) Overlaps(other NodeGroup) bool {
	if g.Karpenter == nil || other.Karpenter == nil {
		return false
	}
	return g.Karpenter.NodePool == other.Karpenter.NodePool && g.InstanceType == other.InstanceType &&
		cmp.Or(g.Karpenter.CapacityType, CapacityTypeOnDemand) == cmp.Or(other.Karpenter.CapacityType, CapacityTypeOnDemand) &&
		(g.Zone == other.Zone || g.Zone == "" || other.Zone == "")
}

// wholeNodePool rejects the fields that have a meaning only for a single instance type.
func (v *validator) wholeNodePool(g *NodeGroup, path *field.Path) {
	if len(g.Name) > maxNodePoolEntryName {
		v.invalid(path.Child("name"), g.Name, "must have at most %d characters without instanceType; got %d",
			maxNodePoolEntryName, len(g.Name))
	}
	set := map[string]bool{"capacity": g.Capacity != nil, "hourlyPrice": g.HourlyPrice != nil, "minNodes": g.MinNodes != 0}
	for _, name := range sortedKeys(set) {
		if set[name] {
			v.errs = append(v.errs, field.Forbidden(path.Child(name), "applies to one instance type; add instanceType, or remove it"))
		}
	}
	if g.MaxNodes != nil {
		v.errs = append(v.errs, field.Forbidden(path.Child("maxNodes"),
			"applies to one instance type; add instanceType, or set limits.nodes in the NodePool instead"))
	}
}

// notWholeNodePool rejects a number of nodes for an entry that stands for nodes of different sizes.
func (v *validator) notWholeNodePool(name string, path *field.Path) {
	if g := v.groups[name]; g != nil && g.IsWholeNodePool() {
		v.errs = append(v.errs, field.Forbidden(path, "needs a node group with instanceType; use maxGPUs or maxHourlyCost instead"))
	}
}
