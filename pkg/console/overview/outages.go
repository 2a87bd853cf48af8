package overview

import (
	"cmp"
	"strings"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// findOutages reports the node groups and zones in which no new node becomes usable. Their instances exist only now and then, so the
// problems of single nodes would come and go.
func (f *finder) findOutages() {
	groups, failedZones := map[*snapshot.Outage][]string{}, map[string]time.Time{}
	for _, g := range f.Snapshot.NodeGroups {
		if o := cmp.Or(g.Outage, g.ZoneOutage); o != nil {
			groups[o] = append(groups[o], g.Name)
		}
		for zone, at := range g.FailedZones {
			failedZones[zone] = times.Latest(failedZones[zone], at)
		}
	}
	for o, names := range groups {
		f.add("outage/"+names[0], outage(o, names))
		for _, zone := range o.Zones {
			delete(failedZones, zone)
		}
	}
	for zone, at := range failedZones {
		f.add("zone/"+zone, finding{
			Class:  ResolvesItself,
			Since:  at,
			Cause:  message.Format("The last nodes that were bought in %s did not become usable", zone),
			Help:   message.Format("If that happens again, check the subnet in %s and its routes", zone),
			Action: message.Plain("capmgr prefers the other zones for two days, or until a node works there"),
		})
	}
}

func outage(o *snapshot.Outage, groups []string) finding {
	where := forOperators(" in %s", someOf(groups, "node group"))
	help := message.Plain("Check the machine image, the user data and the network in the node class or launch template")
	if o.IsOfZone {
		where = message.Format(" in %s", o.Zones[0])
		help = message.Format("Check the subnet in %s and its routes. If no other zone works either, check the machine image and the user data",
			o.Zones[0])
	}
	effect := forOperators("The last purchase has failed: %s", o.Said.Text)
	if zones := strings.Join(o.Zones, ", "); zones != "" && !o.IsOfZone {
		effect = message.Sentences(message.Format("Nodes have failed in %s", zones), effect)
	}
	return finding{
		Class:  Broken,
		Since:  o.First,
		Cause:  message.Format("No new node becomes usable%s", where),
		Effect: effect,
		Help: help.Then("capmgr still terminates empty nodes. To keep them, raise scaleDownAfterIdle, or annotate them with %s=true",
			v1alpha1.ScaleDownDisabledAnnotation),
		Action: message.Plain("While workloads wait, capmgr tries a single node about once an hour"),
	}
}
