package state_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// The resources that an earlier node offered are still expected after a new version of the launch template, unless the
// new version contradicts them.
func TestResourcesAfterNewLaunchVersion(t *testing.T) {
	for name, tc := range map[string]struct {
		instanceType string
		declared     map[string]string
		resource     corev1.ResourceName
		want         string
	}{
		"of the earlier node": {"g5.xlarge", nil, "ephemeral-storage", "80Gi"},
		"of the launch template": {"g5.xlarge", map[string]string{"ephemeral-storage": "177Gi"},
			"ephemeral-storage", "177Gi"},
		"new interfaces": {"g5.xlarge", map[string]string{"vpc.amazonaws.com/efa": "1"},
			"vpc.amazonaws.com/efa", "1"},
		"another instance type": {"g5.2xlarge", nil, "ephemeral-storage", "0"},
	} {
		c, g := newCacheAfterNode(true), group("g5-a", "us-east-1a")
		g.LaunchVersion, g.InstanceType, g.Template.Resources = "lt:2", tc.instanceType, tc.declared
		c.SetGroups([]cloud.NodeGroup{g})
		c.Advance(noon)
		got := c.Snapshot().NodeGroup("g5-a").Template.Object.Status.Allocatable[tc.resource]
		if got.String() != tc.want {
			t.Errorf("%s: got %s of %s, want %s", name, got.String(), tc.resource, tc.want)
		}
	}
}
