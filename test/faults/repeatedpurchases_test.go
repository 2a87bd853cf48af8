package faults

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// repeatedPurchase is a purchase for a gang that seems to have enough reserved nodes. It may only replace those of them that the same plan
// shares with other gangs. The simulation sees a plan after it has been carried out, so the purchase is judged later.
type repeatedPurchase struct {
	at       time.Time
	request  *v1alpha1.CapacityRequest
	reserved []string
	// surplus is what the reserved nodes have beyond the gang's needs, in thousandths of a GPU.
	surplus int64
	text    string
}

// sharedNodes has the node group of each node on which a plan puts pods of other gangs than the buyer. The name of a node that is only
// promised begins with its request and a slash.
type sharedNodes map[string]*group

// reservedNodes returns the names of the nodes that open CapacityRequests reserve for a gang. For an elastic gang, it adds the names of
// the requests, which stand for all of their nodes. Other gangs may be promised what its minimum leaves of these. It also adds them for
// a gang that was evicted or has counted on other nodes, which may have passed on what it did not need then.
func (w *world) reservedNodes(of *gang) (nodes []string) {
	mayPassOn := of.desired > of.gpus || w.evictions[of.uid] > 0 || w.countedOnOtherNodes[of.workload.GetUID()]
	for _, r := range w.requests.list() {
		if mayPassOn && isOpen(r) && r.Spec.Gang.UID == of.workload.GetUID() {
			nodes = append(nodes, r.Name)
		}
	}
	for _, name := range sorted(w.groups) {
		for _, i := range w.groups[name].instances {
			if r := w.requests.get(i.request); r != nil && isOpen(r) && r.Spec.Gang.UID == of.workload.GetUID() {
				nodes = append(nodes, i.node)
			}
		}
	}
	return nodes
}

// recordSharedNodes records for each purchase of a plan where the plan puts the pods of other gangs.
func (w *world) recordSharedNodes(p *plan.Plan) {
	w.lastPromises = p.Promises
	for _, step := range p.Steps {
		create, ok := step.(plan.CreateCapacityRequest)
		if !ok {
			continue
		}
		if countsOnOtherNodes(p, create) {
			w.countedOnOtherNodes[types.UID(create.Gang.UID)] = true
		}
		nodes := w.promisedToOthers(p, create)
		for _, other := range p.Steps {
			if bind, ok := other.(plan.Bind); ok && bind.Gang != create.Gang {
				for _, a := range bind.Assignments {
					nodes[a.Node], _ = w.groupOf(a.Node)
				}
			}
		}
		w.sharedNodes[create.Request] = nodes
	}
}

// countsOnOtherNodes reports whether a purchase is meant for only some of the workers of its gang.
func countsOnOtherNodes(p *plan.Plan, create plan.CreateCapacityRequest) bool {
	for _, promise := range p.Promises {
		for _, at := range promise.Places {
			if promise.Gang == create.Gang.GangID() && at.Subgroup != ray.HeadGroup && !strings.HasPrefix(at.Node.Name, create.Request+"/") {
				return true
			}
		}
	}
	return false
}

// promisedToOthers returns the future nodes of earlier requests that a plan promises to other gangs than the buyer.
func (w *world) promisedToOthers(p *plan.Plan, create plan.CreateCapacityRequest) sharedNodes {
	nodes := sharedNodes{}
	for _, promise := range p.Promises {
		for _, at := range promise.Places {
			name := w.nameInRequest(at.Node)
			request, _, isRequested := strings.Cut(name, "/")
			if isRequested && request != create.Request && promise.Gang != create.Gang.GangID() {
				nodes[name] = w.groups[at.Node.Group]
			}
		}
	}
	return nodes
}

// isPromisedNodeOf reports whether the most recent plan promises the gang with this name a place on a node that the buyer has requested.
func (w *world) isPromisedNodeOf(buyer *gang, name string) bool {
	isOnItsNode := func(at snapshot.Place) bool {
		request, _, _ := strings.Cut(w.nameInRequest(at.Node), "/")
		r := w.requests.get(buyer.workload.GetNamespace() + "/" + request)
		return r != nil && isOpen(r) && r.Spec.Gang.UID == buyer.workload.GetUID()
	}
	return slices.ContainsFunc(w.lastPromises, func(p snapshot.Promise) bool {
		return strings.Contains(string(p.Gang), "/"+name+"/") && slices.ContainsFunc(p.Places, isOnItsNode)
	})
}

// nameInRequest names a launched node as a plan names the others of its request.
func (w *world) nameInRequest(n snapshot.NodeRef) string {
	if g := w.groups[n.Group]; g != nil {
		for _, i := range g.instances {
			if r := w.requests.get(i.request); r != nil && i.id == n.Instance {
				return r.Name + "/" + i.id
			}
		}
	}
	return n.Name
}

// checkRepeatedPurchases reports the repeated purchases that their plan does not justify, or whose plan was not seen in time.
func (w *world) checkRepeatedPurchases() {
	w.repeated = slices.DeleteFunc(w.repeated, func(r repeatedPurchase) bool {
		shared, seen := w.sharedNodes[r.request.Name]
		if !seen && time.Since(r.at) < time.Minute {
			return false
		}
		if !w.onlyReplaces(r, shared) {
			w.violation("%s", r.text)
		}
		return true
	})
}

// onlyReplaces reports whether a purchase is at most what its gang lacks without the shared nodes, rounded up to a whole node.
func (w *world) onlyReplaces(r repeatedPurchase, shared sharedNodes) bool {
	lacking := -r.surplus
	for name, g := range shared {
		if nodeOrRequest, _, _ := strings.Cut(name, "/"); g != nil && slices.Contains(r.reserved, nodeOrRequest) {
			lacking += g.shape.GPUs * 1000
		}
	}
	var bought, largest int64
	for _, n := range r.request.Spec.Nodes {
		each := w.groups[n.NodeGroup].shape.GPUs * 1000
		bought, largest = bought+int64(n.Count)*each, max(largest, each)
	}
	return bought-largest < lacking
}

func TestSharedNodeExcusesOnlyItsReplacement(t *testing.T) {
	w := &world{groups: map[string]*group{"gpu": {shape: fourGPU}}}
	for name, tc := range map[string]struct {
		shared  string
		surplus int64
		bought  int32
		want    bool
	}{
		"one node for one":           {"first/0", 0, 1, true},
		"two nodes for one":          {"first/0", 0, 2, false},
		"the other nodes are enough": {"first/0", 4000, 1, false},
		"node of another gang":       {"other/0", 0, 1, false},
	} {
		r := repeatedPurchase{request: &v1alpha1.CapacityRequest{}, reserved: []string{"first"}, surplus: tc.surplus}
		r.request.Spec.Nodes = []v1alpha1.NodeRequest{{NodeGroup: "gpu", Count: tc.bought}}
		if got := w.onlyReplaces(r, sharedNodes{tc.shared: w.groups["gpu"]}); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}
