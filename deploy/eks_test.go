package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/test/fakes/fakeaws/iam"
)

// The second file for eksctl differs from the first only in how GPU nodes pull images.
func TestFastImagePull(t *testing.T) {
	fast := *decodeLoosely[map[string]any](t, "eks/eksctl-fast-image-pull.yaml")
	want := map[string]any{"apiVersion": "node.eks.aws/v1alpha1", "kind": "NodeConfig",
		"spec": map[string]any{"featureGates": map[string]any{"FastImagePull": true}}}
	for _, item := range fast["nodeGroups"].([]any) {
		g := item.(map[string]any)
		var got map[string]any
		err := yaml.Unmarshal([]byte(g["overrideBootstrapCommand"].(string)), &got)
		if err != nil || !cmp.Equal(want, got) || g["amiFamily"] != "AmazonLinux2023" {
			t.Errorf("%s: got %v (%v) for %s", g["name"], got, err, g["amiFamily"])
		}
		delete(g, "overrideBootstrapCommand")
		delete(g, "volumeThroughput")
	}
	if diff := cmp.Diff(*decodeLoosely[map[string]any](t, "eks/eksctl.yaml"), fast); diff != "" {
		t.Errorf("other differences (-plain +fast):\n%s", diff)
	}
}

// role.sh creates the role that the other tests evaluate, also outside the standard partition.
func TestRoleScript(t *testing.T) {
	tools, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	script := exec.CommandContext(t.Context(), "eks/role.sh", testCluster, iam.NodeRole)
	script.Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH"), "POLICIES=" + dir}
	out, err := script.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--role-arn arn:aws-cn:iam::000000000000:role/ray-prod-capmgr ") {
		t.Fatalf("%v: %s", err, out)
	}
	var got iam.Role
	for _, name := range []string{"read", "scale", "launch", "interruption"} {
		for _, s := range statements(t, filepath.Join(dir, name)) {
			got = append(got, iam.Statement(s))
		}
	}
	want, err := iam.ShippedRole("cn-north-1", testCluster)
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("%v, role (-want +got):\n%s", err, diff)
	}
	fleet := iam.Request{Action: "ec2:CreateFleet", ARN: "arn:aws-cn:ec2:cn-north-1:000000000000:fleet/x"}
	if denied := got.Denied(fleet); len(denied) > 0 {
		t.Errorf("denied: %v", denied)
	}
}

func TestRoleScriptWithInstanceTypes(t *testing.T) {
	tools, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	script := exec.CommandContext(t.Context(), "eks/role.sh", testCluster, iam.NodeRole, "g4dn.*", "p5.48xlarge")
	script.Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH"), "POLICIES=" + dir}
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var role iam.Role
	for _, s := range statements(t, filepath.Join(dir, "launch")) {
		role = append(role, iam.Statement(s))
	}
	for instanceType, want := range map[string]bool{"g4dn.xlarge": true, "p5.48xlarge": true, "p5.4xlarge": false, "g5.xlarge": false} {
		launch := iam.NewLaunch(ourTags, ourTags, ourTags)
		launch.Region, launch.InstanceType = "cn-north-1", instanceType
		requests, err := launch.Requests("ec2:RunInstances")
		if denied := role.Denied(requests...); err != nil || (len(denied) == 0) != want {
			t.Errorf("%s: got the error %v and the denials %v", instanceType, err, denied)
		}
	}
}

func TestRoleAllowsCurrentGInstances(t *testing.T) {
	for _, instanceType := range []string{"g5.xlarge", "g6.xlarge", "g6e.12xlarge"} {
		launch := iam.NewLaunch(ourTags, ourTags, ourTags)
		launch.InstanceType = instanceType
		if denied := deniedActions(t, launch, iam.LaunchActions...); len(denied) > 0 {
			t.Errorf("%s: denied are %v", instanceType, denied)
		}
	}
}

// eksctl sends the tags of the cluster twice with the stack of an unmanaged node group, and CloudFormation has refused that.
func TestEksctlSendsNoTagTwice(t *testing.T) {
	config := decodeLoosely[struct {
		Metadata   struct{ Tags map[string]string }
		NodeGroups []struct{ Tags map[string]string }
	}](t, "eks/eksctl.yaml")
	if len(config.Metadata.Tags) > 0 {
		t.Errorf("the cluster has the tags %v", config.Metadata.Tags)
	}
	for _, g := range config.NodeGroups {
		if g.Tags[tags.Managed] != "true" || g.Tags[tags.Cluster] == "" {
			t.Errorf("a node group has the tags %v, which are not enough for the IAM policies", g.Tags)
		}
	}
}
