package doctor

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
)

// The role of the manager decides whether a launch works. The credentials of the user only stand in for it.
func TestAccessOfManager(t *testing.T) {
	config := &v1alpha1.Config{NodeGroups: []v1alpha1.NodeGroup{
		{Provider: v1alpha1.ProviderAWS, AWS: &v1alpha1.AWSNodeGroup{AutoScalingGroup: "g"}, MaxNodes: new(int32(0))}}}
	doctor := func(launch, read error) *Doctor {
		settings := []aws.GroupSettings{
			{LaunchError: launch, ProtectsNewInstances: true, Tags: map[string]string{"capmgr.io/managed": "true"}}}
		return &Doctor{Config: config,
			InspectGroups: func(context.Context, []cloud.GroupConfig) ([]aws.GroupSettings, error) {
				return settings, read
			}}
	}
	withoutQueue := doctor(nil, nil)
	withoutQueue.FindQueue = func(context.Context) error { return aws.ErrDenied }
	for name, tc := range map[string]struct {
		user, manager *Doctor
		want          []string
	}{
		"user may only read": {doctor(aws.ErrDenied, nil), doctor(nil, nil), nil},
		"role may not launch": {doctor(nil, nil), doctor(aws.ErrDenied, nil),
			[]string{"error capmgr's role may not launch"}},
		"role may not read": {doctor(nil, nil), doctor(nil, aws.ErrDenied),
			[]string{"error capmgr's role cannot read"}},
		"role may not find the queue": {doctor(nil, nil), withoutQueue,
			[]string{"warning capmgr gets no notices of interruptions"}},
		"no manager": {doctor(aws.ErrDenied, nil), nil,
			[]string{"info checked with your AWS credentials", "error your AWS credentials may not launch"}},
	} {
		tc.user.AskManager = func(ctx context.Context) (Access, error) {
			if tc.manager == nil {
				return nil, errors.New("no pod runs")
			}
			return tc.manager.CheckAccess(ctx), nil
		}
		role, roleErr := tc.user.checkManagerAccess(t.Context())
		groups, groupsErr := tc.user.checkAutoScalingGroups(t.Context())
		begins := func(f Finding, want string) bool { return strings.HasPrefix(string(f.Severity)+" "+f.Message, want) }
		got, err := slices.Concat(role, groups), errors.Join(roleErr, groupsErr)
		if err != nil || !slices.EqualFunc(got, tc.want, begins) {
			t.Errorf("%s: got %+v, %v; want %q", name, got, err, tc.want)
		}
	}
}
