package aws

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
)

const (
	// imageVolumeGiB is the default volume size of the EKS images.
	imageVolumeGiB = 20
	// efaResource is announced by the device plugin for Elastic Fabric Adapters.
	efaResource = "vpc.amazonaws.com/efa"
)

// resourcesOf returns what new nodes offer besides CPU, memory, GPUs and pods.
func resourcesOf(asg *astypes.AutoScalingGroup, t template) map[string]string {
	// On EKS, the kubelet keeps 10 % free and reserves 1 GiB. The file system takes less than 1 %.
	storage := max(0, cmp.Or(t.volumeGiB, imageVolumeGiB)*89/100-1)
	resources := map[string]string{"ephemeral-storage": fmt.Sprintf("%dGi", storage)}
	if t.efas > 0 {
		resources[efaResource] = strconv.FormatInt(t.efas, 10)
	}
	for _, tag := range asg.Tags {
		if name, ok := strings.CutPrefix(value(tag.Key), resourceTagPrefix); ok {
			resources[name] = value(tag.Value)
		}
	}
	return resources
}

// kubeletVolume returns the size in GiB of the volume with the kubelet's data, or 0 if the template does not say. That is usually
// the root volume. A very small root volume indicates Bottlerocket, which keeps the data on a second volume.
func kubeletVolume(data *ec2types.ResponseLaunchTemplateData) int64 {
	sizes := map[string]int64{}
	for _, m := range data.BlockDeviceMappings {
		if m.Ebs != nil {
			sizes[value(m.DeviceName)] = int64(value(m.Ebs.VolumeSize))
		}
	}
	if root := cmp.Or(sizes["/dev/xvda"], sizes["/dev/sda1"]); root >= imageVolumeGiB {
		return root
	}
	return sizes["/dev/xvdb"]
}

func efasOf(data *ec2types.ResponseLaunchTemplateData) (n int64) {
	for _, i := range data.NetworkInterfaces {
		if kind := value(i.InterfaceType); kind == "efa" || kind == "efa-only" {
			n++
		}
	}
	return n
}
