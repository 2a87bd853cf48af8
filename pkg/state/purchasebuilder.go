package state

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// purchaseBuilder converts the open and the recent purchases.
type purchaseBuilder struct {
	*settings
	snapshot  *snapshot.Snapshot
	requests  []*v1alpha1.CapacityRequest // See readRequests.
	last      *lastSnapshot
	purchases *purchaseCache
	groups    *cloudCache
}

// addWarmPurchaseAttempts adds how many purchases have been made for each object that keeps nodes warm.
func (b *purchaseBuilder) addWarmPurchaseAttempts() {
	attempts := map[string]int32{}
	for _, r := range b.requests {
		if g := r.Spec.Gang; g.KeepsWarm() {
			attempts[string(g.UID)] = max(attempts[string(g.UID)], r.Spec.Attempt)
		}
	}
	b.snapshot.WarmPurchaseAttempts = attempts
}

// addRecentPurchases adds the purchases that count against the limit on new nodes per hour. An instance that is tagged with an unknown
// request counts as a purchase of its own.
func (b *purchaseBuilder) addRecentPurchases() {
	known := map[string]bool{}
	for _, p := range b.purchases.recentPurchases(b.snapshot.Now, b.requests) {
		known[p.Request] = true
		b.snapshot.RecentPurchases = append(b.snapshot.RecentPurchases, snapshot.RecentPurchase{
			At:    p.At,
			Nodes: p.Nodes,
			Queue: p.Queue,
			Gang:  p.Gang,
		})
	}
	for _, g := range b.groups.observed {
		for _, i := range g.Instances {
			if i.CapacityRequest != "" && b.snapshot.Now.Sub(i.Launched) < snapshot.PurchaseWindow &&
				!known[i.CapacityRequest] && b.purchases.requestTagged(i.CapacityRequest) == nil {
				b.snapshot.RecentPurchases = append(b.snapshot.RecentPurchases,
					snapshot.RecentPurchase{At: i.Launched, Nodes: 1})
			}
		}
	}
	slices.SortFunc(b.snapshot.RecentPurchases, func(x, y snapshot.RecentPurchase) int {
		return cmp.Or(x.At.Compare(y.At), cmp.Compare(x.Nodes, y.Nodes), cmp.Compare(x.Queue, y.Queue))
	})
}

// addCapacityRequests adds the open CapacityRequests.
func (b *purchaseBuilder) addCapacityRequests() {
	type buyer struct {
		namespace, kind, name string
		uid                   types.UID
	}
	buyerOf := func(r *v1alpha1.CapacityRequest) buyer {
		return buyer{r.Namespace, r.Spec.Gang.Kind, r.Spec.Gang.Name, r.Spec.Gang.UID}
	}
	refusals := map[buyer]int32{}
	for _, r := range b.requests {
		if slices.ContainsFunc(r.Status.Nodes, hasShortage) && !isPartlyFilled(r) {
			refusals[buyerOf(r)]++
		}
	}
	for _, r := range b.purchases.inOrder {
		if isClosed(r) || r.DeletionTimestamp != nil {
			continue
		}
		request := &snapshot.CapacityRequest{
			Gang:      gangOf(r),
			Namespace: r.Namespace,
			Request:   r.Name,
			Attempt:   r.Spec.Attempt,
			Created:   r.CreationTimestamp.Time,
			Queue:     r.Spec.Queue,
			Warm:      r.Spec.Gang.KeepsWarm(),
			IsCanary:  isCanary(r),

			EarlierRefusals: refusals[buyerOf(r)],
		}
		if r.Spec.Gang.ReplacesNode() {
			request.Replaces = r.Spec.Gang.Name
		}
		// If the provider hides its instances, the nodes have already booted when the request becomes Provisioned, so that is not the
		// launch time.
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionProvisioned)
		if c != nil && c.Status == metav1.ConditionTrue && !b.awaitsNodes(r) {
			request.Launched = c.LastTransitionTime.Time
		}
		if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady); c != nil {
			request.Ready = c.Status == metav1.ConditionTrue
			request.NotAccepted = c.Reason == v1alpha1.ReasonNotAccepted
		}
		for _, n := range r.Spec.Nodes {
			request.Nodes = append(request.Nodes, b.requestedNodes(r, n)...)
		}
		b.snapshot.CapacityRequests = append(b.snapshot.CapacityRequests, request)
	}
	slices.SortFunc(b.snapshot.CapacityRequests, func(x, y *snapshot.CapacityRequest) int {
		return cmp.Or(cmp.Compare(x.Gang, y.Gang), cmp.Compare(x.Attempt, y.Attempt), cmp.Compare(x.Request, y.Request))
	})
}

// requestedNodes converts the nodes that a request has in one node group, with one part for each zone.
//
// An instance belongs to the zone in which the cloud lists it. The zone of any other instance is unknown, because it
// is not listed yet or is gone. Such instances fill the parts that still lack some, so that each is counted once.
func (b *purchaseBuilder) requestedNodes(r *v1alpha1.CapacityRequest, n v1alpha1.NodeRequest) []snapshot.RequestedNodes {
	var parts []snapshot.RequestedNodes
	for _, launch := range n.Launches() {
		parts = append(parts, snapshot.RequestedNodes{Group: n.NodeGroup, Zone: launch.Zone, Count: int(launch.Count)})
	}
	instances := b.requestedInstances(r, n.NodeGroup)
	if len(parts) == 1 {
		parts[0].Instances = instances
		return parts
	}
	zones := map[string]string{} // This maps each instance to its zone.
	for _, i := range b.groups.observed[n.NodeGroup].Instances {
		zones[i.ID] = i.Zone
	}
	var unknown []string
	for _, id := range instances {
		if k := slices.IndexFunc(parts, func(p snapshot.RequestedNodes) bool { return p.Zone == zones[id] }); k >= 0 {
			parts[k].Instances = append(parts[k].Instances, id)
		} else {
			unknown = append(unknown, id)
		}
	}
	for _, id := range unknown {
		k := max(0, slices.IndexFunc(parts, func(p snapshot.RequestedNodes) bool { return len(p.Instances) < p.Count }))
		parts[k].Instances = append(parts[k].Instances, id)
		slices.Sort(parts[k].Instances)
	}
	return parts
}

// requestedInstances returns the instances of a request in a group, sorted. The cloud may list an instance before the
// request's status names it.
func (b *purchaseBuilder) requestedInstances(r *v1alpha1.CapacityRequest, group string) []string {
	instances := slices.Concat(statusInstances(r, group),
		b.last.arrivedNodes[launchKey{requestKey(r), group}])
	for _, i := range b.groups.observed[group].Instances {
		if i.CapacityRequest == r.Namespace+"/"+r.Name {
			instances = append(instances, i.ID)
		}
	}
	slices.Sort(instances)
	return slices.Compact(instances)
}

// observeBoots records the launches of open requests whose nodes are all usable.
func (b *purchaseBuilder) observeBoots() {
	before, booted := b.purchases.memory.BootedLaunches, map[string][]string{}
	b.purchases.memory.BootedLaunches = booted
	for _, r := range b.purchases.inOrder {
		key := requestKey(r)
		if len(before) > 0 && isTrue(r, v1alpha1.ConditionFailed) && before[key.String()] != nil {
			booted[key.String()] = before[key.String()]
		}
		if len(r.Spec.Nodes) < 2 || isClosed(r) { // A single node group is always to blame.
			continue
		}
		for _, n := range r.Spec.Nodes {
			instances, usable := b.requestedInstances(r, n.NodeGroup), int32(0)
			for _, node := range b.snapshot.Nodes {
				if node.Usable && node.Group == n.NodeGroup && slices.Contains(instances, node.InstanceID) {
					usable++
				}
			}
			if usable >= n.Count {
				booted[key.String()] = append(booted[key.String()], n.NodeGroup)
			}
		}
	}
}
