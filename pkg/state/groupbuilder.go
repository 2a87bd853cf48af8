package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// groupBuilder converts the node groups, with their instances, templates and launch failures.
type groupBuilder struct {
	*settings
	snapshot  *snapshot.Snapshot
	requests  []*v1alpha1.CapacityRequest // See readRequests.
	groups    *cloudCache
	purchases *purchaseCache
	gpus      *gpuCache
	assumed   *assumptions
	memory    *memory.Memory

	launchFailures map[launchScope]snapshot.LaunchFailure
	// templatesByProfile indexes the observed templates by daemonProfile. It is nil until it is needed.
	templatesByProfile map[string][]*memory.NodeTemplate
}

// addNodeGroups adds the configured node groups, together with what the cloud reports about them.
func (b *groupBuilder) addNodeGroups() {
	b.findLaunchFailures()
	b.memory.ObserveBootTimes(b.requests)
	b.groups.listed.expire(b.snapshot.Now)
	b.groups.agePrices(b.snapshot.Now)
	for k := range b.config.NodeGroups {
		config := &b.config.NodeGroups[k]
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
		if config.IsWholeNodePool() { // Its NodePool offers nothing, and the status should blame that and not a limit.
			g.Max = maxNodesPerMarket
		}
		if config.ScaleDownAfterIdle != nil {
			g.ScaleDownAfterIdle = config.ScaleDownAfterIdle.Duration
		}
		switch observed, known := b.groups.observed[config.Name]; {
		case !known:
			g.ObservationError = "the cloud has not been read yet"
		case observed.Err != nil:
			g.ObservationError = cloud.Summary(observed.Err)
		default:
			b.setObserved(g, config, observed)
		}
		g.LaunchFailures = b.launchFailuresOf(g)
		b.memory.SetBootTime(g)
		b.snapshot.NodeGroups = append(b.snapshot.NodeGroups, g)
	}
	slices.SortFunc(b.snapshot.NodeGroups, func(x, y *snapshot.NodeGroup) int { return cmp.Compare(x.Name, y.Name) })
}

// observeNodes learns from the nodes of the snapshot what new nodes will offer, and where instances are interrupted.
func (b *groupBuilder) observeNodes(changed []*snapshot.Node) {
	hasNewTemplates := len(changed) > 0 && b.observeNodeTemplates()
	hasOtherResources := b.memory.ReviewAbsentResources(b.mayBePresent)
	if hasNewTemplates || hasOtherResources { // This very snapshot may lead to a purchase, so it must not lag behind.
		b.templatesByProfile = nil
		for k := range b.config.NodeGroups {
			config := &b.config.NodeGroups[k]
			if g := b.snapshot.NodeGroup(config.Name); g.Template != nil {
				b.setTemplates(g, config, b.groups.observed[config.Name])
			}
		}
	}
	b.markInterruptedGroups(changed)
}

// setObserved copies what the cloud reports about a group into the snapshot.
func (b *groupBuilder) setObserved(g *snapshot.NodeGroup, config *v1alpha1.NodeGroup, observed cloud.NodeGroup) {
	g.InstanceType, g.CapacityType = observed.InstanceType, observed.CapacityType
	g.Zone = cmp.Or(config.Zone, observed.Zone)
	g.PlacementGroup, g.GPUModel = observed.PlacementGroup, observed.Template.GPUModel
	g.Desired, g.Updating = observed.Desired, observed.Updating
	g.MaxIsOfCloud = observed.Max < g.Max
	g.Min, g.Max = max(g.Min, observed.Min), min(g.Max, observed.Max)
	for _, limit := range observed.Limits {
		g.ProviderLimits = append(g.ProviderLimits, snapshot.ProviderLimit(limit))
	}
	g.Disruption = (*snapshot.DisruptionPolicy)(observed.Disruption)
	g.Weight, g.Quota = observed.Weight, vcpuQuotaOf(observed)
	b.groups.setGroupPrice(g, config, observed)
	g.Instances = slices.Grow(g.Instances, len(observed.Instances))
	for _, i := range b.groups.sortedInstances[g.Name] {
		g.Instances = append(g.Instances, snapshot.Instance{
			ID:       i.ID,
			Zone:     i.Zone,
			State:    b.instanceState(i),
			Launched: i.Launched,
			OrphanOf: b.orphanedRequest(i),
			Queue:    b.queueOfBuyer(i),

			NotLaunched: i.NotLaunched,
		})
	}
	if !g.HidesInstances {
		b.addUnlistedInstances(g)
	}
	if len(g.Instances) > len(observed.Instances) {
		slices.SortFunc(g.Instances, func(x, y snapshot.Instance) int { return cmp.Compare(x.ID, y.ID) })
	}
	b.markKeptInstances(g)
	b.setReservations(g, observed)
	b.setTemplates(g, config, observed)
	if g.CapacityType == "" && g.Template.HasSpotLabel() { // An external autoscaler does not say what it launches.
		g.CapacityType = v1alpha1.CapacityTypeSpot
	}
}

// setTemplates describes the new nodes of a group, in each of its zones.
func (b *groupBuilder) setTemplates(g *snapshot.NodeGroup, config *v1alpha1.NodeGroup, observed cloud.NodeGroup) {
	g.MissingResources = b.missingResourcesOf(g.Name)
	g.Template, g.Zones = b.newTemplate(g.Name+"-template", g, config, observed), nil
	for _, r := range g.Reservations {
		if g.OnlyReserved() && r.DrainAt.After(g.Template.DrainAt) {
			g.Template.DrainAt = r.DrainAt
		}
	}
	b.addZones(g, config, observed)
}

// addZones adds what differs between the zones of a group that has several.
func (b *groupBuilder) addZones(g *snapshot.NodeGroup, config *v1alpha1.NodeGroup, observed cloud.NodeGroup) {
	zones := reservedZonesFirst(observed)
	if g.Zone != "" {
		if !b.groups.isNotSold(g, g.Zone) {
			return
		}
		zones = []string{g.Zone}
	}
	for _, zone := range zones {
		in := *g
		in.Zone = zone
		template := b.newTemplate(g.Template.Name+"-"+zone, &in, config, observed)
		template.DrainAt = g.Template.DrainAt
		g.Zones = append(g.Zones, snapshot.GroupZone{
			Name:           zone,
			Template:       template,
			LaunchFailures: b.launchFailuresOf(&in),
			Price:          b.groups.zonePrice(config, observed, zone),
			NotSold:        b.groups.isNotSold(g, zone),
		})
	}
}

// reservedZonesFirst returns the zones of a group, beginning with those in which a launch may turn out to be paid for already.
func reservedZonesFirst(g cloud.NodeGroup) []string {
	var reserved, others []string
	for _, zone := range g.Zones {
		if slices.ContainsFunc(g.Reservations, func(r cloud.Reservation) bool { return r.Uncounted && r.Zone == zone }) {
			reserved = append(reserved, zone)
		} else {
			others = append(others, zone)
		}
	}
	return append(reserved, others...)
}

func (b *groupBuilder) instanceState(i cloud.Instance) snapshot.InstanceState {
	switch {
	case i.Draining:
		return snapshot.InstanceDraining
	case i.Terminating:
		return snapshot.InstanceTerminating
	case b.purchases.releasing[i.ID]:
		return snapshot.InstanceReleasing
	case i.InService:
		return snapshot.InstanceRunning
	}
	return snapshot.InstancePending
}

// orphanedRequest returns the CapacityRequest in an instance's tags if that request no longer accounts for the instance, and "" otherwise. That
// happens if the request was deleted together with its owner. It also happens if a launch failed, and its instances were terminated before
// the cloud listed this one.
//
// An orphan that has registered is an ordinary node. Nothing waits for an orphan that has not.
func (b *groupBuilder) orphanedRequest(i cloud.Instance) string {
	namespace, name, tagged := strings.Cut(i.CapacityRequest, "/")
	if !tagged {
		return ""
	}
	r := b.purchases.requests[types.NamespacedName{Namespace: namespace, Name: name}]
	if r == nil || launchFailed(r) && isTrue(r, v1alpha1.ConditionReleased) {
		return i.CapacityRequest
	}
	return ""
}

func (b *groupBuilder) queueOfBuyer(i cloud.Instance) string {
	if r := b.purchases.requestTagged(i.CapacityRequest); r != nil {
		return r.Spec.Queue
	}
	return ""
}

// addUnlistedInstances adds the instances that the status of a request names but the cloud does not list yet, unless an open request
// already accounts for them. They are billed from their first second, so they have to count against the limits.
func (b *groupBuilder) addUnlistedInstances(g *snapshot.NodeGroup) {
	for _, r := range b.requests {
		for _, id := range statusInstances(r, g.Name) {
			launched, state, counts := b.unlistedState(r)
			// An instance that was listed earlier and is now missing has been terminated. A new leader knows that only from its own call.
			isTerminated := b.groups.listed.has(id) || (state == snapshot.InstancePending && !b.assumed.terminating[id].IsZero())
			if counts && !isTerminated && g.Instance(id) == nil {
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

// unlistedState returns the launch time and state for the unlisted instances of a request, and whether they have to be counted separately.
// They do if the launch has failed and they have not been terminated yet, or if the request was closed or deleted shortly after the launch.
func (b *groupBuilder) unlistedState(
	r *v1alpha1.CapacityRequest,
) (launched time.Time, state snapshot.InstanceState, counts bool) {
	if since := keptSince(r); !since.IsZero() {
		return since, snapshot.InstancePending, b.snapshot.Now.Sub(since) <= b.snapshot.ListingDelay()
	}
	if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed); c != nil && launchFailed(r) {
		return c.LastTransitionTime.Time, snapshot.InstanceReleasing, !isTrue(r, v1alpha1.ConditionReleased)
	}
	c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionProvisioned)
	if c == nil { // The request may have been closed while a launch was pending.
		c = meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReleased)
	}
	if c == nil || c.Status != metav1.ConditionTrue ||
		b.snapshot.Now.Sub(c.LastTransitionTime.Time) > b.snapshot.ListingDelay() {
		return launched, state, false
	}
	return c.LastTransitionTime.Time, snapshot.InstancePending, isClosed(r) || !b.purchases.exists(r)
}

// setReservations adds the reservations of a group that have not ended, and marks their instances.
func (b *groupBuilder) setReservations(g *snapshot.NodeGroup, observed cloud.NodeGroup) {
	for _, r := range observed.Reservations {
		if !r.End.IsZero() && !b.snapshot.Now.Before(r.End) {
			continue
		}
		if r.Uncounted && g.OnlyReserved() { // Such a group cannot launch billed instances, so it is safe to ask for too many.
			r.Available = g.Max
		}
		g.Reservations = append(g.Reservations,
			snapshot.CapacityReservation{
				ID:        r.ID,
				Zone:      r.Zone,
				Available: r.Available,
				Uncounted: r.Uncounted,
				Start:     r.Start,
				DrainAt:   drainBefore(r.ReclaimAt),
			})
		for _, i := range observed.Instances {
			if i.Reservation == r.ID {
				g.Instance(i.ID).Reserved = true
			}
		}
	}
}

// observeZoneLabels learns from the nodes that have changed. It reads their objects before they are converted, so that
// the first snapshot of a new leader already has the labels in its templates.
func (b *groupBuilder) observeZoneLabels(nodes *nodeCache) {
	changed := maps.Keys(nodes.stale.nodes)
	if nodes.stale.allNodes {
		changed = maps.Keys(nodes.byName)
	}
	for name := range changed {
		if n := nodes.byName[name]; n != nil {
			b.memory.ObserveZoneLabels(n.Labels, b.groups.groupOf(n))
		}
	}
}
