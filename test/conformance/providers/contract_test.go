package providers

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/state"
)

// The cloud of a backend has the node groups g5 and g6, with the size xlarge of these families, in both zones.
const zoneA, zoneB = "us-east-1a", "us-east-1b"

// backend is the cloud behind a provider.
type backend interface {
	// newProvider returns a provider that knows nothing of earlier calls, like the provider of a restarted manager.
	newProvider() cloud.Provider
	// group returns the configuration of a node group. For any name other than g5 and g6, it refers to something that
	// does not exist in the cloud.
	group(name string) cloud.GroupConfig
	// refuse makes launches of g5 in zoneA fail after the given number of further instances. The reason is
	// cloud.ErrInsufficientCapacity or cloud.ErrQuota.
	refuse(reason error, after int)
	// loseAnswers makes the next launch calls return an error although they take effect.
	loseAnswers()
	// pass lets time pass.
	pass(time.Duration)
	// launched returns how many instances the cloud has ever launched.
	launched() int
}

func TestContract(t *testing.T) {
	for provider, withBackend := range map[string]func(*testing.T, func(*testing.T, backend)){"aws": withAWS, "karpenter": withKarpenter} {
		for name, test := range cases {
			t.Run(provider+"/"+name, func(t *testing.T) {
				withBackend(t, func(t *testing.T, b backend) { test(contract{t, b}) })
			})
		}
	}
}

var cases = map[string]func(c contract){
	"an empty group describes its nodes": func(c contract) {
		g := c.observe("g5")
		if g.Name != "g5" || g.InstanceType != "g5.xlarge" || g.CapacityType != "on-demand" || g.PricePerHour <= 0 ||
			!slices.Equal(g.Zones, []string{zoneA, zoneB}) || g.Zone != "" || g.Desired != 0 || len(g.Instances) != 0 {
			c.Errorf("the group is %+v", g)
		}
		if n := g.Template; n.GPUs != 1 || n.GPUModel != "A10G" || n.MilliCPU != 3920 || n.Pods == 0 ||
			n.Labels["node.kubernetes.io/instance-type"] != "g5.xlarge" || n.Resources["ephemeral-storage"] == "" {
			c.Errorf("its nodes are %+v", n)
		}
	},
	"a missing group fails alone": func(c contract) {
		groups, err := c.newProvider().Observe(c.Context(), []cloud.GroupConfig{c.group("missing"), c.group("g5")})
		if err != nil || groups[0].Err == nil || groups[1].Err != nil {
			c.Errorf("got %+v, %v", groups, err)
		}
		if ids, err := c.launch("missing", zoneA, 1, "a"); len(ids) > 0 || !errors.Is(err, cloud.ErrRejected) {
			c.Errorf("launched %v, %v", ids, err)
		}
	},
	"launched instances are listed with their zone and request": func(c contract) {
		c.expect("g5", c.mustLaunch("g5", zoneB, 4, "a"))
		c.expect("g6", nil)
		for _, i := range c.observe("g5").Instances {
			if i.Zone != zoneB || i.CapacityRequest != "ml/a" || i.Launched.IsZero() || !i.InService || state.InstanceID(i.ProviderID) != i.ID {
				c.Errorf("instance %+v", i)
			}
		}
	},
	"a repeated token launches nothing": func(c contract) {
		first := c.mustLaunch("g5", zoneA, 3, "a")
		c.pass(10 * time.Minute)
		if again := c.mustLaunch("g5", zoneA, 3, "a"); !slices.Equal(first, again) || c.launched() != 3 {
			c.Errorf("launched %v, then %v, and %d in all", first, again, c.launched())
		}
		c.expect("g5", append(first, c.mustLaunch("g5", zoneA, 1, "b")...))
	},
	"a lost answer launches nothing twice": func(c contract) {
		c.loseAnswers()
		ids, err := c.launch("g5", zoneA, 3, "a")
		for errors.Is(err, cloud.ErrUnknownOutcome) {
			ids, err = c.launch("g5", zoneA, 3, "a")
		}
		if c.expect("g5", ids); err != nil || c.launched() != 3 {
			c.Errorf("launched %d: %v", c.launched(), err)
		}
	},
	"a partial launch names its instances, so that they can be returned": func(c contract) {
		c.refuse(cloud.ErrInsufficientCapacity, 3)
		ids, err := c.launch("g5", zoneA, 4, "a")
		var partial *cloud.PartialLaunchError
		if !errors.Is(err, cloud.ErrInsufficientCapacity) || !errors.As(err, &partial) || partial.Got != 3 || len(ids) != 3 {
			c.Fatalf("launched %v, %v", ids, err)
		}
		c.expect("g5", ids)
		if again, err := c.launch("g5", zoneA, 4, "a"); !slices.Equal(ids, again) || !errors.Is(err, cloud.ErrInsufficientCapacity) {
			c.Errorf("the repeated launch returned %v, %v", again, err)
		}
		c.terminate("g5", ids...)
		c.expect("g5", nil)
	},
	"a refusal leaves other zones and instance types": func(c contract) {
		c.refuse(cloud.ErrInsufficientCapacity, 0)
		if ids, err := c.launch("g5", zoneA, 2, "a"); len(ids) > 0 || !errors.Is(err, cloud.ErrInsufficientCapacity) {
			c.Errorf("launched %v, %v", ids, err)
		}
		c.expect("g5", c.mustLaunch("g5", zoneB, 2, "b"))
		c.expect("g6", c.mustLaunch("g6", zoneA, 2, "c"))
	},
	"a quota is not mistaken for a lack of capacity": func(c contract) {
		c.refuse(cloud.ErrQuota, 0)
		if ids, err := c.launch("g5", zoneA, 2, "a"); len(ids) > 0 || !errors.Is(err, cloud.ErrQuota) {
			c.Errorf("launched %v, %v", ids, err)
		}
	},
	"instance types name the quota that they share": func(c contract) {
		if g5, g6 := c.observe("g5").Quota, c.observe("g6").Quota; g5 == "" || g5 != g6 {
			c.Errorf("the quotas are %q and %q", g5, g6)
		}
	},
	"only the named instances are terminated, and nothing replaces them": func(c contract) {
		ids := c.mustLaunch("g5", zoneA, 3, "a")
		c.pass(2 * time.Minute)
		c.terminate("g5", ids[1])
		if g := c.observe("g5"); g.Desired != 2 {
			c.Errorf("%d instances are desired right after the termination", g.Desired)
		}
		c.terminate("g5", ids[1], "i-0123456789abcdef0")
		if c.expect("g5", []string{ids[0], ids[2]}); c.launched() != 3 {
			c.Errorf("%d instances were launched", c.launched())
		}
		c.terminate("g5", ids[1])
	},
}

// contract makes each call with a new provider, because a manager may restart between any two.
type contract struct {
	*testing.T
	backend
}

func (c contract) observe(group string) cloud.NodeGroup {
	c.Helper()
	groups, err := c.newProvider().Observe(c.Context(), []cloud.GroupConfig{c.group(group)})
	if err != nil || groups[0].Err != nil {
		c.Fatalf("observe %s: %+v, %v", group, groups, err)
	}
	return groups[0]
}

func (c contract) launch(group, zone string, count int, token string) ([]string, error) {
	ids, err := c.newProvider().Launch(c.Context(), cloud.LaunchRequest{
		Group: c.group(group), Zone: zone, Count: count, Token: token, CapacityRequest: "ml/" + token,
	})
	return slices.Sorted(slices.Values(ids)), err
}

func (c contract) mustLaunch(group, zone string, count int, token string) []string {
	c.Helper()
	ids, err := c.launch(group, zone, count, token)
	if err != nil || len(ids) != count {
		c.Fatalf("launch %d of %s: %v, %v", count, group, ids, err)
	}
	return ids
}

func (c contract) terminate(group string, ids ...string) {
	c.Helper()
	if err := c.newProvider().Terminate(c.Context(), c.group(group), ids); err != nil {
		c.Fatalf("terminate %v: %v", ids, err)
	}
}

// expect checks the instances of a group after all launches and terminations have ended.
func (c contract) expect(group string, want []string) {
	c.Helper()
	c.pass(5 * time.Minute)
	g := c.observe(group)
	var got []string
	for _, i := range g.Instances {
		got = append(got, i.ID)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) || g.Desired != len(want) {
		c.Errorf("%s has %v and desires %d, want %v", group, got, g.Desired, want)
	}
}
