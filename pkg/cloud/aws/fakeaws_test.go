package aws

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	awssdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// account is a fake AWS account with a clock that only tests advance.
type account struct {
	t     *testing.T
	clock *fakeaws.ManualClock
	admin *fakeaws.Admin
	url   string
}

func newAccount(t *testing.T, groups ...fakeaws.GroupConfig) account {
	t.Helper()
	return newAccountWith(t, nil, groups...)
}

func newAccountWith(t *testing.T, reservations []fakeaws.ReservationConfig, groups ...fakeaws.GroupConfig) account {
	t.Helper()
	config := fakeaws.Config{Region: "us-east-1", ClusterName: "ray", Groups: groups, Reservations: reservations,
		InterruptionQueue: "capmgr-ray", ManagerKey: "manager"}
	clock := fakeaws.NewManualClock(time.Date(2026, 7, 20, 12, 0, 0, 0, time.UTC))
	server, err := fakeaws.New(config, fakeaws.Options{Clock: clock})
	if err != nil {
		t.Fatal(err)
	}
	listening := httptest.NewServer(server)
	t.Cleanup(server.Close)
	t.Cleanup(listening.Close)
	return account{t, clock, fakeaws.NewAdmin(listening.URL), listening.URL}
}

// provider returns a new provider for the account. Each capmgr replica has its own.
func (a account) provider() *Provider { return a.providerAs("administrator") }

// providerAs returns a provider with an access key. The key "manager" has the policies of deploy/eks/iam.
func (a account) providerAs(key string) *Provider {
	cfg := awssdk.Config{Region: "us-east-1", Credentials: credentials.NewStaticCredentialsProvider(key, "secret", ""),
		Retryer: func() awssdk.Retryer { return newRetryer(time.Millisecond) }}
	return newProvider(connect(cfg, a.url),
		Options{Region: "us-east-1", ClusterName: "ray", InterruptionQueue: "capmgr-ray", Now: a.clock.Now})
}

// mustLaunch launches instances, which are in service after a minute.
func (a account) mustLaunch(p *Provider, group string, count int, token string) []string {
	a.t.Helper()
	ids, err := p.Launch(a.t.Context(), cloud.LaunchRequest{
		Group: configOf(group), Count: count, Token: token, CapacityRequest: "team-a/train-1",
	})
	if err != nil {
		a.t.Fatal(err)
	}
	a.clock.Advance(time.Minute)
	return ids
}

// sizes returns the desired size of a group and the number of its instances.
func (a account) sizes(p *Provider, group string) (desired, instances int) {
	a.t.Helper()
	g := observeOne(a.t, p, configOf(group))
	if g.Err != nil {
		a.t.Fatal(g.Err)
	}
	return g.Desired, len(g.Instances)
}

func fakeGroup(name string) fakeaws.GroupConfig {
	return fakeaws.GroupConfig{Name: name, InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 8,
		ProtectNewInstances: true}
}

// deny removes the permission for an EC2 action.
func (a account) deny(action string) {
	a.t.Helper()
	fault := fakeaws.Fault{Kind: fakeaws.Refuse, Service: "ec2", Operation: action, Code: "UnauthorizedOperation"}
	if _, err := a.admin.Inject(a.t.Context(), fault); err != nil {
		a.t.Fatal(err)
	}
}

func TestLaunchInOneOfSeveralZones(t *testing.T) {
	g := fakeGroup("g")
	g.MoreZones, g.SuspendedProcesses = []string{"us-east-1b"}, []string{"AZRebalance"}
	p := newAccount(t, g).provider()
	r := cloud.LaunchRequest{Group: configOf("g"), Count: 1, Token: "a"}
	if _, err := p.Launch(t.Context(), r); !errors.Is(err, cloud.ErrRejected) {
		t.Errorf("without a zone: %v", err)
	}
	r.Zone = "us-east-1b"
	if _, err := p.Launch(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	if got := observeOne(t, p, r.Group); got.Zone != "" || len(got.Zones) != 2 || got.Instances[0].Zone != r.Zone {
		t.Errorf("got %+v", got)
	}
	for zone, want := range map[string]error{"us-east-1b": nil, "us-east-1c": cloud.ErrRejected} {
		r.Group.Zone = zone
		if got := observeOne(t, p, r.Group); !errors.Is(got.Err, want) || got.Zones != nil {
			t.Errorf("confined to %s: %+v", zone, got)
		}
	}
}

// After eight hours, the same token would launch again.
func TestLaunchWithExpiredToken(t *testing.T) {
	a := newAccount(t, fakeGroup("g"))
	p, created := a.provider(), a.clock.Now()
	first := a.mustLaunch(p, "g", 1, "a")
	a.clock.Advance(8 * time.Hour)
	again, err := p.Launch(t.Context(), cloud.LaunchRequest{Group: configOf("g"), Count: 1, Token: "a",
		CapacityRequest: "team-a/train-1", Created: created})
	if blind := a.mustLaunch(p, "g", 1, "a"); err != nil || !slices.Equal(first, again) || slices.Equal(first, blind) {
		t.Errorf("launched %v, then %v (%v), and without the age of the request %v", first, again, err, blind)
	}
}

// The launches of one request in two zones use the same tag. A launch that is repeated much later must find only the
// instances in its own zone.
func TestRepeatLaunchesInTwoZones(t *testing.T) {
	g := fakeGroup("g")
	g.MoreZones, g.SuspendedProcesses = []string{"us-east-1b"}, []string{"AZRebalance"}
	a := newAccount(t, g)
	p, created := a.provider(), a.clock.Now()
	launch := func(zone string) []string {
		ids, err := p.Launch(t.Context(), cloud.LaunchRequest{Group: configOf("g"), Count: 1, Zone: zone, Token: zone,
			CapacityRequest: "team-a/train-1", Created: created})
		if err != nil {
			t.Fatal(err)
		}
		return ids
	}
	first := launch("us-east-1a")
	a.clock.Advance(8 * time.Hour)
	if second := launch("us-east-1b"); len(second) != 1 || slices.Equal(first, second) {
		t.Errorf("launched %v in the first zone, and %v in the second", first, second)
	}
	if again := launch("us-east-1a"); !slices.Equal(first, again) {
		t.Errorf("launched %v, then %v", first, again)
	}
}

func TestLifecycleHooks(t *testing.T) {
	g := fakeGroup("g")
	g.LifecycleHooks = fakeaws.For(5 * time.Minute)
	a := newAccount(t, g)
	p := a.provider()
	ids := a.mustLaunch(p, "g", 2, "a")
	if got := observeOne(t, p, configOf("g")); got.Instances[0].InService {
		t.Errorf("in service before the end of the hook: %+v", got)
	}
	a.clock.Advance(5 * time.Minute)
	for range 2 {
		if err := p.Terminate(t.Context(), configOf("g"), ids[:1]); err != nil {
			t.Fatal(err)
		}
		a.clock.Advance(time.Minute)
	}
	got := observeOne(t, p, configOf("g"))
	if got.Desired != 1 || !got.Instances[0].Terminating || !got.Instances[1].InService {
		t.Errorf("got %+v", got)
	}
}

func TestWarmPoolIsRefused(t *testing.T) {
	g := fakeGroup("g")
	g.WarmPool = true
	got := observeOne(t, newAccount(t, g).provider(), configOf("g"))
	if !strings.Contains(fmt.Sprint(got.Err), "delete-warm-pool") {
		t.Errorf("got %v", got.Err)
	}
}

// notices returns the kinds of the messages in the queue, which must not be empty.
func (a account) notices() (kinds []string) {
	a.t.Helper()
	err := a.providerAs("manager").ReceiveInterruptions(a.t.Context(), func(
		_ context.Context, i cloud.Interruption,
	) error {
		kinds = append(kinds, i.Kind)
		return nil
	})
	if err != nil {
		a.t.Fatal(err)
	}
	return kinds
}

// Both kinds of rebalancing launch instances that no gang needs, so capmgr refuses or reports them.
func TestRebalancing(t *testing.T) {
	zones, capacity := fakeGroup("zones"), fakeGroup("capacity")
	zones.MoreZones, capacity.CapacityType, capacity.CapacityRebalance = []string{"us-east-1b"}, fakeaws.Spot, true
	a := newAccount(t, zones, capacity)
	p := a.provider()
	_, err := p.Launch(t.Context(), cloud.LaunchRequest{
		Group: configOf("zones"), Count: 2, Zone: zones.Zone, Token: "a",
	})
	err = errors.Join(err, a.admin.RecommendRebalance(t.Context(), a.mustLaunch(p, "capacity", 1, "b")[0]))
	if err != nil {
		t.Fatal(err)
	}
	if instances, err := a.admin.Instances(t.Context()); len(instances) != 5 {
		t.Errorf("got %d instances (%v), want 3 and one more in each group", len(instances), err)
	}
	if got := a.notices(); !slices.Equal(got, []string{cloud.RebalanceRecommendation}) {
		t.Errorf("got notices %q", got)
	}
	got, err := p.Inspect(t.Context(), []cloud.GroupConfig{configOf("zones"), configOf("capacity")})
	if err != nil || !strings.Contains(fmt.Sprint(got[0].Err), "AZRebalance") || !got[1].RebalancesCapacity {
		t.Errorf("got %+v, %v", got, err)
	}
}

// The shipped IAM policies must allow every step in the life of an instance. Wherever they deny a launch, they must
// also deny its dry run.
func TestShippedRole(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*fakeaws.GroupConfig)
		denied bool
	}{
		"self-managed":      {func(*fakeaws.GroupConfig) {}, false},
		"managed":           {func(g *fakeaws.GroupConfig) { g.EKSNodegroup = "g" }, false},
		"spot":              {func(g *fakeaws.GroupConfig) { g.CapacityType = fakeaws.Spot }, false},
		"reservation":       {func(g *fakeaws.GroupConfig) { g.Reservation = "cr-member" }, false},
		"resource group":    {func(g *fakeaws.GroupConfig) { g.ResourceGroup = resourceGroup }, false},
		"untagged template": {func(g *fakeaws.GroupConfig) { g.UntaggedTemplate = true }, true},
		"other cluster":     {func(g *fakeaws.GroupConfig) { g.Tags["capmgr.io/cluster"] = "other" }, true},
		"other type":        {func(g *fakeaws.GroupConfig) { g.InstanceType = "p5.48xlarge" }, true},
	} {
		t.Run(name, func(t *testing.T) {
			g := fakeGroup("g")
			g.Tags = map[string]string{"capmgr.io/managed": "true", "capmgr.io/cluster": "ray"}
			tc.change(&g)
			p := newAccountWith(t, groupedReservations, g).providerAs("manager")
			p.opts.OnTagFailure = func(_ string, _ []string, err error) { t.Error(err) }
			p.opts.OnPriceFailure = func(err error) { t.Error(err) }
			got, err := p.Inspect(t.Context(), []cloud.GroupConfig{configOf("g")})
			if err != nil || errors.Join(got[0].Err, got[0].ReservationsError) != nil {
				t.Fatalf("got %+v, %v", got, err)
			}
			ids, err := p.Launch(t.Context(),
				cloud.LaunchRequest{Group: configOf("g"), Count: 1, Token: "a", CapacityRequest: "ml/train"})
			if (err != nil) != tc.denied || errors.Is(got[0].LaunchError, ErrDenied) != tc.denied {
				t.Errorf("launch: %v; dry run: %v", err, got[0].LaunchError)
			}
			if err := p.Terminate(t.Context(), configOf("g"), ids); err != nil {
				t.Error(err)
			}
		})
	}
}
