package v1alpha1

import "slices"

// AddLaunch adds the nodes of one node group in one zone.
//
// Nodes has one entry for each node group, so a second zone goes into the Zones of the existing entry. A version that
// does not know Zones still reads the right number of nodes from that entry. It cannot launch them a second time or in
// the wrong zone, because the entry names no zone and repeats the token of the first one.
func (s *CapacityRequestSpec) AddLaunch(launch NodeRequest) {
	k := slices.IndexFunc(s.Nodes, func(n NodeRequest) bool { return n.NodeGroup == launch.NodeGroup })
	if k < 0 {
		s.Nodes = append(s.Nodes, launch)
		return
	}
	n := &s.Nodes[k]
	if len(n.Zones) == 0 {
		n.Zones = []ZoneRequest{{Zone: n.Zone, Count: n.Count, ClientToken: n.ClientToken}}
	}
	n.Zones = append(n.Zones, ZoneRequest{Zone: launch.Zone, Count: launch.Count, ClientToken: launch.ClientToken})
	n.Zone, n.Count = "", n.Count+launch.Count
}

// Launches returns one NodeRequest for each node group and zone. Each of them is one call to the cloud.
func (s *CapacityRequestSpec) Launches() []NodeRequest {
	var launches []NodeRequest
	for k := range s.Nodes {
		launches = append(launches, s.Nodes[k].Launches()...)
	}
	return launches
}

// Launches returns one NodeRequest for each zone in which the node group launches nodes.
func (n *NodeRequest) Launches() []NodeRequest {
	if len(n.Zones) == 0 {
		return []NodeRequest{*n}
	}
	launches := make([]NodeRequest, len(n.Zones))
	for k, z := range n.Zones {
		launches[k] = NodeRequest{NodeGroup: n.NodeGroup, Count: z.Count, Zone: z.Zone, ClientToken: z.ClientToken}
	}
	return launches
}
