package aws

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/eks"
	ekstypes "github.com/aws/aws-sdk-go-v2/service/eks/types"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

var protected = fakeaws.GroupConfig{
	Name: "g5-a", InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 100, ProtectNewInstances: true,
}

// TestMatchDesiredSize lets instances die while AWS has no capacity to replace them. When capacity returns, perhaps at
// night, Auto Scaling must not launch nodes that nothing needs.
func TestMatchDesiredSize(t *testing.T) {
	a := newAccount(t, protected)
	p := a.provider()
	ids := a.mustLaunch(p, "g5-a", 3, "first")
	if _, err := a.admin.Inject(t.Context(),
		fakeaws.Fault{Kind: fakeaws.InsufficientCapacity, Group: "g5-a"}); err != nil {
		t.Fatal(err)
	}
	for _, id := range ids[1:] {
		if err := a.admin.Fail(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	a.clock.Advance(time.Hour)
	if desired, instances := a.sizes(p, "g5-a"); desired != 3 || instances != 1 {
		t.Fatalf("desired size %d with %d instances, want 3 with 1: Auto Scaling keeps the size", desired, instances)
	}
	if err := p.MatchDesiredSize(t.Context(), configOf("g5-a")); err != nil {
		t.Fatal(err)
	}
	if err := a.admin.Clear(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	a.clock.Advance(time.Hour)
	if desired, instances := a.sizes(p, "g5-a"); desired != 1 || instances != 1 {
		t.Errorf("desired size %d with %d instances, want 1 with 1", desired, instances)
	}
}

// launchFirst launches instances just before each write of a desired size.
type launchFirst struct {
	sizeSetter
	launch func()
}

func (l launchFirst) SetDesiredCapacity(
	ctx context.Context, in *autoscaling.SetDesiredCapacityInput, o ...func(*autoscaling.Options),
) (*autoscaling.SetDesiredCapacityOutput, error) {
	l.launch()
	return l.sizeSetter.SetDesiredCapacity(ctx, in, o...)
}

// TestMatchDesiredSizeRacesLaunch lets another client launch instances between the read and the write. These instances
// must survive and be included in the desired size.
func TestMatchDesiredSizeRacesLaunch(t *testing.T) {
	a := newAccount(t, protected)
	p, other := a.provider(), a.provider()
	a.loseInstance(p)
	launched := 0
	p.api.sizes = launchFirst{p.api.sizes, func() {
		if launched < 2 {
			launched++
			_, err := other.Launch(t.Context(), cloud.LaunchRequest{
				Group: configOf("g5-a"), Count: 2, Token: fmt.Sprint("other-", launched),
			})
			if err != nil {
				t.Error(err)
			}
		}
	}}
	if err := p.MatchDesiredSize(t.Context(), configOf("g5-a")); err != nil {
		t.Fatal(err)
	}
	a.clock.Advance(time.Hour)
	if desired, instances := a.sizes(p, "g5-a"); desired != 4 || instances != 4 {
		t.Errorf("desired size %d with %d instances, want 4 with 4", desired, instances)
	}
}

// loseInstance lets an instance die that AWS does not replace within a minute.
func (a account) loseInstance(p *Provider) {
	a.t.Helper()
	ids := a.mustLaunch(p, "g5-a", 1, "lost")
	_, err := a.admin.Inject(a.t.Context(), fakeaws.Fault{Kind: fakeaws.InsufficientCapacity, Group: "g5-a", Times: 1})
	if err != nil {
		a.t.Fatal(err)
	}
	if err := a.admin.Fail(a.t.Context(), ids[0]); err != nil {
		a.t.Fatal(err)
	}
	a.clock.Advance(time.Second) // The termination takes one second.
}

// TestMatchDesiredSizeExcludesLaunches repeatedly runs MatchDesiredSize and Launch at the same time.
func TestMatchDesiredSizeExcludesLaunches(t *testing.T) {
	a := newAccount(t, protected)
	p := a.provider()
	p.launches.SetLimit(1000)
	p.terminations.SetLimit(1000)
	p.describes.SetLimit(1000)
	a.loseInstance(p)
	var all sync.WaitGroup
	for k := range 20 {
		all.Go(func() {
			_, err := p.Launch(t.Context(), cloud.LaunchRequest{
				Group: configOf("g5-a"), Count: 1, Token: fmt.Sprint("token-", k),
			})
			if err != nil {
				t.Error(err)
			}
		})
		all.Go(func() {
			if err := p.MatchDesiredSize(t.Context(), configOf("g5-a")); err != nil && !errors.Is(err, errLaunching) {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if err := p.MatchDesiredSize(t.Context(), configOf("g5-a")); err != nil {
		t.Fatal(err)
	}
	if desired, instances := a.sizes(p, "g5-a"); desired != 20 || instances != 20 {
		t.Errorf("desired size %d with %d instances, want 20 with 20", desired, instances)
	}
}

// TestMatchDesiredSizeRefuses checks groups in which a lower size could terminate an instance, and groups that capmgr
// must not change.
func TestMatchDesiredSizeRefuses(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*astypes.AutoScalingGroup)
		shared bool
		fails  bool
	}{
		"unprotected instance": {
			change: func(g *astypes.AutoScalingGroup) { g.Instances[0].ProtectedFromScaleIn = nil }, fails: true,
		},
		"no protection of new ones": {
			change: func(g *astypes.AutoScalingGroup) { g.NewInstancesProtectedFromScaleIn = nil }, fails: true,
		},
		"shared with an autoscaler": {
			change: func(g *astypes.AutoScalingGroup) { *g = tagged(*g, tags.ClusterAutoscaler, "true") },
			shared: true, fails: true,
		},
		"EKS updates the node group": {
			change: func(g *astypes.AutoScalingGroup) {
				*g = tagged(*g, nodegroupNameTag, "g5", nodegroupClusterTag, "ray")
			},
		},
		"minimum size": {change: func(g *astypes.AutoScalingGroup) { g.MinSize = ptr(int32(2)) }},
		"all instances are in service": {
			change: func(g *astypes.AutoScalingGroup) { g.DesiredCapacity = ptr(int32(1)) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := group("g5-a", astypes.LifecycleStateInService)
			g.DesiredCapacity = ptr(int32(2))
			g.NewInstancesProtectedFromScaleIn = ptr(true)
			g.Instances[0].ProtectedFromScaleIn = ptr(true)
			tc.change(&g)
			f := (&fakeAPI{}).withGroups(g)
			f.describeNodegroup = func(*eks.DescribeNodegroupInput) (*eks.DescribeNodegroupOutput, error) {
				return &eks.DescribeNodegroupOutput{
					Nodegroup: &ekstypes.Nodegroup{Status: ekstypes.NodegroupStatusUpdating},
				}, nil
			}
			p := f.provider(t, newClock()) // This provider cannot set a size.
			err := p.MatchDesiredSize(t.Context(), cloud.GroupConfig{
				Name: "g5-a", CloudName: "g5-a", AllowShared: tc.shared,
			})
			if errors.Is(err, cloud.ErrRejected) != tc.fails || (err != nil) != tc.fails {
				t.Errorf("got error %v, want one: %v", err, tc.fails)
			}
		})
	}
}
