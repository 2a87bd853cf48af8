package aws

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/smithy-go"
	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// fleets answers CreateFleet with an error code.
type fleets struct {
	code string
	in   *ec2.CreateFleetInput
}

func (f *fleets) CreateFleet(
	_ context.Context, in *ec2.CreateFleetInput, _ ...func(*ec2.Options),
) (*ec2.CreateFleetOutput, error) {
	f.in = in
	return nil, &smithy.GenericAPIError{Code: f.code}
}

func (f *fleets) RunInstances(context.Context, *ec2.RunInstancesInput, ...func(*ec2.Options)) (
	*ec2.RunInstancesOutput, error,
) {
	return nil, &smithy.GenericAPIError{Code: f.code}
}

// Auto Scaling calls CreateFleet and RunInstances, and tags nothing but the instance.
func TestDryRunsAreThoseOfALaunch(t *testing.T) {
	g := fakeGroup("g")
	g.Tags, g.CapacityType, g.CapacityRebalance = map[string]string{"team": "a"}, fakeaws.Spot, true
	a := newAccount(t, g)
	a.deny("RunInstances")
	got, err := a.provider().Inspect(t.Context(), []cloud.GroupConfig{configOf("g")})
	if err != nil || !errors.Is(got[0].LaunchError, ErrDenied) || !got[0].RebalancesCapacity {
		t.Fatalf("got %+v, %v", got, err)
	}
	calls, err := a.admin.Calls(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range calls[len(calls)-2:] {
		text := fmt.Sprint(c.Params)
		if strings.Count(text, "ResourceType") != 1 || !strings.Contains(text, "team") || c.Params["DryRun"] == nil {
			t.Errorf("%s with %s", c.Operation, text)
		}
	}
}

func TestInspect(t *testing.T) {
	careful := group("careful", astypes.LifecycleStateInService)
	careless := group("careless", astypes.LifecycleStateInService, astypes.LifecycleStateTerminating)
	careful.NewInstancesProtectedFromScaleIn, careful.Instances[0].ProtectedFromScaleIn = ptr(true), ptr(true)
	careful.SuspendedProcesses = []astypes.SuspendedProcess{{ProcessName: ptr("AZRebalance")}}
	careful.VPCZoneIdentifier = ptr("subnet-1,subnet-2")
	careful.Tags = []astypes.TagDescription{
		{Key: ptr("a"), Value: ptr("1"), PropagateAtLaunch: ptr(true)},
		{Key: ptr("b"), Value: ptr("2")},
	}

	p, f := (&fakeAPI{}).withGroups(careful, careless).provider(t, newClock()), &fleets{code: "DryRunOperation"}
	p.api.dryRuns = f
	got, err := p.Inspect(t.Context(), []cloud.GroupConfig{
		configOf("careful"), configOf("careless"), configOf("missing"),
	})
	if err != nil || len(got) != 3 {
		t.Fatalf("%d groups: %v", len(got), err)
	}
	g := got[0]
	if !g.ProtectsNewInstances || len(g.Unprotected) > 0 ||
		g.LaunchError != nil || !cmp.Equal(g.Tags, map[string]string{"a": "1"}) {
		t.Errorf("careful: %+v", g)
	}
	if g := got[1]; g.ProtectsNewInstances || !cmp.Equal(g.Unprotected, []string{"i-a"}) {
		t.Errorf("careless: %+v", g)
	}
	if !errors.Is(got[2].Err, cloud.ErrRejected) {
		t.Errorf("missing: %+v", got[2])
	}
}

// TestInspectDryRun checks that Inspect launches nothing, and distinguishes missing permissions from other errors.
func TestInspectDryRun(t *testing.T) {
	g := group("g")
	g.VPCZoneIdentifier = ptr("subnet-1,subnet-2")
	for code, denied := range map[string]bool{"UnauthorizedOperation": true, "InvalidSubnetID.NotFound": false} {
		p, f := (&fakeAPI{}).withGroups(g).provider(t, newClock()), &fleets{code: code}
		p.api.dryRuns = f
		got, err := p.Inspect(t.Context(), []cloud.GroupConfig{configOf("g")})
		if err != nil || got[0].LaunchError == nil || errors.Is(got[0].LaunchError, ErrDenied) != denied {
			t.Errorf("%s: %+v, %v", code, got, err)
		}
		template := f.in.LaunchTemplateConfigs[0]
		if !value(f.in.DryRun) || value(template.LaunchTemplateSpecification.LaunchTemplateId) != "lt-1" ||
			value(template.LaunchTemplateSpecification.Version) != "7" ||
			value(template.Overrides[0].SubnetId) != "subnet-1" || template.Overrides[0].InstanceType != "g5.xlarge" {
			t.Errorf("unexpected call: %+v", f.in)
		}
	}
}
