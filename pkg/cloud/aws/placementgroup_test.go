package aws

import (
	"testing"

	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
)

func TestPlacementGroup(t *testing.T) {
	type placement = ec2types.LaunchTemplatePlacement
	for name, test := range map[string]struct {
		ofGroup    *string
		ofTemplate *placement
		want       string
	}{
		"none":                       {},
		"of the group":               {ptr("a"), &placement{GroupName: ptr("b")}, "a"},
		"of the template, by name":   {nil, &placement{GroupName: ptr("b")}, "b"},
		"of the template, by its ID": {nil, &placement{GroupId: ptr("pg-1")}, "pg-1"},
	} {
		t.Run(name, func(t *testing.T) {
			asg := group("g5-a")
			asg.PlacementGroup = test.ofGroup
			f := (&fakeAPI{}).withGroups(asg)
			f.withTemplate(ec2types.ResponseLaunchTemplateData{Placement: test.ofTemplate})
			got := observeOne(t, f.provider(t, newClock()), configOf("g5-a"))
			if got.Err != nil || got.PlacementGroup != test.want {
				t.Errorf("got %q, %v; want %q", got.PlacementGroup, got.Err, test.want)
			}
		})
	}
}
