package doctor

import (
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
)

// observedGroup is a node group whose nodes capmgr launches itself, as its provider describes it.
type observedGroup struct {
	cloud.NodeGroup
	config *v1alpha1.NodeGroup
	// bottlerocket is true if new nodes are known to run Bottlerocket, whose images include the device plugin.
	bottlerocket bool
}

// observedGroups returns the node groups of the aws and karpenter providers. After an error, it still returns the groups that
// could be read.
func (d *Doctor) observedGroups(ctx context.Context) ([]observedGroup, error) {
	groups, poolErr := d.poolGroups(ctx)
	groups = slices.Clone(groups)
	autoScalingGroups, err := d.autoScalingGroups(ctx)
	for _, g := range autoScalingGroups {
		groups = append(groups, observedGroup{NodeGroup: g.NodeGroup, config: g.config})
	}
	return groups, errors.Join(poolErr, err)
}

// object names what a user has to change for the group. All groups of a NodePool share their settings.
func (g observedGroup) object() string {
	if g.config.Karpenter != nil {
		return "nodepool/" + g.config.Karpenter.NodePool
	}
	return "nodegroup/" + g.config.Name
}

// has reports whether a node is an instance of the group.
func (g observedGroup) has(n *corev1.Node) bool {
	return slices.ContainsFunc(g.Instances, func(i cloud.Instance) bool { return i.ProviderID != "" && i.ProviderID == n.Spec.ProviderID })
}

// expectedTaints returns the taints that all nodes of the group have.
func (g observedGroup) expectedTaints() []corev1.Taint {
	taints := slices.Clone(g.config.Taints)
	for _, t := range g.Template.Taints {
		taints = append(taints, corev1.Taint{Key: t.Key, Value: t.Value, Effect: corev1.TaintEffect(t.Effect)})
	}
	return taints
}
