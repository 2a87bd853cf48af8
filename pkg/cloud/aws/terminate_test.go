package aws

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/smithy-go"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cloud"
)

type terminateInput = autoscaling.TerminateInstanceInAutoScalingGroupInput
type terminateOutput = autoscaling.TerminateInstanceInAutoScalingGroupOutput

func TestTerminateSkipsTerminating(t *testing.T) {
	f := (&fakeAPI{}).withGroups(group("g5-a", astypes.LifecycleStateInService,
		astypes.LifecycleStateTerminatingWait, astypes.LifecycleStatePending,
		astypes.LifecycleStateTerminated, astypes.LifecycleStateWarmedStopped, astypes.LifecycleStateInService))
	var terminated []string
	f.terminate = func(in *terminateInput) (*terminateOutput, error) {
		if !*in.ShouldDecrementDesiredCapacity || *in.AutoScalingGroupName != "g5-a" || in.InstanceId != nil {
			t.Errorf("sent %+v", in)
		}
		terminated = append(terminated, in.InstanceIds...)
		return &terminateOutput{}, nil
	}
	p := f.provider(t, newClock())
	err := p.Terminate(context.Background(), configOf("g5-a"), []string{
		"i-e", "i-d", "i-c", "i-b", "i-a", "i-a", "i-gone",
	})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"i-a", "i-c"}, terminated); diff != "" {
		t.Errorf("terminated (-want +got):\n%s", diff)
	}
	terminated = nil
	for _, none := range [][]string{nil, {"i-gone"}, {"i-b", "i-d"}} {
		if err := p.Terminate(context.Background(), configOf("g5-a"), none); err != nil || terminated != nil {
			t.Errorf("%v: got error %v, terminated %v, want none", none, err, terminated)
		}
	}
}

func TestTerminateInvalidGroup(t *testing.T) {
	p := (&fakeAPI{}).withGroups(tagged(group("g5-a", astypes.LifecycleStateInService), tags.ClusterAutoscaler, "")).
		provider(t, newClock())
	for _, name := range []string{"g5-a", "absent"} {
		err := p.Terminate(context.Background(), configOf(name), []string{"i-a"})
		if !errors.Is(err, cloud.ErrRejected) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// largeGroup returns a group with n instances, minus the instances in gone.
func largeGroup(n int, gone map[string]bool) astypes.AutoScalingGroup {
	g := group("g5-a")
	for i := range n {
		if id := fmt.Sprintf("i-%03d", i); !gone[id] {
			g.Instances = append(g.Instances, astypes.Instance{
				InstanceId: &id, LifecycleState: astypes.LifecycleStateInService,
			})
		}
	}
	return g
}

// An instance that was terminated after the group was read fails its batch. The group may still list the instances of
// accepted batches, which must not be sent again.
func TestTerminateRetries(t *testing.T) {
	gone := map[string]bool{}
	f := (&fakeAPI{}).withGroups()
	f.describeGroups = func(
		*autoscaling.DescribeAutoScalingGroupsInput,
	) (*autoscaling.DescribeAutoScalingGroupsOutput, error) {
		return &autoscaling.DescribeAutoScalingGroupsOutput{
			AutoScalingGroups: []astypes.AutoScalingGroup{largeGroup(150, gone)},
		}, nil
	}
	var batches []int
	f.terminate = func(in *terminateInput) (*terminateOutput, error) {
		batches = append(batches, len(in.InstanceIds))
		if len(batches) == 2 {
			gone["i-149"] = true
			return nil, &smithy.GenericAPIError{
				Code:    "ValidationError",
				Message: "Instance Id not found - No managed instance found for instance ID: i-149",
			}
		}
		return &terminateOutput{}, nil
	}
	p := f.provider(t, newClock())
	var ids []string
	for _, i := range largeGroup(150, nil).Instances {
		ids = append(ids, *i.InstanceId)
	}
	if err := p.Terminate(context.Background(), configOf("g5-a"), ids); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]int{100, 50, 49}, batches); diff != "" {
		t.Errorf("batches (-want +got):\n%s", diff)
	}
}

// The desired size falls as far as the minimum allows, so that Auto Scaling replaces no more instances than it must.
func TestTerminateBelowMinimum(t *testing.T) {
	const size = 7
	for minimum := range size + 1 {
		g := largeGroup(size, nil)
		f := (&fakeAPI{}).withGroups(g)
		var ids, terminated []string
		for _, i := range g.Instances {
			ids = append(ids, *i.InstanceId)
		}
		desired := size
		f.terminate = func(in *terminateInput) (*terminateOutput, error) {
			if *in.ShouldDecrementDesiredCapacity {
				if desired-len(in.InstanceIds) < minimum {
					return nil, &smithy.GenericAPIError{
						Code:    "ValidationError",
						Message: "Terminating instance without replacement will violate group's min size constraint.",
					}
				}
				desired -= len(in.InstanceIds)
			}
			terminated = append(terminated, in.InstanceIds...)
			return &terminateOutput{}, nil
		}
		err := f.provider(t, newClock()).Terminate(t.Context(), configOf("g5-a"), ids)
		if err != nil || desired != minimum || !cmp.Equal(ids, terminated) {
			t.Errorf("minimum %d: got the error %v and the desired size %d after terminating %v", minimum, err, desired, terminated)
		}
	}
}

func TestTerminateFailedActivity(t *testing.T) {
	f := (&fakeAPI{}).withGroups(group("g5-a", astypes.LifecycleStateInService))
	f.terminate = func(*terminateInput) (*terminateOutput, error) {
		return &terminateOutput{
			Activities: []astypes.Activity{
				{StatusCode: astypes.ScalingActivityStatusCodeFailed, StatusMessage: ptr("hook")},
			},
		}, nil
	}
	err := f.provider(t, newClock()).Terminate(context.Background(), configOf("g5-a"), []string{"i-a"})
	if !errors.Is(err, cloud.ErrUnknownOutcome) {
		t.Errorf("got %v", err)
	}
}

// Other clients also change the desired capacity, and capmgr would overwrite their changes if it set an absolute
// number. The only exception is MatchDesiredSize, which makes sure that no instance is lost.
func TestDesiredCapacityIsNotSet(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") || name == "desiredsize.go" {
			continue
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, operation := range []string{".SetDesiredCapacity(", "UpdateAutoScalingGroup", "UpdateNodegroupConfig"} {
			if strings.Contains(string(text), operation) {
				t.Errorf("%s uses %s", name, operation)
			}
		}
	}
}
