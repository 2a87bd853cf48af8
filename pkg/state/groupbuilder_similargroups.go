package state

import (
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// identityPrefixes are the prefixes of labels that only say where a node comes from. They differ between node groups
// that are otherwise the same, and DaemonSets rarely select by them.
var identityPrefixes = []string{
	"topology.", "failure-domain.", "eks.amazonaws.com/", "alpha.eksctl.io/", "karpenter.sh/",
	"node.kubernetes.io/instance-type", "karpenter.k8s.aws/instance-", "karpenter.k8s.aws/capacity-reservation-",
}

// daemonProfile describes a node group by what decides which DaemonSets run on its nodes: their labels, their taints,
// and whether they have GPUs. Node groups with the same profile are expected to run the same DaemonSets.
func daemonProfile(config *v1alpha1.NodeGroup, group cloud.NodeGroup) string {
	traits := []string{fmt.Sprint("gpus ", group.Template.GPUs > 0)}
	for _, labels := range []map[string]string{group.Template.Labels, config.Labels} {
		for key, value := range labels {
			isIdentity := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
			if !slices.ContainsFunc(identityPrefixes, isIdentity) {
				traits = append(traits, "label "+key+"="+value)
			}
		}
	}
	for _, t := range group.Template.Taints {
		traits = append(traits, "taint "+t.Key+"="+t.Value+":"+t.Effect)
	}
	for _, t := range config.Taints {
		traits = append(traits, "taint "+t.Key+"="+t.Value+":"+string(t.Effect))
	}
	slices.Sort(traits)
	return strings.Join(slices.Compact(traits), "\n")
}

// similarTemplate returns the observed template of another node group with the same daemonProfile, or nil if there is none. It prefers a
// group with the same instance type. Without this, each group would need a failed purchase of its own to learn that a gang does not fit
// beside the DaemonSets.
func (b *groupBuilder) similarTemplate(config *v1alpha1.NodeGroup, group cloud.NodeGroup) *memory.NodeTemplate {
	if b.templatesByProfile == nil {
		b.templatesByProfile = map[string][]*memory.NodeTemplate{}
		for k := range b.config.NodeGroups {
			other := &b.config.NodeGroups[k]
			listed := b.groups.observed[other.Name]
			if t := b.observedTemplate(other.Name, listed.LaunchVersion); t != nil {
				profile := daemonProfile(other, listed)
				b.templatesByProfile[profile] = append(b.templatesByProfile[profile], t)
			}
		}
	}
	similar := b.templatesByProfile[daemonProfile(config, group)]
	if len(similar) == 0 {
		return nil
	}
	hasSameType := func(t *memory.NodeTemplate) bool { return t.InstanceType == group.InstanceType }
	return similar[max(0, slices.IndexFunc(similar, hasSameType))]
}
