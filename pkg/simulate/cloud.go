package simulate

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// Cloud is the simulated cloud provider.
type Cloud struct {
	// Groups has the node groups by their names in the configuration.
	Groups map[string]*Group
}

// list returns the node groups as the cloud provider lists them.
func (c *Cloud) list() (all []cloud.NodeGroup) {
	for _, name := range sorted(c.Groups) {
		all = append(all, c.Groups[name].list())
	}
	return all
}

// findGroup returns the node group that has an instance, or nil.
func (c *Cloud) findGroup(providerID string) *Group {
	for _, name := range sorted(c.Groups) {
		g := c.Groups[name]
		if slices.ContainsFunc(g.Instances, func(i *Instance) bool { return i.ProviderID == providerID }) {
			return g
		}
	}
	return nil
}

func (c *Cloud) hasExternalGroups() bool {
	for _, g := range c.Groups {
		if g.external != nil {
			return true
		}
	}
	return false
}
