package deploy_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/test/fakes/fakeaws/iam"
)

const testCluster = "ray-prod"

// placeholders has the values that role.sh and the Terraform module insert.
var placeholders = strings.NewReplacer("REGION", "us-east-1", "ACCOUNT_ID", "111122223333", "CLUSTER_NAME", testCluster,
	"NODE_ROLE_NAME", "ray-node")

// permissions returns the role of capmgr.
func permissions(t *testing.T) iam.Role {
	t.Helper()
	role, err := iam.ShippedRole("us-east-1", testCluster)
	if err != nil {
		t.Fatal(err)
	}
	return role
}

var (
	ourTags = map[string]string{tags.Managed: "true", tags.Cluster: testCluster}
	// eksTags are the tags that EKS sets on the launch templates of managed node groups, and on the resources that
	// those templates create.
	eksTags = map[string]string{"eks:cluster-name": testCluster, "eks:nodegroup-name": "g5"}
)

// deniedActions returns the actions and resource types that capmgr's role may not use.
func deniedActions(t *testing.T, l iam.Resources, actions ...string) (denied []string) {
	t.Helper()
	requests, err := l.Requests(actions...)
	if err != nil || len(requests) == 0 {
		t.Fatalf("%d requests: %v", len(requests), err)
	}
	for _, r := range permissions(t).Denied(requests...) {
		denied = append(denied, r.Action+" "+r.Kind)
	}
	return denied
}

// TestRoleLaunches checks that capmgr can launch instances in every kind of node group that EKS has.
func TestRoleLaunches(t *testing.T) {
	own, managed := iam.NewLaunch(ourTags, ourTags, ourTags), iam.NewLaunch(ourTags, eksTags, eksTags)
	shared := own.With("capacity-reservation")
	shared.Shared = []string{"capacity-reservation", "subnet"}
	for name, l := range map[string]iam.Resources{
		"reservation and subnet of another account": shared,
		"Terraform module and eksctl":               own,
		"self-managed, no tag specifications":       iam.NewLaunch(ourTags, ourTags, nil),
		"managed node group":                        managed,
		"managed node group with own launch template": iam.NewLaunch(ourTags,
			eksTags, map[string]string{"eks:cluster-name": testCluster, "team": "a"}),
		"capacity reservation":                        own.With("capacity-reservation"),
		"group of capacity reservations":              managed.With("group"),
		"placement group":                             own.With("placement-group"),
		"key pair":                                    managed.With("key-pair"),
		"additional volume from a snapshot of Amazon": own.With("snapshot"),
		"managed node group, key pair and reservation": managed.With("key-pair",
			"capacity-reservation", "placement-group"),
	} {
		if denied := deniedActions(t, l, iam.LaunchActions...); len(denied) > 0 {
			t.Errorf("%s: the role may not %s", name, strings.Join(denied, ", "))
		}
	}
}

// TestRoleIsRestricted checks what an attacker with capmgr's role could not do.
func TestRoleIsRestricted(t *testing.T) {
	other := map[string]string{tags.Managed: "true", tags.Cluster: "other"}
	for name, c := range map[string]struct {
		change func(*iam.Resources)
		want   string
	}{
		"group of another cluster": {func(l *iam.Resources) {
			l.Existing["autoScalingGroup"] = other
		}, "autoscaling:LaunchInstances autoScalingGroup"},
		"template of another cluster": {func(l *iam.Resources) {
			l.Existing["launch-template"] = other
		}, "ec2:CreateFleet launch-template"},
		"other instance type": {func(l *iam.Resources) {
			l.InstanceType = "p5.48xlarge"
		}, "ec2:RunInstances instance"},
		"instance without tags": {func(l *iam.Resources) {
			l.Requested["instance"] = nil
		}, "ec2:RunInstances instance"},
		"image of another account": {func(l *iam.Resources) { l.Owner = "444455556666" }, "ec2:RunInstances image"},
		"other role":               {func(l *iam.Resources) { l.NodeRole = "admin" }, "iam:PassRole role"},
	} {
		l := iam.NewLaunch(ourTags, ourTags, ourTags)
		c.change(&l)
		if denied := deniedActions(t, l, iam.LaunchActions...); !slices.Contains(denied, c.want) {
			t.Errorf("%s: denied are %q, want %s among them", name, denied, c.want)
		}
	}
}

// TestRoleChangesOnlyItsOwn checks the permissions for existing groups and instances.
func TestRoleChangesOnlyItsOwn(t *testing.T) {
	for _, c := range []struct{ action, kind string }{
		{"autoscaling:TerminateInstanceInAutoScalingGroup", "autoScalingGroup"},
		{"autoscaling:SetDesiredCapacity", "autoScalingGroup"},
		{"ec2:CreateTags", "instance"},
	} {
		for cluster, want := range map[string]bool{testCluster: true, "other": false} {
			l := iam.Resources{Region: "us-east-1",
				Existing: map[string]map[string]string{c.kind: {tags.Managed: "true", tags.Cluster: cluster}},
				Requested: map[string]map[string]string{c.kind: {
					tags.Managed: "true", tags.Cluster: testCluster, tags.CapacityRequest: "ml/train"}}}
			if got := len(deniedActions(t, l, c.action)) == 0; got != want {
				t.Errorf("%s for a resource of cluster %s: allowed %v, want %v", c.action, cluster, got, want)
			}
		}
	}
}

// The AWS reference omits this resource, but EC2 checks it if a launch template tags Spot requests.
func TestRoleRequestsSpotInstances(t *testing.T) {
	r := iam.Request{
		Action: "ec2:RunInstances", ARN: "arn:aws:ec2:us-east-1:" + iam.Account + ":spot-instances-request/*",
	}
	if denied := permissions(t).Denied(r); len(denied) > 0 {
		t.Errorf("denied: %v", denied)
	}
}

// TestPolicySize checks that the inline policies of the role stay within the IAM limit of 10,240 characters, not
// counting white space.
func TestPolicySize(t *testing.T) {
	size := 0
	for _, policy := range []string{"read", "scale", "launch", "interruption"} {
		data, err := os.ReadFile("eks/iam/" + policy + "-policy.json")
		if err != nil {
			t.Fatal(err)
		}
		size += len(strings.Join(strings.Fields(placeholders.Replace(string(data))), ""))
	}
	if size > 9000 {
		t.Errorf("the policies have %d characters, which leaves little room for long names", size)
	}
}
