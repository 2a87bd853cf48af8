package moto

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/eks"
	ekstypes "github.com/aws/aws-sdk-go-v2/service/eks/types"

	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/test/docs"
)

// TestGuides runs the AWS CLI commands from the documentation. The CLI checks their parameters, and moto checks the
// policies. The account contains what eksctl and the reader would have created.
func TestGuides(t *testing.T) {
	endpoint := startServer(t)
	a := connect(t, endpoint)
	for _, name := range []string{"capmgr-try", "ray-prod", "ray"} {
		_, err := a.eks.CreateCluster(t.Context(), &eks.CreateClusterInput{Name: &name,
			RoleArn: new("arn:aws:iam::123456789012:role/eks"), ResourcesVpcConfig: &ekstypes.VpcConfigRequest{}})
		if err != nil {
			t.Fatal(err)
		}
	}
	const ofEksctl = "eksctl-capmgr-try-nodegroup-g5-xlarge-"
	for _, name := range []string{ofEksctl + "a-NodeGroup-1", ofEksctl + "b-NodeGroup-2", "AUTO_SCALING_GROUP",
		"ray-g5-xlarge-us-east-1a"} {
		a.createGroup(t, name, 0, nil)
	}
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	pages, err := docs.CommandsAt(root, docs.Moto)
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages: %v", len(pages), err)
	}
	dir := t.TempDir()
	if err := os.Symlink(filepath.Join(root, "deploy"), filepath.Join(dir, "deploy")); err != nil {
		t.Fatal(err)
	}
	env := []string{"HOME=" + dir, "PATH=" + filepath.Join(root, "test/conformance/moto/testdata") + ":" + os.Getenv("PATH"),
		"AWS_CLI=" + filepath.Join(filepath.Dir(os.Getenv("CAPMGR_MOTO")), "aws"), "AWS_ENDPOINT_URL=" + endpoint,
		"AWS_DEFAULT_REGION=us-east-1", "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test",
		"AWS_EC2_METADATA_DISABLED=true"}
	for _, commands := range pages {
		for _, c := range commands {
			c.Text, _, _ = strings.Cut(c.Text, " |\n") // skopeo needs a registry
			if err := c.Run(t.Context(), dir, env); err != nil {
				t.Error(err)
			}
		}
	}
	written, err := config.Load(filepath.Join(dir, "config.yaml"))
	if err != nil || written.NodeGroups[1].AWS.AutoScalingGroup != ofEksctl+"b-NodeGroup-2" {
		t.Errorf("eksctl.sh has written %+v: %v", written, err)
	}
}
