package state

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// groupHistory has the node groups as the cloud lists them, and what has been observed of their nodes.
type groupHistory struct {
	observed  map[string]cloud.NodeGroup
	byID      map[string][]cloud.Instance // their instances, so that each snapshot finds them sorted
	synced    bool                        // the cloud has been read once
	members   map[string]member           // by provider ID
	listed    recentInstances             // that the cloud has listed
	releasing map[string]bool             // instances of failed purchases, which are about to be terminated
	templates map[string]ObservedNodeTemplate
	bootTimes map[string][]bootTime // oldest first

	interrupted map[string]time.Time // see SavedState.InterruptedPools
}

func newGroupHistory() groupHistory {
	return groupHistory{
		observed:    map[string]cloud.NodeGroup{},
		templates:   map[string]ObservedNodeTemplate{},
		bootTimes:   map[string][]bootTime{},
		listed:      recentInstances{current: map[string]bool{}},
		interrupted: map[string]time.Time{},
		byID:        map[string][]cloud.Instance{},
	}
}

// member is an instance of a group.
type member struct {
	group, instance string
	terminating     bool
	request         string    // namespace/name of the CapacityRequest that it is tagged with
	reclaimAt       time.Time // of its reservation
}

// memberOf returns the instance of a node. The group of a node is the one that the cloud lists it in, because a kubelet
// sets its own labels.
func (g *groupHistory) memberOf(n *corev1.Node) member {
	if n.Spec.ProviderID == "" {
		return member{}
	}
	return g.members[n.Spec.ProviderID]
}

// SetGroups records node groups as the cloud lists them.
func (c *Cache) SetGroups(groups []cloud.NodeGroup) {
	c.change(func() {
		for _, g := range groups {
			old, known := c.groups.observed[g.Name]
			if !known || old.Template.GPUs != g.Template.GPUs || old.LaunchVersion != g.LaunchVersion ||
				old.Template.GPUMemory != g.Template.GPUMemory {
				c.stale.allNodes, c.nodes.gpuMemoryChanged = true, true
			}
			c.groups.observed[g.Name] = g
			c.groups.byID[g.Name] = slices.SortedFunc(slices.Values(g.Instances),
				func(x, y cloud.Instance) int { return cmp.Compare(x.ID, y.ID) })
			for _, i := range g.Instances {
				c.groups.listed.current[i.ID] = true
			}
		}
		c.groups.synced = true
		c.updateMembers()
	})
}

// updateMembers updates the index of instances, and marks the nodes whose instance has changed.
func (c *Cache) updateMembers() {
	members := map[string]member{}
	for name, g := range c.groups.observed {
		for _, i := range g.Instances {
			members[i.ProviderID] = member{name, i.ID, i.Terminating, i.CapacityRequest, reclaimAt(g, i)}
		}
	}
	for id, m := range members {
		if c.groups.members[id] != m {
			c.markInstance(InstanceID(id))
		}
	}
	for id := range c.groups.members {
		if _, listed := members[id]; !listed {
			c.markInstance(InstanceID(id))
		}
	}
	c.groups.members = members
}

// markInstance marks the node of an instance as changed, if it has registered.
func (c *Cache) markInstance(id string) {
	if node := c.nodes.byInstance[id]; node != "" {
		c.markNode(node)
	}
}

// recentInstances remembers instances for one to two times requestRetention after they were last listed.
type recentInstances struct {
	current, previous map[string]bool
	since             time.Time // of current
}

func (r *recentInstances) has(id string) bool { return r.current[id] || r.previous[id] }

func (r *recentInstances) expire(now time.Time) {
	if now.Sub(r.since) > requestRetention {
		r.current, r.previous, r.since = map[string]bool{}, r.current, now
	}
}

// zoneOf returns the configured zone of a group, or the one that the cloud lists.
func (c *Cache) zoneOf(group string) string {
	if g := c.NodeGroup(group); g != nil && g.Zone != "" {
		return g.Zone
	}
	return c.groups.observed[group].Zone
}

// addNodeGroups adds the configured node groups with what the cloud lists of them.
func (b *builder) addNodeGroups() {
	b.cache.groups.listed.expire(b.snapshot.Now)
	for k := range b.cache.config.NodeGroups {
		config := &b.cache.config.NodeGroups[k]
		g := &snapshot.NodeGroup{
			Name:             config.Name,
			Provider:         string(config.Provider),
			Zone:             config.Zone,
			Min:              int(config.MinNodes),
			ProviderTraits:   providerTraits[config.Provider],
			ExpectedBootTime: config.ExpectedBootTime.Duration,
			ProvisionTimeout: config.ProvisionTimeout.Duration,
		}
		if config.MaxNodes != nil {
			g.Max = int(*config.MaxNodes)
		}
		if config.ScaleDownAfterIdle != nil {
			g.ScaleDownAfterIdle = config.ScaleDownAfterIdle.Duration
		}
		switch observed, known := b.cache.groups.observed[config.Name]; {
		case !known:
			g.ObservationError = "the cloud has not been read yet"
		case observed.Err != nil:
			g.ObservationError = observed.Err.Error()
		default:
			b.setObserved(g, config, observed)
		}
		g.LaunchFailures = b.launchFailuresOf(g)
		b.setBootTime(g)
		b.snapshot.NodeGroups = append(b.snapshot.NodeGroups, g)
	}
	slices.SortFunc(b.snapshot.NodeGroups, func(x, y *snapshot.NodeGroup) int { return cmp.Compare(x.Name, y.Name) })
}

// setObserved sets what the cloud lists of a group.
func (b *builder) setObserved(g *snapshot.NodeGroup, config *v1alpha1.NodeGroup, observed cloud.NodeGroup) {
	g.InstanceType, g.CapacityType = observed.InstanceType, observed.CapacityType
	g.Zone = cmp.Or(config.Zone, observed.Zone)
	g.PlacementGroup = observed.PlacementGroup
	g.Desired, g.Updating = observed.Desired, observed.Updating
	g.MaxIsOfCloud = observed.Max < g.Max
	g.Min, g.Max = max(g.Min, observed.Min), min(g.Max, observed.Max)
	g.Price = snapshot.Dollars(math.Round(observed.PricePerHour * 1e6))
	if config.HourlyPrice != nil {
		g.Price = snapshot.Dollars(config.HourlyPrice.Micros())
	}
	g.PriceUnknown = g.Price == 0 && config.HourlyPrice == nil
	buyers := map[string]string{} // queues by CapacityRequest
	for _, r := range b.requests {
		buyers[r.Namespace+"/"+r.Name] = r.Spec.Queue
	}
	g.Instances = slices.Grow(g.Instances, len(observed.Instances))
	for _, i := range b.cache.groups.byID[g.Name] {
		g.Instances = append(g.Instances, snapshot.Instance{
			ID:       i.ID,
			Zone:     i.Zone,
			State:    b.instanceState(i),
			Launched: i.Launched,
			OrphanOf: b.orphanOf(i),
			Queue:    buyers[i.CapacityRequest],
		})
	}
	if !g.HidesInstances {
		b.addUnlistedInstances(g)
	}
	if len(g.Instances) > len(observed.Instances) {
		slices.SortFunc(g.Instances, func(x, y snapshot.Instance) int { return cmp.Compare(x.ID, y.ID) })
	}
	g.Template = b.newTemplate(g, config, observed, b.observedTemplate(config.Name, observed.LaunchVersion))
	b.setReservations(g, observed)
	b.addZones(g, config, observed)
}

// addZones adds what differs between the zones of a group that has several.
func (b *builder) addZones(g *snapshot.NodeGroup, config *v1alpha1.NodeGroup, observed cloud.NodeGroup) {
	if g.Zone != "" {
		return
	}
	for _, zone := range observed.Zones {
		in := *g
		in.Zone = zone
		template := b.newTemplate(&in, config, observed, b.observedTemplate(g.Name, observed.LaunchVersion))
		template.DrainAt = g.Template.DrainAt
		g.Zones = append(g.Zones, snapshot.GroupZone{
			Name:           zone,
			Template:       template.Named(template.Name+"-"+zone, ""),
			LaunchFailures: b.launchFailuresOf(&in),
		})
	}
}

func (b *builder) instanceState(i cloud.Instance) snapshot.InstanceState {
	switch {
	case i.Terminating:
		return snapshot.InstanceTerminating
	case b.cache.groups.releasing[i.ID]:
		return snapshot.InstanceReleasing
	case i.InService:
		return snapshot.InstanceRunning
	}
	return snapshot.InstancePending
}

// orphanOf returns the CapacityRequest that an instance is tagged with if it does not stand for the instance: it was
// deleted with its owner, or all instances of the failed launch had been terminated before this one was listed. An
// orphan that has registered is an ordinary node; nothing waits for one that has not.
func (b *builder) orphanOf(i cloud.Instance) string {
	namespace, name, tagged := strings.Cut(i.CapacityRequest, "/")
	if !tagged {
		return ""
	}
	r := b.cache.purchases.requests[types.NamespacedName{Namespace: namespace, Name: name}]
	if r == nil || launchFailed(r) && isTrue(r, v1alpha1.ConditionReleased) {
		return i.CapacityRequest
	}
	return ""
}

// addUnlistedInstances adds the instances that the status of a request names and the cloud does not list yet, if no
// request counts them. They cost from the first second on.
func (b *builder) addUnlistedInstances(g *snapshot.NodeGroup) {
	for _, r := range b.requests {
		launched, state, counts := b.unlistedState(r)
		if !counts {
			continue
		}
		for _, id := range statusInstances(r, g.Name) {
			// An instance that was listed before has been terminated.
			if !b.cache.groups.listed.has(id) && g.Instance(id) == nil {
				g.Instances = append(g.Instances, snapshot.Instance{
					ID:       id,
					Zone:     g.Zone,
					State:    state,
					Launched: launched,
				})
			}
		}
	}
}

// unlistedState returns the state of the instances of a request that are not listed. They count if the launch has
// failed and they have not been terminated, or if the request was closed or deleted shortly after the launch.
func (b *builder) unlistedState(
	r *v1alpha1.CapacityRequest,
) (launched time.Time, state snapshot.InstanceState, counts bool) {
	if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed); c != nil && launchFailed(r) {
		return c.LastTransitionTime.Time, snapshot.InstanceReleasing, !isTrue(r, v1alpha1.ConditionReleased)
	}
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionProvisioned)
	if c == nil { // closed while a launch was pending
		c = meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReleased)
	}
	if c == nil || c.Status != metav1.ConditionTrue ||
		b.snapshot.Now.Sub(c.LastTransitionTime.Time) > b.snapshot.ListingDelay() {
		return launched, state, false
	}
	return c.LastTransitionTime.Time, snapshot.InstancePending, isClosed(r) || !b.exists(r)
}

// findReleasingInstances finds the instances of failed purchases that the executor is going to terminate. Until the
// cloud lists them as terminating they cost, and nothing may run on them.
func (b *builder) findReleasingInstances() {
	releasing := map[string]bool{}
	for _, r := range b.cache.purchases.requests {
		if !isTrue(r, v1alpha1.ConditionFailed) || isTrue(r, v1alpha1.ConditionReleased) {
			continue
		}
		for _, n := range r.Status.Nodes {
			if b.cache.Traits(n.NodeGroup).RemovesNodes {
				continue
			}
			for _, id := range n.Instances {
				releasing[id] = true
			}
		}
	}
	for id := range releasing {
		if !b.cache.groups.releasing[id] {
			b.cache.markInstance(id)
		}
	}
	for id := range b.cache.groups.releasing {
		if !releasing[id] {
			b.cache.markInstance(id)
		}
	}
	b.cache.groups.releasing = releasing
}

// moveInstance updates byInstance for a node that has another instance; "" is none.
func (l *lastSnapshot) moveInstance(node, before, after string) {
	switch {
	case l.byInstance == nil:
	case before != "" || l.byInstance[after] != "": // other nodes may have the same instance
		l.byInstance = nil
	default:
		l.byInstance[after] = node
	}
}

// linkInstances sets the node of each instance.
func (b *builder) linkInstances() {
	last := &b.cache.last
	if last.byInstance == nil {
		last.byInstance = make(map[string]string, len(last.nodes))
		for _, n := range last.nodes {
			last.byInstance[n.InstanceID] = n.Name
		}
		delete(last.byInstance, "")
	}
	for _, g := range b.snapshot.NodeGroups {
		for k := range g.Instances {
			g.Instances[k].Node = last.byInstance[g.Instances[k].ID]
		}
	}
}
