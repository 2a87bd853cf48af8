package overview

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// findUnusedReservations reports reserved GPUs that are paid for but not used.
func (f *finder) findUnusedReservations() {
	counted := map[string]bool{} // Node groups may share a reservation.
	for _, g := range f.Snapshot.NodeGroups {
		unused, ends := f.unusedReserved(g, counted)
		if unused == 0 || gpusOfNode(g) == 0 {
			continue
		}
		gpus := unused * gpusOfNode(g)
		p := finding{
			Class: Wastes,
			Cause: message.Format("%s of %s%s unused", plan.Count(gpus, "reserved GPU"), g.Name, verb(gpus, " is", " are")),
			Help:  message.Plain("Let more queues use the node group, or reduce the reservation"),
			Command: suggestToAll(Command("aws", "ec2", "describe-capacity-reservations",
				"--capacity-reservation-ids", g.Reservations[0].ID)),
		}
		if g.Price > 0 {
			p.Effect = message.Format("That costs %s/h", Hourly(g.Price*snapshot.Dollars(unused)))
		}
		if ends {
			p.Help = message.Plain("Submit work with the annotation capmgr.io/expected-runtime or capmgr.io/checkpoint-time")
		}
		f.add("reserved/"+g.Name, p)
	}
}

// unusedReserved returns how many reserved instances of a group are idle or have not been launched. ends is true if one of the
// reservations has an end, as a Capacity Block does. counted has the reservations that were already counted for another group.
func (f *finder) unusedReserved(g *snapshot.NodeGroup, counted map[string]bool) (unused int, ends bool) {
	now := f.Snapshot.Now
	for _, r := range g.Reservations {
		if !counted[r.ID] && !r.Uncounted && r.Available > 0 && !now.Before(r.Start) && (r.DrainAt.IsZero() || now.Before(r.DrainAt)) {
			unused, counted[r.ID] = unused+r.Available, true
		}
		ends = ends || !r.DrainAt.IsZero()
	}
	for _, i := range g.Instances {
		if !i.Reserved {
			continue
		}
		n := f.Snapshot.Node(i.Node)
		if n != nil && !n.IdleSince.IsZero() && now.Sub(n.IdleSince) > g.ScaleDownAfterIdle {
			unused++
		}
	}
	return unused, ends
}
