package v1alpha1

import (
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

const (
	// These are the limits on the number and the length of the spec.parameters of a ProvisioningRequest.
	maxParameters, maxParameterLength = 100, 255
	// checkCapacityPrefix is the prefix of the provisioning class that does not add nodes.
	checkCapacityPrefix = "check-capacity."
	// maxGPUs and maxPods keep sums from overflowing.
	maxGPUs, maxPods = 1024, 10_000
)

// maxCPU and maxMemory keep sums from overflowing.
var (
	maxCPU    = resource.MustParse("10k")
	maxMemory = resource.MustParse("1Pi")
)

// awsFields rejects fields that the provider aws ignores.
func (v *validator) awsFields(g *NodeGroup, path *field.Path) {
	v.unsupported(g, path, map[string]bool{
		"karpenter":           g.Karpenter != nil,
		"provisioningRequest": g.ProvisioningRequest != nil,
		"unschedulablePods":   g.UnschedulablePods != nil,
		"capacity":            g.Capacity != nil,
		"instanceType":        g.InstanceType != "",
	})
}

// externalGroup validates a node group with an external autoscaler.
func (v *validator) externalGroup(index int, path *field.Path) {
	g := &v.config.NodeGroups[index]
	v.unsupported(g, path, map[string]bool{
		"aws":                 g.AWS != nil,
		"karpenter":           g.Karpenter != nil,
		"provisioningRequest": g.ProvisioningRequest != nil && g.Provider != ProviderProvisioningRequest,
		"unschedulablePods":   g.UnschedulablePods != nil && g.Provider != ProviderUnschedulablePods,
		"minNodes":            g.MinNodes > 0,
		"autoRepair":          g.AutoRepair,
		"scaleDownAfterIdle":  g.ScaleDownAfterIdle != nil,
		"allowSharedASG":      g.AllowSharedASG,
	})
	// The table of known instance types is not part of the API, so the code that loads the file checks the instance
	// type.
	if g.HourlyPrice == nil && g.InstanceType == "" {
		v.required(path.Child("hourlyPrice"), `add instanceType, or the price of one node, such as "1.006"`)
	}
	if g.Capacity != nil || g.InstanceType == "" {
		v.capacity(g.Capacity, path.Child("capacity"))
	}
	if g.InstanceType != "" {
		v.label("instanceType", g.InstanceType, path.Child("instanceType"))
	}
	if g.Provider == ProviderUnschedulablePods {
		v.nodeSelector(index, path.Child("unschedulablePods", "nodeSelector"))
		return
	}
	if g.ProvisioningRequest != nil {
		v.provisioningRequest(g.ProvisioningRequest, path.Child("provisioningRequest"))
	}
	v.nodeSelector(index, path.Child("provisioningRequest", "nodeSelector"))
}

// unsupported rejects the fields that are set but have no effect with the provider of the node group.
func (v *validator) unsupported(g *NodeGroup, path *field.Path, set map[string]bool) {
	for _, name := range sortedKeys(set) {
		if set[name] {
			v.errs = append(v.errs,
				field.Forbidden(path.Child(name), "not supported by the provider "+string(g.Provider)+"; remove it"))
		}
	}
}

func (v *validator) capacity(c *NodeCapacity, path *field.Path) {
	if c == nil {
		v.required(path, "add instanceType, or the allocatable capacity of one node, such as "+
			"{cpu: 3920m, memory: 14162Mi, gpus: 1, pods: 58}")
		return
	}
	v.quantity(c.CPU, maxCPU, path.Child("cpu"))
	v.quantity(c.Memory, maxMemory, path.Child("memory"))
	v.between(c.GPUs, 0, maxGPUs, path.Child("gpus"))
	v.between(c.Pods, 1, maxPods, path.Child("pods"))
}

func (v *validator) quantity(q, limit resource.Quantity, path *field.Path) {
	if q.Sign() <= 0 || q.Cmp(limit) > 0 {
		v.invalid(path, q.String(), "must be more than 0 and at most %s; got %s", limit.String(), q.String())
	}
}

func (v *validator) provisioningRequest(p *ProvisioningRequestNodeGroup, path *field.Path) {
	if strings.HasPrefix(p.ClassName, checkCapacityPrefix) {
		v.invalid(path.Child("className"), p.ClassName, "%s does not add nodes; use %s",
			p.ClassName, BestEffortAtomicClass)
	} else {
		v.objectName(p.ClassName, path.Child("className"))
	}
	parameters := path.Child("parameters")
	if len(p.Parameters) > maxParameters {
		v.invalid(parameters, len(p.Parameters), "must have at most %d entries; got %d",
			maxParameters, len(p.Parameters))
	}
	for _, key := range sortedKeys(p.Parameters) {
		if n := len(p.Parameters[key]); n > maxParameterLength {
			v.invalid(parameters.Key(key), n, "must have at most %d characters; got %d", maxParameterLength, n)
		}
	}
}

// nodeSelector checks that the selector of a node group matches the group's own nodes, and no nodes of another group.
func (v *validator) nodeSelector(index int, path *field.Path) {
	g := &v.config.NodeGroups[index]
	selector := g.NodeSelector()
	if len(selector) == 0 {
		v.required(path, "add labels that only nodes of this group have")
		return
	}
	for _, key := range sortedKeys(selector) {
		v.label(key, selector[key], path.Key(key))
		if value, ok := g.Labels[key]; ok && value != selector[key] {
			v.invalid(path.Key(key), selector[key], "must be the same as in labels, %q; got %q", value, selector[key])
		}
	}
	for i := range v.config.NodeGroups {
		other := &v.config.NodeGroups[i]
		if i == index || !other.External() || len(other.NodeSelector()) == 0 || !selects(selector, other) {
			continue
		}
		if i > index && selects(other.NodeSelector(), g) {
			continue // The two groups select each other's nodes. Report that only once, for the second group.
		}
		v.invalid(path, selector, "also selects the nodes of the node group %s; add a label that those do not have",
			other.Name)
		return
	}
}

// selects reports whether a selector matches the nodes of a group, judging by the labels in the configuration.
func selects(selector map[string]string, g *NodeGroup) bool {
	for key, want := range selector {
		got, found := g.NodeSelector()[key]
		if !found {
			got, found = g.Labels[key]
		}
		if !found || got != want {
			return false
		}
	}
	return true
}
