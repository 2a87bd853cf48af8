package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
)

// buyingText describes a purchase, as in "capmgr is buying 2 x g5-xlarge for $2.01/h".
func buyingText(p *scaling.Purchase) message.Text {
	var parts []message.Text
	var price snapshot.Dollars
	orders, _ := p.Orders()
	for _, o := range orders {
		part := fmt.Sprintf("%d x %s", o.Count, o.Group.Name)
		if len(o.Group.Zones) > 0 {
			part += " in " + o.Group.Zone
		}
		bought := plan.Fact{Kind: plan.FactBoughtNodes, Of: o.Group.Name, Amount: int64(o.Count)}
		parts, price = append(parts, bought.In(message.Plain(part))), price+o.Price
	}
	text := message.Format("capmgr is buying %s for %s/h", message.List(parts...), price)
	return plan.Fact{Kind: plan.FactPurchasePrice, Amount: int64(price)}.In(text)
}

// Unavailability says why no nodes of an offer can be launched. It is empty if they can.
func Unavailability(o *scaling.Offer) string {
	switch o.Unavailable {
	case scaling.NotObserved:
		return o.Group.ObservationError
	case scaling.UnknownType:
		return "its instance type is not known yet"
	case scaling.UnknownPrice:
		return "its price is unknown, and a limit on hourly cost is configured: set hourlyPrice of the node group"
	case scaling.NotSold:
		if slices.ContainsFunc(o.Group.Zones, func(z snapshot.GroupZone) bool { return !z.NotSold }) {
			return "the cloud does not sell such instances in " + o.Group.Zone
		}
		return "the cloud does not sell such instances in any of the allowed zones"
	case scaling.BackingOff:
		return Backoff(o.Group, o.Backoff)
	case scaling.NoReservation:
		return "it has no capacity reservation in " + o.Group.Zone + " any more"
	case scaling.ReservationEnds:
		return "its Capacity Block is about to end"
	case scaling.ReservationFull:
		return "its capacity reservation has no free instance"
	case scaling.ReservationBegins:
		return "its capacity reservation begins on " + date(o.Begins)
	}
	return ""
}

// Backoff says why no nodes of a node group are bought for some time.
func Backoff(g *snapshot.NodeGroup, f scaling.Backoff) string {
	provider, instances, zone := "its autoscaler", "", "" // An autoscaler does not say what it lacks.
	if !g.HidesInstances {
		provider = "the cloud"
		instances = " for " + strings.TrimSpace(g.CapacityType+" "+cmp.Or(f.InstanceType, g.InstanceType))
	}
	if !g.HidesInstances && g.Zone != "" {
		zone = " in " + g.Zone
	}
	text := "an invalid request or a missing permission"
	switch f.Cause {
	case scaling.SpotInterrupted:
		return "the cloud is taking back its Spot instances"
	case snapshot.NodeGroupFull:
		return "it has no room for more instances: " +
			"its maximum size, the addresses of its subnet or its capacity reservation are used up"
	case snapshot.InsufficientCapacity:
		text = "insufficient capacity" + instances + zone
	case snapshot.QuotaExceeded:
		text = "an exceeded account quota" + instances
	case snapshot.SubnetFull:
		text = "that the subnet" + zone + " has no free IP addresses"
	case snapshot.NoSpotRole:
		text = "that the account lacks the service-linked role for Spot instances"
	}
	text = provider + " reports " + text
	if f.Cause == snapshot.Throttled { // This cause also stands for an internal error of the cloud, and for a Karpenter that does not run.
		text = "a launch was throttled or got no answer"
	}
	if f.Count > 1 {
		text += fmt.Sprintf(", %d times in a row", f.Count)
	}
	return text
}

const raiseQuotaAdvice = "Ask an administrator to have the quota of the cloud account raised"

// refusalAdvice says who can help if the cloud will keep refusing the nodes of an offer. It is empty if waiting may be enough.
func refusalAdvice(o *scaling.Offer) string {
	if o.Unavailable == scaling.NotSold {
		return "Choose another instance type or zone"
	}
	switch o.Backoff.Cause {
	case snapshot.SubnetFull:
		return "Ask an administrator to free IP addresses, or to add a subnet in " + o.Group.Zone
	case snapshot.NoSpotRole:
		return "Ask an administrator to run aws iam create-service-linked-role --aws-service-name spot.amazonaws.com"
	case "", scaling.SpotInterrupted, snapshot.InsufficientCapacity, snapshot.Throttled:
		return ""
	case snapshot.QuotaExceeded:
		return raiseQuotaAdvice
	case snapshot.NodeGroupFull:
		return "Ask an administrator to make room for more instances in node group " + o.Group.Name
	}
	return "Ask an administrator to check the settings and permissions of node group " + o.Group.Name
}
