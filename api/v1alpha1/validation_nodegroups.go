package v1alpha1

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

const (
	// maxGroupNameLength ensures that the name of a node group can be used as a label value.
	maxGroupNameLength = validation.LabelValueMaxLength
	// maxASGNameLength is the longest name of an EC2 Auto Scaling group.
	maxASGNameLength = 255
	// maxGroupNodes keeps sums of nodes and prices from overflowing.
	maxGroupNodes = 100_000
	// maxNodeGroups limits the time that it takes to compare each node group with every other.
	maxNodeGroups = 10_000
)

func (v *validator) nodeGroups(path *field.Path) {
	names, asgs := map[string]*field.Path{}, map[string]*field.Path{}
	for i := range v.config.NodeGroups {
		g, at := &v.config.NodeGroups[i], path.Index(i)
		v.groups[g.Name] = g
		v.groupName(g.Name, at.Child("name"), names)
		switch g.Provider {
		case ProviderAWS:
			v.autoScalingGroup(g.AWS, at.Child("aws", "autoScalingGroup"), asgs)
			v.awsFields(g, at)
		case ProviderKarpenter:
			v.karpenterGroup(i, at)
		case ProviderProvisioningRequest, ProviderUnschedulablePods:
			v.externalGroup(i, at)
		case "":
			v.required(at.Child("provider"), "add one of "+providers)
		default:
			v.invalid(at.Child("provider"), g.Provider, "must be one of %s; got %q", providers, g.Provider)
		}
		v.size(g, at)
		v.nodeTemplate(g, at)
		v.nodeResources(g.Resources, at.Child("resources"))
		v.positive(g.ScaleDownAfterIdle, at.Child("scaleDownAfterIdle"))
		v.bootTimes(g, at)
	}
}

const providers = string(ProviderAWS + ", " + ProviderKarpenter + ", " + ProviderProvisioningRequest + ", " + ProviderUnschedulablePods)

func (v *validator) groupName(name string, path *field.Path, seen map[string]*field.Path) {
	if name == "" {
		v.required(path, "add a name")
		return
	}
	if len(name) > maxGroupNameLength || len(validation.IsDNS1123Subdomain(name)) > 0 {
		v.invalid(path, name, "must be a name of lower case letters, digits, '-' and '.', "+
			"with at most %d characters; got %q", maxGroupNameLength, name)
	}
	v.uniqueAmongGroups(path, name, seen)
}

// uniqueAmongGroups checks that no earlier node group has the same value.
func (v *validator) uniqueAmongGroups(path *field.Path, value string, seen map[string]*field.Path) {
	if first, ok := seen[value]; ok {
		v.duplicate(path, value, first)
		return
	}
	seen[value] = path
}

func (v *validator) autoScalingGroup(g *AWSNodeGroup, path *field.Path, seen map[string]*field.Path) {
	switch {
	case g == nil || g.AutoScalingGroup == "":
		v.required(path, "add the name of the EC2 Auto Scaling group")
	case len(g.AutoScalingGroup) > maxASGNameLength:
		v.invalid(path, g.AutoScalingGroup, "must have at most %d characters; got %d",
			maxASGNameLength, len(g.AutoScalingGroup))
	default:
		v.uniqueAmongGroups(path, g.AutoScalingGroup, seen)
	}
}

func (v *validator) size(g *NodeGroup, path *field.Path) {
	v.count(g.MinNodes, path.Child("minNodes"))
	switch {
	case g.IsWholeNodePool(): // It has no size of its own.
	case g.MaxNodes == nil:
		v.required(path.Child("maxNodes"), "add the maximum number of nodes")
	case *g.MaxNodes < 0 || *g.MaxNodes > maxGroupNodes:
		v.invalid(path.Child("maxNodes"), *g.MaxNodes, "must be from 0 to %d; got %d", maxGroupNodes, *g.MaxNodes)
	case g.MinNodes > *g.MaxNodes:
		v.invalid(path.Child("minNodes"), g.MinNodes, "must be at most maxNodes, %d; got %d", *g.MaxNodes, g.MinNodes)
	}
}

func (v *validator) bootTimes(g *NodeGroup, path *field.Path) {
	v.positive(g.ExpectedBootTime, path.Child("expectedBootTime"))
	v.positive(g.ProvisionTimeout, path.Child("provisionTimeout"))
	if g.ExpectedBootTime == nil || g.ProvisionTimeout == nil {
		return
	}
	if boot, timeout := g.ExpectedBootTime.Duration, g.ProvisionTimeout.Duration; 0 < timeout && timeout <= boot {
		v.invalid(path.Child("provisionTimeout"), timeout.String(), "must be longer than expectedBootTime, %s; got %s",
			boot, timeout)
	}
}

// nodeTemplate validates the labels and taints of new nodes.
func (v *validator) nodeTemplate(g *NodeGroup, path *field.Path) {
	for _, key := range sortedKeys(g.Labels) {
		v.label(key, g.Labels[key], path.Child("labels").Key(key))
	}
	for i, taint := range g.Taints {
		v.taint(taint, path.Child("taints").Index(i))
	}
	for i, key := range g.StartupTaints {
		v.label(key, "", path.Child("startupTaints").Index(i))
		v.unique(g.StartupTaints, i, path.Child("startupTaints"))
	}
}

func (v *validator) nodeResources(resources corev1.ResourceList, path *field.Path) {
	for _, name := range slices.Sorted(maps.Keys(resources)) {
		amount, at := resources[name], path.Key(string(name))
		switch {
		case name == corev1.ResourceCPU, name == corev1.ResourceMemory,
			name == corev1.ResourcePods, name == GPUResource:
			v.invalid(at, name, "follows from the instance type or from capacity: remove it")
		case len(validation.IsQualifiedName(string(name))) > 0:
			v.invalid(at, name, "must be the name of a resource, such as hugepages-2Mi; got %q", name)
		case amount.Sign() < 0:
			v.invalid(at, amount.String(), "must be 0 or more; got %s", amount.String())
		}
	}
}

var taintEffects = []string{
	string(corev1.TaintEffectNoSchedule), string(corev1.TaintEffectPreferNoSchedule),
	string(corev1.TaintEffectNoExecute),
}

func (v *validator) taint(taint corev1.Taint, path *field.Path) {
	v.label(taint.Key, taint.Value, path)
	if !slices.Contains(taintEffects, string(taint.Effect)) {
		v.invalid(path.Child("effect"), taint.Effect, "must be one of %s; got %q",
			strings.Join(taintEffects, ", "), taint.Effect)
	}
}
