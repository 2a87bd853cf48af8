package overview

import (
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// findOutages reports the node groups in which no new node becomes usable. Their instances exist only now and then, so the problems of
// single nodes would come and go.
func (f *finder) findOutages() {
	groups := map[*snapshot.Outage][]string{}
	for _, g := range f.Snapshot.NodeGroups {
		if g.Outage != nil {
			groups[g.Outage] = append(groups[g.Outage], g.Name)
		}
	}
	for o, names := range groups {
		f.add("outage/"+names[0], finding{
			Class:  Broken,
			Since:  o.First,
			Cause:  message.Format("No new node becomes usable%s", forOperators(" in %s", someOf(names, "node group"))),
			Effect: forOperators("The last purchase has failed: %s", o.Said.Text),
			Help:   message.Plain("Check the machine image, the user data and the network in the node class or launch template"),
			Action: message.Plain("While workloads wait, capmgr tries a single node about once an hour"),
		})
	}
}
