package simulation

import (
	"slices"
	"strings"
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

// reservedNodes returns the names of the nodes that open CapacityRequests reserve for a gang. For an elastic gang, it adds the names of
// the requests, which stand for nodes that have not been launched. Other gangs may be promised what its minimum leaves of these.
func (w *world) reservedNodes(of *gang) (nodes []string) {
	for _, r := range w.requests.list() {
		if of.desired > of.gpus && isOpen(r) && r.Spec.Gang.UID == of.uid {
			nodes = append(nodes, r.Name)
		}
	}
	for _, name := range sorted(w.groups) {
		for _, i := range w.groups[name].instances {
			if r := w.requests.get(i.request); r != nil && isOpen(r) && r.Spec.Gang.UID == of.uid {
				nodes = append(nodes, i.node)
			}
		}
	}
	return nodes
}

// recordSharedNodes records for each purchase of a plan where the plan puts the pods of other gangs.
func (w *world) recordSharedNodes(p *plan.Plan) {
	for _, step := range p.Steps {
		create, ok := step.(plan.CreateCapacityRequest)
		if !ok {
			continue
		}
		nodes := sharedRequests(p, create)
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

// sharedRequests returns the requests, apart from a new one, whose future nodes a plan promises to other gangs than the buyer.
func sharedRequests(p *plan.Plan, create plan.CreateCapacityRequest) (requests []string) {
	for _, promise := range p.Promises {
		for _, at := range promise.Places {
			request, _, isRequested := strings.Cut(at.Node.Name, "/")
			if isRequested && request != create.Request && promise.Gang != create.Gang.GangID() {
				requests = append(requests, request)
			}
		}
	}
	return requests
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
