package cloud

import (
	"math"
)

// ExternalGroup describes a node group that another autoscaler manages. These autoscalers have no API for their groups, so
// everything comes from the configuration.
type ExternalGroup struct {
	// Selector has the labels that identify the nodes of the group.
	Selector map[string]string
	// Class is the provisioning class, if the autoscaler has classes.
	Class string
	// Parameters are passed to the provisioning class.
	Parameters   map[string]string
	InstanceType string
	Zone         string
	Template     NodeTemplate
	// PricePerHour is the list price of the instance type in US dollars. It is 0 if the price is unknown.
	PricePerHour float64
}

// GroupsFromConfig returns external groups as configured. They have no list of instances and no maximum size.
func GroupsFromConfig(groups []GroupConfig) []NodeGroup {
	out := make([]NodeGroup, 0, len(groups))
	for _, g := range groups {
		d := g.External
		out = append(out, NodeGroup{
			Name:         g.Name,
			InstanceType: d.InstanceType,
			Zone:         d.Zone,
			Max:          math.MaxInt,
			Template:     d.Template,
			PricePerHour: d.PricePerHour,
		})
	}
	return out
}
