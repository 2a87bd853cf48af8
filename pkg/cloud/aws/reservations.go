package aws

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/capmgr/capmgr/pkg/cloud"
)

const (
	reservationsTimeout = 5 * time.Second
	// reservationsRetry is the pause after a failed read.
	reservationsRetry = time.Minute

	// sizeTag has the number of instances in a Capacity Block, whose own counts are 0 until it begins.
	sizeTag = "aws:ec2capacityreservation:incrementalRequestedQuantity"
)

// reservationTarget says in which capacity reservations the instances of a group run. The zero value allows any open reservation.
type reservationTarget struct {
	ids []string
	// resourceGroups has ARNs.
	resourceGroups []string
	// only is true if launches fail when the reservations are full. Otherwise, they fall back to on-demand instances.
	only  bool
	none  bool
	block bool
}

func targetOfTemplate(data *ec2types.ResponseLaunchTemplateData) reservationTarget {
	spec := value(data.CapacityReservationSpecification)
	target := value(spec.CapacityReservationTarget)
	t := reservationTarget{
		only:  spec.CapacityReservationPreference == ec2types.CapacityReservationPreferenceCapacityReservationsOnly,
		none:  spec.CapacityReservationPreference == ec2types.CapacityReservationPreferenceNone,
		block: value(data.InstanceMarketOptions).MarketType == ec2types.MarketTypeCapacityBlock,
	}
	if id := value(target.CapacityReservationId); id != "" {
		t.ids, t.only = []string{id}, true
	} else if arn := value(target.CapacityReservationResourceGroupArn); arn != "" {
		t.resourceGroups = []string{arn}
	}
	return t
}

// in returns the target that applies in an Auto Scaling group, whose own settings replace the settings of its launch template.
func (t reservationTarget) in(asg *astypes.AutoScalingGroup) reservationTarget {
	spec := value(asg.CapacityReservationSpecification)
	switch spec.CapacityReservationPreference {
	case astypes.CapacityReservationPreferenceNone:
		return reservationTarget{none: true, block: t.block}
	case astypes.CapacityReservationPreferenceCapacityReservationsOnly:
		t.only = true
	case astypes.CapacityReservationPreferenceCapacityReservationsFirst:
		t.only = t.block
	default:
		return t
	}
	own := value(spec.CapacityReservationTarget)
	if len(own.CapacityReservationIds)+len(own.CapacityReservationResourceGroupArns) > 0 {
		t.ids, t.resourceGroups, t.none = own.CapacityReservationIds, own.CapacityReservationResourceGroupArns, false
	}
	return t
}

// reservationList has the capacity reservations of the account.
type reservationList struct {
	// all is sorted by ID.
	all []ec2types.CapacityReservation
	// known is true if any read has succeeded.
	known bool
	// err is the error of the last read.
	err error
}

// readReservations reads the reservations of the account. If that fails, it returns the last known ones, because the role may
// lack the permission.
func (p *Provider) readReservations(ctx context.Context) reservationList {
	last, _ := p.reservations.lookup("")
	if last.value.err != nil && p.opts.Now().Sub(last.at) < reservationsRetry {
		return last.value
	}
	list := reservationList{known: true}
	pages := ec2.NewDescribeCapacityReservationsPaginator(p.api.reservations, &ec2.DescribeCapacityReservationsInput{})
	next := func(ctx context.Context) (*ec2.DescribeCapacityReservationsOutput, error) { return pages.NextPage(ctx) }
	for pages.HasMorePages() {
		page, err := call(ctx, p.describes, reservationsTimeout, next)
		if err != nil {
			last.value.err = fmt.Errorf("describe capacity reservations: %w", err)
			p.reservations.store("", last.value)
			return last.value
		}
		list.all = append(list.all, page.CapacityReservations...)
	}
	list.all = slices.DeleteFunc(list.all, func(r ec2types.CapacityReservation) bool {
		return !slices.Contains(liveStates, r.State)
	})
	slices.SortFunc(list.all, func(a, b ec2types.CapacityReservation) int {
		return cmp.Compare(value(a.CapacityReservationId), value(b.CapacityReservationId))
	})
	p.reservations.store("", list)
	return list
}

// reservationFinder finds the reservations of the groups during one call of Observe. It reads them after the instances, so that
// the slot of a new instance does not count as available.
type reservationFinder struct {
	provider *Provider
	// list is nil until a group needs it.
	list *reservationList
	// counted has the IDs of the reservations whose free slots an earlier group has been given.
	counted map[string]bool
}

func (p *Provider) newReservationFinder() *reservationFinder {
	return &reservationFinder{provider: p, counted: map[string]bool{}}
}

// addTo sets the reservations of a group.
func (f *reservationFinder) addTo(ctx context.Context, g *cloud.NodeGroup, asg *astypes.AutoScalingGroup,
	t template,
) error {
	target, name := t.target.in(asg), value(asg.AutoScalingGroupName)
	if target.block && len(target.ids) != 1 {
		return reject("auto scaling group %q is for a Capacity Block: name the ID of one in its launch template", name)
	}
	if target.none || g.CapacityType == spot {
		return nil
	}
	if f.list == nil {
		f.list = new(f.provider.readReservations(ctx))
	}
	if !f.list.known && target.block { // Without the list, the end of the block is unknown.
		return f.list.err
	}
	if f.list.known && target.only {
		g.CapacityType = cloud.Reserved
	}
	for k := range f.list.all {
		r := &f.list.all[k]
		// An instance from an earlier version of the launch template may run in a reservation that no longer matches.
		used := slices.ContainsFunc(g.Instances, func(i cloud.Instance) bool {
			return i.Reservation == value(r.CapacityReservationId)
		})
		matches := f.matches(ctx, target, g, r)
		if !matches && !used {
			continue
		}
		if matches && r.ReservationType == ec2types.CapacityReservationTypeCapacityBlock && !target.block {
			return reject("auto scaling group %q names a Capacity Block: "+
				"set the market type capacity-block in its launch template", name)
		}
		found := reservationOf(r, hasTag(asg, nodegroupNameTag), f.provider.opts.Now())
		// Reserved instances are exempt from the limits on cost. If a launch can fall back to on-demand instances, a slot
		// therefore counts only if it is certainly free.
		if !matches || !target.only && (f.counted[found.ID] || f.list.err != nil) {
			found.Available = 0
		}
		f.counted[found.ID] = f.counted[found.ID] || matches
		g.Reservations = append(g.Reservations, found)
	}
	return nil
}

// matches reports whether new instances of a group can run in a reservation.
func (f *reservationFinder) matches(ctx context.Context, t reservationTarget, g *cloud.NodeGroup,
	r *ec2types.CapacityReservation,
) bool {
	id, zone := value(r.CapacityReservationId), value(r.AvailabilityZone)
	switch {
	case value(r.InstanceType) != g.InstanceType || zone != g.Zone && !slices.Contains(g.Zones, zone):
		return false
	case len(t.ids) > 0:
		return slices.Contains(t.ids, id)
	case r.InstancePlatform != ec2types.CapacityReservationInstancePlatformLinuxUnix,
		r.Tenancy != ec2types.CapacityReservationTenancyDefault,
		// These two need another market type.
		r.ReservationType == ec2types.CapacityReservationTypeCapacityBlock, value(r.Interruptible),
		value(r.PlacementGroupArn) != "" && !t.only: // A launch outside the placement group would be billed.
		return false
	case len(t.resourceGroups) == 0:
		return r.InstanceMatchCriteria == ec2types.InstanceMatchCriteriaOpen
	}
	m := f.provider.membershipOf(ctx, id)
	if m.err != nil && m.groups == nil {
		g.CapacityType = onDemand // The group stays usable, at its list price.
	}
	return slices.ContainsFunc(m.groups, func(arn string) bool { return slices.Contains(t.resourceGroups, arn) })
}

// membership has the resource groups of a reservation.
type membership struct {
	// groups has the ARNs from the last successful read.
	groups []string
	// err is the error of the last read.
	err error
}

// membershipOf reads up to 1,000 resource groups of a reservation, at most once a minute.
func (p *Provider) membershipOf(ctx context.Context, id string) membership {
	last, _ := p.memberships.lookup(id)
	if p.opts.Now().Sub(last.at) < time.Minute {
		return last.value
	}
	read := func(ctx context.Context) (*ec2.GetGroupsForCapacityReservationOutput, error) {
		return p.api.memberships.GetGroupsForCapacityReservation(ctx,
			&ec2.GetGroupsForCapacityReservationInput{CapacityReservationId: &id, MaxResults: new(int32(1000))})
	}
	var m membership
	out, err := call(ctx, p.describes, reservationsTimeout, read)
	if err != nil {
		m = membership{last.value.groups, fmt.Errorf("read the resource groups of %s: %w", id, err)}
	}
	for _, group := range value(out).CapacityReservationGroups {
		m.groups = append(m.groups, value(group.GroupArn))
	}
	p.memberships.store(id, m)
	return m
}

// reservationsError says why the last call of Observe could not read everything about reservations. It returns nil if it could.
func (p *Provider) reservationsError() error {
	list, _ := p.reservations.lookup("")
	for _, r := range list.value.all {
		if m, _ := p.memberships.lookup(value(r.CapacityReservationId)); m.value.err != nil {
			return m.value.err
		}
	}
	return list.value.err
}

// liveStates are the states of reservations that are active or will become active.
var liveStates = []ec2types.CapacityReservationState{
	ec2types.CapacityReservationStateActive, ec2types.CapacityReservationStateScheduled,
}

func reservationOf(r *ec2types.CapacityReservation, managed bool, now time.Time) cloud.Reservation {
	out := cloud.Reservation{
		ID:    value(r.CapacityReservationId),
		Zone:  value(r.AvailabilityZone),
		Start: value(r.StartDate),
		End:   value(r.EndDate),
	}
	switch {
	case r.State == ec2types.CapacityReservationStateActive:
		out.Available = int(value(r.AvailableInstanceCount))
	case out.Start.Sub(now) > time.Minute: // Close to the start, only the state says whether it has begun.
		out.Available = int(value(r.TotalInstanceCount))
		for _, t := range r.Tags {
			if size, err := strconv.Atoi(value(t.Value)); value(t.Key) == sizeTag && err == nil {
				out.Available = size
			}
		}
	}
	switch instanceType := value(r.InstanceType); {
	case r.ReservationType != ec2types.CapacityReservationTypeCapacityBlock:
	case strings.HasPrefix(instanceType, "p6e-") || strings.HasPrefix(instanceType, "trn2u."): // These are UltraServers.
		out.ReclaimAt = out.End.Add(-time.Hour)
	case managed: // EKS scales the group down earlier.
		out.ReclaimAt = out.End.Add(-40 * time.Minute)
	default:
		out.ReclaimAt = out.End.Add(-30 * time.Minute)
	}
	return out
}
