package scheduler

import (
	"cmp"
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// zones returns the zones in which to look for capacity for an item, in order; "" is any zone. GPU pods of a gang run
// in one zone if possible: where the others are, else in the fullest one that has enough free GPUs, so that many free
// GPUs in one place are left for those that need many. A topology constraint replaces that preference.
func (d *decision) zones(item *queue.Item) []string {
	if item.Request.MilliGPU == 0 || item.Gang.Topology != nil && !item.Gang.SingleZone {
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
	zones := slices.SortedFunc(maps.Keys(free), func(a, b string) int {
		return cmp.Or(cmp.Compare(free[a], free[b]), cmp.Compare(a, b))
	})
	zones = slices.DeleteFunc(zones, func(zone string) bool {
		return zone == "" || len(free) == 1 || free[zone] < item.Request.MilliGPU
	})
	return append(zones, "")
}

// victimSearch is preempt.Cluster.Evict.
type victimSearch func(preempt.Preemptor) ([]*preempt.Victim, *preempt.Protection, error)

// inOneZone returns a search that evicts for an item in the first zone in which that helps.
func (d *decision) inOneZone(item *queue.Item, find victimSearch) victimSearch {
	return func(p preempt.Preemptor) (_ []*preempt.Victim, first *preempt.Protection, _ error) {
		for _, zone := range d.zones(item) {
			p.Search.Zone = zone
			victims, protected, err := find(p)
			if victims != nil || err != nil {
				return victims, protected, err
			}
			first = cmp.Or(first, protected)
		}
		return nil, first, nil
	}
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
