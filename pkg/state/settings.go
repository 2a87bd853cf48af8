package state

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// settings is the configuration, with the tables that are derived from it. It never changes.
type settings struct {
	config         *v1alpha1.Config
	schedulerNames map[string]bool
	kinds          kinds.Table
}

func newSettings(config *v1alpha1.Config) *settings {
	s := &settings{config: config, schedulerNames: map[string]bool{}, kinds: kinds.BuiltIn().With(config.WorkloadKinds)}
	for _, name := range config.SchedulerNames {
		s.schedulerNames[name] = true
	}
	return s
}

// NodeGroup returns the configuration of a node group, or nil if there is none.
func (c *settings) NodeGroup(name string) *v1alpha1.NodeGroup {
	for k := range c.config.NodeGroups {
		if c.config.NodeGroups[k].Name == name {
			return &c.config.NodeGroups[k]
		}
	}
	return nil
}

// MarksUnschedulable reports whether all waiting pods get the reason Unschedulable.
func (c *settings) MarksUnschedulable() bool { return c.config.Scheduling.MarkUnschedulable }

// Kinds returns the built-in and configured kinds of workloads.
func (c *settings) Kinds() kinds.Table { return c.kinds }

func (c *settings) systemNamespace() string { return c.config.LeaderElection.Namespace }

// groupByLabels returns the first node group whose labels a node has, or "" if there is none.
func (c *settings) groupByLabels(n *corev1.Node) string {
	for k := range c.config.NodeGroups {
		if g := &c.config.NodeGroups[k]; len(g.NodeSelector()) > 0 &&
			labels.SelectorFromSet(g.NodeSelector()).Matches(labels.Set(n.Labels)) {
			return g.Name
		}
	}
	return ""
}
