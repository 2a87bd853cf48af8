package overview

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// moneyOf sums up the machines that the ledger charges for: the instances of the node groups, and all other nodes.
func moneyOf(in Input) Money {
	s, tariff, isListed := in.Snapshot, billing.NewTariff(in.Snapshot), map[string]bool{}
	m := Money{Terminated: in.History.terminatedWithinHour(s.Now)}
	if s.Now.Sub(in.History.started) < time.Hour {
		m.TerminatedSince = in.History.started
	}
	for _, g := range s.NodeGroups {
		for _, i := range g.Instances {
			isListed[i.Node] = true
			if i.State != snapshot.InstanceTerminating && !i.NotLaunched {
				m.add(g, tariff.BillIn(g, s.Node(i.Node)))
			}
		}
	}
	for _, n := range s.Nodes {
		if !isListed[n.Name] {
			m.add(s.NodeGroup(n.Group), tariff.Bill(n))
		}
	}
	for _, p := range s.RecentPurchases {
		if s.Now.Sub(p.At) <= snapshot.PurchaseWindow {
			m.Launched += p.Nodes
		}
	}
	return m
}

// add counts one machine. Its group may be nil.
func (m *Money) add(g *snapshot.NodeGroup, bill billing.Bill) {
	n := bill.Node
	hasOwnPrice := g == nil || billing.HasOwnPrice(g, n)
	switch {
	case hasOwnPrice && n.Price == 0 && bill.MilliGPU == 0: // As in the ledger, only GPUs without a price are worth a note.
		return
	case hasOwnPrice && n.Price == 0, !hasOwnPrice && g.PriceUnknown:
		m.Unknown++
	case hasOwnPrice && n.PriceAssumed, !hasOwnPrice && g.PriceAssumed:
		m.Assumed++
	}
	m.Hourly += bill.Hourly
	if n != nil && !n.IdleSince.IsZero() && (g != nil || bill.Hourly > 0) {
		m.IdleNodes++
		m.IdleHourly += bill.Hourly
	}
}

// HourlyCharge returns what the ledger charges for the pods of a gang, which may be nil.
func HourlyCharge(tariff *billing.Tariff, g *snapshot.Gang) (hourly snapshot.Dollars) {
	if g != nil {
		for _, p := range g.Members {
			hourly += tariff.HourlyCharge(p)
		}
	}
	return hourly
}
