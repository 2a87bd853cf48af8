package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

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
