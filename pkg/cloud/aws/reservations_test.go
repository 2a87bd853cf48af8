package aws

import (
	"errors"
	"testing"
	"time"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// newBlock returns an account with a managed node group for a Capacity Block that begins in an hour and lasts ten.
func newBlock(t *testing.T) account {
	g := fakeGroup("g")
	g.InstanceType, g.EKSNodegroup, g.Reservation = "p5.48xlarge", "g", "cr-1"
	return newAccountWith(t, []fakeaws.ReservationConfig{
		{ID: "cr-1", InstanceType: g.InstanceType, Zone: g.Zone, Count: 2,
			Block: true, After: fakeaws.For(time.Hour), Lasts: fakeaws.For(10 * time.Hour)},
	}, g)
}

func TestCapacityBlock(t *testing.T) {
	a := newBlock(t)
	p, start := a.provider(), a.clock.Now().Add(time.Hour)
	end := start.Add(10 * time.Hour)
	expect := func(when string, available int) {
		t.Helper()
		want := []cloud.Reservation{{ID: "cr-1", Zone: "us-east-1a", Available: available, Start: start, End: end,
			ReclaimAt: end.Add(-40 * time.Minute)}}
		got := observeOne(t, p, configOf("g"))
		if diff := cmp.Diff(want, got.Reservations); diff != "" || got.CapacityType != cloud.Reserved {
			t.Fatalf("%s: %s, %v (-want +got):\n%s", when, got.CapacityType, got.Err, diff)
		}
	}
	expect("before it begins", 2)
	a.clock.Advance(time.Hour - time.Second)
	expect("until it is active", 0)
	a.clock.Advance(time.Second)
	ids := a.mustLaunch(p, "g", 2, "a")
	_, err := p.Launch(t.Context(), cloud.LaunchRequest{Group: configOf("g"), Count: 1, Token: "b"})
	if !errors.Is(err, cloud.ErrGroupFull) {
		t.Errorf("launch in a full block: %v", err)
	}
	if err := p.Terminate(t.Context(), configOf("g"), ids[:1]); err != nil {
		t.Fatal(err)
	}
	expect("after a termination", 0)
	a.clock.Advance(10 * time.Minute)
	expect("minutes later", 1)

	a.clock.Advance(end.Sub(a.clock.Now()) - 35*time.Minute)
	if desired, instances := a.sizes(p, "g"); desired != 0 || instances != 1 {
		t.Errorf("after the scale-down of EKS: desired size %d, %d instances", desired, instances)
	}
	a.clock.Advance(time.Hour)
	if got := observeOne(t, p, configOf("g")); got.Err != nil || len(got.Instances)+len(got.Reservations) > 0 {
		t.Errorf("after its end: %+v", got)
	}
}

func TestOpenReservation(t *testing.T) {
	a := newAccountWith(t, []fakeaws.ReservationConfig{
		{
			ID: "cr-open", InstanceType: "g5.xlarge", Zone: "us-east-1a",
			Count: 3, Open: true, Lasts: fakeaws.For(time.Hour),
		},
		{ID: "cr-elsewhere", InstanceType: "g5.xlarge", Zone: "us-east-1b", Count: 3, Open: true},
		{ID: "cr-targeted", InstanceType: "g5.xlarge", Zone: "us-east-1a", Count: 3},
	}, fakeGroup("g"), fakeGroup("h"))
	p := a.provider()
	a.mustLaunch(p, "g", 1, "a")
	got, err := p.Observe(t.Context(), []cloud.GroupConfig{configOf("g"), configOf("h")})
	if err != nil || len(got[0].Reservations) != 1 || got[0].CapacityType != onDemand {
		t.Fatalf("got %+v, %v", got, err)
	}
	free := got[0].Reservations[0].Available + got[1].Reservations[0].Available
	if free != 2 || got[0].Instances[0].Reservation != "cr-open" {
		t.Errorf("%d free places in %+v", free, got)
	}
	a.clock.Advance(time.Hour)
	if g := observeOne(t, p, configOf("g")); len(g.Reservations) > 0 || g.Instances[0].Reservation != "" {
		t.Errorf("after its end: %+v", g)
	}
}

// IAM roles from earlier versions are not allowed to read reservations. That only rules out Capacity Blocks, which
// cannot be used without knowing when they end.
func TestReservationsCannotBeRead(t *testing.T) {
	for a, want := range map[account]error{newAccount(t, fakeGroup("g")): nil, newBlock(t): cloud.ErrRejected} {
		a.deny("DescribeCapacityReservations")
		if got := observeOne(t, a.provider(), configOf("g")); !errors.Is(got.Err, want) {
			t.Errorf("got %v, want %v", got.Err, want)
		}
	}
}

func TestGroupReplacesTargetOfTemplate(t *testing.T) {
	template := reservationTarget{ids: []string{"cr-template"}, only: true}
	for preference, want := range map[astypes.CapacityReservationPreference]reservationTarget{
		"default":                     template,
		"none":                        {none: true},
		"capacity-reservations-first": {ids: []string{"cr-group"}},
		"capacity-reservations-only":  {ids: []string{"cr-group"}, only: true},
	} {
		spec := &astypes.CapacityReservationSpecification{
			CapacityReservationPreference: preference,
			CapacityReservationTarget: &astypes.CapacityReservationTarget{
				CapacityReservationIds: []string{"cr-group"},
			}}
		got := template.in(&astypes.AutoScalingGroup{CapacityReservationSpecification: spec})
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(want)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", preference, diff)
		}
	}
}

func TestDistributionSegmentsAreRefused(t *testing.T) {
	_, err := market("g", &astypes.InstancesDistribution{DistributionSegments: make([]astypes.DistributionSegment, 2)})
	if !errors.Is(err, cloud.ErrRejected) {
		t.Errorf("got %v", err)
	}
}

const resourceGroup = "arn:aws:resource-groups:us-east-1:000000000000:group/gpus"

var groupedReservations = []fakeaws.ReservationConfig{
	{ID: "cr-open", InstanceType: "g5.xlarge", Zone: "us-east-1a", Count: 3, Open: true},
	{ID: "cr-block", InstanceType: "g5.xlarge", Zone: "us-east-1a", Count: 3, ResourceGroups: []string{resourceGroup},
		Block: true, Lasts: fakeaws.For(24 * time.Hour)},
	{ID: "cr-member", InstanceType: "g5.xlarge", Zone: "us-east-1a", Count: 3, ResourceGroups: []string{resourceGroup}},
}

func TestResourceGroup(t *testing.T) {
	g := fakeGroup("g")
	g.ResourceGroup = resourceGroup
	a := newAccountWith(t, groupedReservations, g)
	p := a.provider()
	a.mustLaunch(p, "g", 1, "a")
	expect := func(when string, p *Provider, available int, failed bool) {
		t.Helper()
		got := observeOne(t, p, configOf("g"))
		if r := got.Reservations; len(r) != 1 || r[0].ID != "cr-member" || r[0].Available != available ||
			got.CapacityType != onDemand || (p.reservationsError() != nil) != failed {
			t.Errorf("%s: got %+v, %v", when, got, p.reservationsError())
		}
	}
	expect("at first", p, 2, false)
	a.deny("GetGroupsForCapacityReservation")
	a.clock.Advance(time.Minute)
	expect("after a failed read", p, 2, true)
	expect("with a role that never had the permission", a.provider(), 0, true)
}

// A Capacity Block is drained according to its current dates. The notice that AWS sends before its end changes nothing.
func TestExtendedBlock(t *testing.T) {
	a := newBlock(t)
	p, extension := a.provider(), fakeaws.ReservationChange{Extend: fakeaws.For(24 * time.Hour)}
	a.clock.Advance(time.Hour)
	a.mustLaunch(p, "g", 1, "a")
	reclaim := observeOne(t, p, configOf("g")).Reservations[0].ReclaimAt.Add(24 * time.Hour)
	if err := a.admin.ChangeReservation(t.Context(), "cr-1", extension); err != nil {
		t.Fatal(err)
	}
	a.clock.Advance(reclaim.Sub(a.clock.Now()))
	got := observeOne(t, p, configOf("g"))
	if len(got.Instances) != 1 || !got.Reservations[0].ReclaimAt.Equal(reclaim) {
		t.Errorf("got %+v, want the instance until %s", got, reclaim)
	}
	if got := a.notices(); len(got) != 1 || got[0] != "" {
		t.Errorf("got notices %q, want one that interrupts nothing", got)
	}
	if a.admin.ChangeReservation(t.Context(), "cr-1", extension) == nil {
		t.Error("the block was extended in its last hour")
	}
}
