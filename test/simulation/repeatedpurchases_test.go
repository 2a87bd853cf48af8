package simulation

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// repeatedPurchase is a purchase for a gang that seems to have enough reserved nodes. It is allowed only if the same plan gives a part of
// those nodes to another gang. The simulation sees a plan after it has been carried out, so the purchase is judged later.
type repeatedPurchase struct {
	at       time.Time
	request  string
	reserved []string
	text     string
}

// reservedNodes returns the names of the nodes that open CapacityRequests reserve for a gang.
func (w *world) reservedNodes(of *gang) (nodes []string) {
	for _, name := range sorted(w.groups) {
		for _, i := range w.groups[name].instances {
			if r := w.requests.get(i.request); r != nil && isOpen(r) && r.Spec.Gang.UID == of.uid {
				nodes = append(nodes, i.node)
			}
		}
	}
	return nodes
}

// recordSharedNodes records for each purchase of a plan where the plan binds the pods of other gangs.
func (w *world) recordSharedNodes(p *plan.Plan) {
	for _, step := range p.Steps {
		create, ok := step.(plan.CreateCapacityRequest)
		if !ok {
			continue
		}
		var nodes []string
		for _, other := range p.Steps {
			if bind, ok := other.(plan.Bind); ok && bind.Gang != create.Gang {
				for _, a := range bind.Assignments {
					nodes = append(nodes, a.Node)
				}
			}
		}
		w.sharedNodes[create.Request] = nodes
	}
}

// checkRepeatedPurchases reports the repeated purchases that their plan does not justify, or whose plan was not seen in time.
func (w *world) checkRepeatedPurchases() {
	w.repeated = slices.DeleteFunc(w.repeated, func(r repeatedPurchase) bool {
		shared, seen := w.sharedNodes[r.request]
		if !seen && time.Since(r.at) < time.Minute {
			return false
		}
		if !slices.ContainsFunc(shared, func(node string) bool { return slices.Contains(r.reserved, node) }) {
			w.violation("%s", r.text)
		}
		return true
	})
}
