package state

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// purchaseHistory has the purchases of nodes. CapacityRequests are persistent: what follows from them alone is the same
// after a restart.
type purchaseHistory struct {
	requests     map[types.NamespacedName]*v1alpha1.CapacityRequest
	deleted      map[types.UID]*v1alpha1.CapacityRequest // within requestRetention
	recorded     []PurchaseRecord                        // by the previous leader, or before the request was created
	arrivedNodes map[launchKey][]string                  // that stand in for hidden instances, as of the last snapshot
}

func newPurchaseHistory() purchaseHistory {
	return purchaseHistory{
		requests: map[types.NamespacedName]*v1alpha1.CapacityRequest{},
		deleted:  map[types.UID]*v1alpha1.CapacityRequest{},
	}
}

// requestRetention is how long a CapacityRequest counts after its creation when it has been deleted, as it is with its
// owner: the nodes were bought, and the errors of the cloud still hold.
const requestRetention = 2 * time.Hour

func requestKey(r *v1alpha1.CapacityRequest) types.NamespacedName {
	return types.NamespacedName{Namespace: r.Namespace, Name: r.Name}
}

func isTrue(r *v1alpha1.CapacityRequest, condition string) bool {
	return meta.IsStatusConditionTrue(r.Status.Conditions, condition)
}

// isClosed reports whether a request has failed, or its gang runs: no nodes are reserved for it.
func isClosed(r *v1alpha1.CapacityRequest) bool {
	return isTrue(r, v1alpha1.ConditionFailed) || isTrue(r, v1alpha1.ConditionReleased)
}

// launchFailed reports whether the cloud did not launch all nodes of a request.
func launchFailed(r *v1alpha1.CapacityRequest) bool {
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed)
	return c != nil && slices.Contains([]string{v1alpha1.ReasonInsufficientCapacity, v1alpha1.ReasonPartialFill,
		v1alpha1.ReasonQuotaExceeded, v1alpha1.ReasonProviderRefused, v1alpha1.ReasonThrottled}, c.Reason)
}

func byCreation(x, y *v1alpha1.CapacityRequest) int {
	return cmp.Or(x.CreationTimestamp.Compare(y.CreationTimestamp.Time), cmp.Compare(x.Namespace, y.Namespace),
		cmp.Compare(x.Name, y.Name), cmp.Compare(x.UID, y.UID))
}

// AssumeRequest records a CapacityRequest as the API server returned it.
func (c *Cache) AssumeRequest(r *v1alpha1.CapacityRequest) {
	c.changeIf(func() bool {
		old := c.purchases.requests[requestKey(r)]
		isNew := old == nil || old.UID != r.UID
		if !isNew && isKnown(old.ResourceVersion, r.ResourceVersion) {
			return false
		}
		c.purchases.requests[requestKey(r)] = r.WithCurrentFields()
		if isNew {
			c.markOwner(r.Spec.Gang.UID) // it has one more purchase
		}
		return true
	})
}

func (c *Cache) removeRequest(r *v1alpha1.CapacityRequest) {
	delete(c.purchases.requests, requestKey(r))
	c.purchases.deleted[r.UID] = r.WithCurrentFields()
	c.markOwner(r.Spec.Gang.UID)
}

// readRequests collects the existing and the recently deleted CapacityRequests.
func (b *builder) readRequests() {
	purchases := &b.cache.purchases
	maps.DeleteFunc(purchases.deleted, func(_ types.UID, r *v1alpha1.CapacityRequest) bool {
		return b.snapshot.Now.Sub(r.CreationTimestamp.Time) > requestRetention
	})
	b.requests = slices.AppendSeq(slices.Collect(maps.Values(purchases.requests)), maps.Values(purchases.deleted))
	slices.SortFunc(b.requests, byCreation)
}

// PurchaseRecord is a number of nodes that were bought together, for the limit on new nodes per hour.
type PurchaseRecord struct {
	Request string    `json:"request"` // namespace/name
	At      time.Time `json:"at"`
	Nodes   int       `json:"nodes"`
	Queue   string    `json:"queue,omitempty"`
	Gang    string    `json:"gang,omitempty"` // see snapshot.RecentPurchase
}

// RecordPurchase records a purchase whose CapacityRequest is about to be created. The request replaces it.
func (c *Cache) RecordPurchase(p PurchaseRecord) {
	c.change(func() {
		c.purchases.recorded = append(slices.DeleteFunc(c.purchases.recorded, func(o PurchaseRecord) bool {
			return o.Request == p.Request
		}), p)
	})
}

// recentPurchases returns the purchases within snapshot.PurchaseWindow, oldest first. A request that is still open
// counts in full, and one that a provider did not fulfil with the nodes that were launched.
func (b *builder) recentPurchases() []PurchaseRecord {
	var recent []PurchaseRecord
	isRecent := func(p PurchaseRecord) bool { return b.snapshot.Now.Sub(p.At) < snapshot.PurchaseWindow }
	requested := map[string]bool{}
	for _, r := range b.requests {
		p := PurchaseRecord{
			Request: r.Namespace + "/" + r.Name,
			At:      b.launchedAt(r),
			Nodes:   int(r.Spec.TotalNodes()),
			Queue:   r.Spec.Queue,
			Gang:    buyerOf(r),
		}
		if launchFailed(r) || isClosed(r) && b.awaitsNodes(r) {
			p.Nodes = 0
			for _, st := range r.Status.Nodes {
				p.Nodes += len(st.Instances)
			}
		}
		requested[p.Request] = true
		if p.Nodes > 0 && isRecent(p) {
			recent = append(recent, p)
		}
	}
	b.cache.purchases.recorded = slices.DeleteFunc(b.cache.purchases.recorded,
		func(p PurchaseRecord) bool { return !isRecent(p) })
	for _, p := range b.cache.purchases.recorded {
		if p.Nodes > 0 && !requested[p.Request] {
			recent = append(recent, p)
		}
	}
	slices.SortFunc(recent, func(x, y PurchaseRecord) int {
		return cmp.Or(x.At.Compare(y.At), cmp.Compare(x.Request, y.Request))
	})
	return recent
}

// launchedAt returns the latest time at which the cloud may have launched the nodes of a request. The API server stores
// whole seconds. While a launch is open, the time is in the purchase window however old the request is.
func (b *builder) launchedAt(r *v1alpha1.CapacityRequest) time.Time {
	for _, kind := range []string{v1alpha1.ConditionProvisioned, v1alpha1.ConditionFailed, v1alpha1.ConditionReleased} {
		if c := meta.FindStatusCondition(r.Status.Conditions, kind); c != nil && c.Status == metav1.ConditionTrue {
			return c.LastTransitionTime.Add(time.Second)
		}
	}
	at := r.CreationTimestamp.Add(time.Second)
	if earliest := b.snapshot.Now.Add(time.Second - snapshot.PurchaseWindow); at.Before(earliest) && b.exists(r) {
		return earliest
	}
	return at
}

// exists reports whether a request has not been deleted.
func (b *builder) exists(r *v1alpha1.CapacityRequest) bool {
	return b.cache.purchases.requests[requestKey(r)] == r
}

// addRecentPurchases adds the purchases that count for the limit on new nodes per hour. Instances that are tagged with
// a request that is unknown count by themselves.
func (b *builder) addRecentPurchases() {
	known := map[string]bool{}
	for _, r := range b.requests {
		known[r.Namespace+"/"+r.Name] = true
	}
	for _, p := range b.recentPurchases() {
		known[p.Request] = true
		b.snapshot.RecentPurchases = append(b.snapshot.RecentPurchases, snapshot.RecentPurchase{
			At:    p.At,
			Nodes: p.Nodes,
			Queue: p.Queue,
			Gang:  p.Gang,
		})
	}
	for _, g := range b.cache.groups.observed {
		for _, i := range g.Instances {
			if i.CapacityRequest != "" && !known[i.CapacityRequest] &&
				b.snapshot.Now.Sub(i.Launched) < snapshot.PurchaseWindow {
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
func (b *builder) addCapacityRequests() {
	for _, r := range b.cache.purchases.requests {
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
		}
		// Awaited nodes have already started by the time that they count as provisioned.
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionProvisioned)
		if c != nil && c.Status == metav1.ConditionTrue && !b.awaitsNodes(r) {
			request.Launched = c.LastTransitionTime.Time
		}
		if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady); c != nil {
			request.NotAccepted = c.Reason == v1alpha1.ReasonNotAccepted
		}
		for _, n := range r.Spec.Nodes {
			request.Nodes = append(request.Nodes, snapshot.RequestedNodes{
				Group:     n.NodeGroup,
				Zone:      n.Zone,
				Count:     int(n.Count),
				Instances: b.requestedInstances(r, n.NodeGroup),
			})
		}
		b.snapshot.CapacityRequests = append(b.snapshot.CapacityRequests, request)
	}
	slices.SortFunc(b.snapshot.CapacityRequests, func(x, y *snapshot.CapacityRequest) int {
		return cmp.Or(cmp.Compare(x.Gang, y.Gang), cmp.Compare(x.Attempt, y.Attempt), cmp.Compare(x.Request, y.Request))
	})
}

// gangOf returns the ID of the gang that a request is for.
func gangOf(r *v1alpha1.CapacityRequest) snapshot.GangID {
	g := r.Spec.Gang
	return gangID(r.Namespace, g.Kind, g.Name, string(g.UID))
}

// buyerOf returns the name of the gang that a request is for; "" if it keeps nodes warm.
func buyerOf(r *v1alpha1.CapacityRequest) string {
	if r.Spec.Gang.KeepsWarm() {
		return ""
	}
	return snapshot.ObjectRef{Kind: r.Spec.Gang.Kind, Namespace: r.Namespace, Name: r.Spec.Gang.Name}.String()
}

// requestedInstances returns the instances of a request in a group, sorted. The cloud may list an instance before the
// request's status names it.
func (b *builder) requestedInstances(r *v1alpha1.CapacityRequest, group string) []string {
	instances := slices.Concat(statusInstances(r, group),
		b.cache.purchases.arrivedNodes[launchKey{requestKey(r), group}])
	for _, i := range b.cache.groups.observed[group].Instances {
		if i.CapacityRequest == r.Namespace+"/"+r.Name {
			instances = append(instances, i.ID)
		}
	}
	slices.Sort(instances)
	return slices.Compact(instances)
}

// statusInstances returns the instances of a group that the status of a request names. They may no longer exist.
func statusInstances(r *v1alpha1.CapacityRequest, group string) []string {
	for _, st := range r.Status.Nodes {
		if st.NodeGroup == group {
			return st.Instances
		}
	}
	return nil
}
