package fakeaws

import (
	"slices"
)

// recommendRebalance warns that a spot instance is likely to be interrupted.
func (w *state) recommendRebalance(id string) error {
	i, err := w.aliveInstance(id)
	if err != nil || i.CapacityType != Spot {
		return invalid("no running spot instance %s", id)
	}
	w.sendEvent("EC2 Instance Rebalance Recommendation",
		i.Zone+":instance/"+i.ID, map[string]string{"instance-id": i.ID})
	if i.group.cfg.CapacityRebalance {
		w.replace(i, i.Zone, "CapacityRebalance")
	}
	return nil
}

// rebalanceZones is one step of the process AZRebalance: it moves an instance from the fullest zone to the emptiest.
func (w *state) rebalanceZones(g *group) {
	in := map[string][]*instance{}
	for _, i := range g.alive() {
		in[i.Zone] = append(in[i.Zone], i)
	}
	bySize := func(a, b string) int { return len(in[a]) - len(in[b]) }
	from, to := slices.MaxFunc(g.zones(), bySize), slices.MinFunc(g.zones(), bySize)
	if bySize(from, to) > 1 && !g.suspended["AZRebalance"] {
		w.replace(in[from][0], to, "AZRebalance")
	}
}

// replace launches an instance beyond the desired size, and then terminates the old one unless it is protected.
func (w *state) replace(old *instance, zone, by string) {
	if _, refused := w.launch(old.group, zone, 1, by, ""); refused == nil && !old.Protected {
		w.during(old, old.group.delays.Launch.of(), func(i *instance) { w.terminate(i, by) })
	}
}
