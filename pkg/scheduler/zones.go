package scheduler

import (
	"cmp"
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// zones returns the zones in which to look for capacity for an item, in order; "" is any zone. GPU pods of a gang run
// in one zone if possible: where the others are, else in the fullest one that has enough free GPUs, so that many free
// GPUs in one place are left for those that need many.
func (d *decision) zones(item *queue.Item) []string {
	if item.Request.MilliGPU == 0 {
		return []string{""}
	}
	home, single := "", item.Gang.SingleZone
	if len(item.Gang.Running) > 0 {
		home = d.homeZone(item.Gang)
	}
	if home != "" && single {
		return []string{home}
	}
	if home != "" {
		return []string{home, ""}
	}
	free := d.nodes.FreeGPUs()
	if single {
		return slices.Sorted(maps.Keys(free))
	}
	zones := slices.SortedFunc(maps.Keys(free), func(a, b string) int { return cmp.Or(cmp.Compare(free[a], free[b]), cmp.Compare(a, b)) })
	zones = slices.DeleteFunc(zones, func(zone string) bool { return zone == "" || len(free) == 1 || free[zone] < item.Request.MilliGPU })
	return append(zones, "")
}

// homeZone returns the zone in which the running GPU pods of a gang are; "" if there are none, or they are in several.
func (d *decision) homeZone(g *gang.Info) (zone string) {
	for _, p := range g.Running {
		n := d.snapshot.Node(p.Node)
		switch {
		case p.Request.MilliGPU == 0 || n == nil || n.Zone == "":
		case zone != "" && zone != n.Zone:
			return ""
		default:
			zone = n.Zone
		}
	}
	return zone
}
