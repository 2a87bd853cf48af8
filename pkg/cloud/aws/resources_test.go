package aws

import (
	"encoding/base64"
	"testing"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/cloud"
)

func TestResourcesOfNewNodes(t *testing.T) {
	type data = ec2types.ResponseLaunchTemplateData
	volumes := func(sizes ...int32) (d data) {
		for k, size := range sizes {
			d.BlockDeviceMappings = append(d.BlockDeviceMappings, ec2types.LaunchTemplateBlockDeviceMapping{
				DeviceName: ptr("/dev/xvd" + string(rune('a'+k))),
				Ebs:        &ec2types.LaunchTemplateEbsBlockDevice{VolumeSize: &size}})
		}
		return d
	}
	adapters := data{NetworkInterfaces: []ec2types.LaunchTemplateInstanceNetworkInterfaceSpecification{
		{InterfaceType: ptr("efa")}, {InterfaceType: ptr("efa-only")}, {InterfaceType: ptr("interface")}}}
	for name, tc := range map[string]struct {
		data data
		name string
		want string
	}{
		"root volume":  {volumes(100, 500), "ephemeral-storage", "88Gi"},
		"Bottlerocket": {volumes(4, 200), "ephemeral-storage", "177Gi"},
		"EFA":          {adapters, efaResource, "2"},
		"no EFA":       {data{}, efaResource, ""},
		"tag":          {data{}, "hugepages-2Mi", "1Gi"},
	} {
		f := (&fakeAPI{}).withGroups(tagged(group("g"), resourceTagPrefix+"hugepages-2Mi", "1Gi"))
		f.withTemplate(tc.data)
		g := observeOne(t, f.provider(t, newClock()), configOf("g"))
		if g.Err != nil || g.Template.Resources[tc.name] != tc.want {
			t.Errorf("%s: got %v, %v; want %q of %s", name, g.Template.Resources, g.Err, tc.want, tc.name)
		}
	}
}

// withTemplate gives all groups a launch template for g5.xlarge with more settings.
func (f *fakeAPI) withTemplate(data ec2types.ResponseLaunchTemplateData) {
	data.InstanceType = "g5.xlarge"
	out := templateOf(7, "")
	out.LaunchTemplateVersions[0].LaunchTemplateData = &data
	type input = ec2.DescribeLaunchTemplateVersionsInput
	f.describeTemplates = func(*input) (*ec2.DescribeLaunchTemplateVersionsOutput, error) {
		return out, nil
	}
}

func TestLabelsInUserData(t *testing.T) {
	for text, want := range map[string]map[string]string{
		"flags:\n- \"--node-labels=a.io/b=c,d=true\"\n":                      {"a.io/b": "c", "d": "true"},
		"flags: [--node-labels=a=b]":                                         {"a": "b"},
		"bootstrap.sh --kubelet-extra-args '--node-labels=a=b,id=$ID --v=2'": {"a": "b"},
		"# --node-labels=a=b":                                                {},
	} {
		if diff := cmp.Diff(want, labelsInUserData(base64.StdEncoding.EncodeToString([]byte(text)))); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
}

func TestTaintsInUserData(t *testing.T) {
	text := "#--register-with-taints=old:NoSchedule\nflags:\n" +
		`- "--register-with-taints=nvidia.com/gpu=true:NoSchedule,team:NoExecute,id=$ID:NoSchedule"`
	r := launchSpec{template: template{taints: taintsInUserData(base64.StdEncoding.EncodeToString([]byte(text)))}}
	got, err := taintsOf(&astypes.AutoScalingGroup{}, nil, r)
	want := []cloud.Taint{
		{Key: "nvidia.com/gpu", Value: "true", Effect: "NoSchedule"}, {Key: "team", Effect: "NoExecute"},
	}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("got error %v and taints (-want +got):\n%s", err, diff)
	}
}
