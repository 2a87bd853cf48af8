package explain

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

func TestUnavailability(t *testing.T) {
	g5 := &snapshot.NodeGroup{
		InstanceType: "g5.xlarge", CapacityType: "on-demand", Zone: "us-east-1a", ObservationError: "access denied",
	}
	external := &snapshot.NodeGroup{Zone: "us-east-1a"}
	external.HidesInstances = true
	unavailable := func(why scaling.Unavailability) scaling.Offer { return scaling.Offer{Group: g5, Unavailable: why} }
	refused := func(g *snapshot.NodeGroup, cause string, times int) scaling.Offer {
		failure := snapshot.LaunchFailure{Cause: cause, Count: times}
		return scaling.Offer{Group: g, Unavailable: scaling.BackingOff, Backoff: scaling.Backoff{LaunchFailure: failure}}
	}
	for _, test := range []struct {
		offer scaling.Offer
		want  string
	}{
		{unavailable(scaling.Available), ""},
		{unavailable(scaling.NotObserved), "access denied"},
		{unavailable(scaling.UnknownType), "its instance type is not known yet"},
		{refused(g5, snapshot.Throttled, 1), "a launch was throttled or got no answer"},
		{refused(g5, snapshot.QuotaExceeded, 1), "the cloud reports an exceeded account quota for on-demand g5.xlarge"},
		{
			refused(g5, snapshot.InsufficientCapacity, 8),
			"the cloud reports insufficient capacity for on-demand g5.xlarge in us-east-1a, 8 times in a row",
		},
		{refused(g5, scaling.SpotInterrupted, 0), "the cloud is taking back its Spot instances"},
		{refused(external, snapshot.InsufficientCapacity, 1), "its autoscaler reports insufficient capacity"},
		{refused(external, snapshot.InsufficientCapacity, 9), "its autoscaler reports insufficient capacity, 9 times in a row"},
	} {
		if got := Unavailability(&test.offer); got != test.want {
			t.Errorf("got  %q\nwant %q", got, test.want)
		}
	}
}

func TestRefusalOfALimitedNodeGroup(t *testing.T) {
	for want, limit := range map[string]limits.Exceeded{
		"the pods need 6 nodes, but the limit is 4":                             {Kind: limits.MaxNodesOfGroup, Count: 6, Allowed: 4},
		"the pods need 3 more nodes, but the limit of 4 leaves room for only 2": {Kind: limits.MaxNodesOfGroup, Count: 3, Used: 2, Allowed: 4},
		"the limit of 4 nodes is reached":                                       {Kind: limits.MaxNodesOfGroup, Count: 3, Used: 4, Allowed: 4},
		"the queue's limit of 1 node is reached":                                {Kind: limits.MaxNodesOfQueue, Count: 1, Used: 1, Allowed: 1},
	} {
		if got := refusalText(&scaling.Refusal{Offer: &scaling.Offer{}, Resource: snapshot.NumDimensions, Limit: &limit}); got.String() != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}
