package aws

import (
	"cmp"
	"context"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

const machineTypeTTL = time.Hour

// machineType describes an instance type. It asks for one type at a time, because a call for several fails if any of them is
// unknown.
func (p *Provider) machineType(ctx context.Context, name string) (catalog.InstanceType, error) {
	return p.types.get(name, machineTypeTTL, func() (catalog.InstanceType, error) {
		out, err := call(ctx, p.describes, describeTimeout, func(
			ctx context.Context,
		) (*ec2.DescribeInstanceTypesOutput, error) {
			return p.api.types.DescribeInstanceTypes(ctx, &ec2.DescribeInstanceTypesInput{
				InstanceTypes: []ec2types.InstanceType{ec2types.InstanceType(name)},
			})
		})
		if err != nil {
			return catalog.InstanceType{}, err
		}
		if len(out.InstanceTypes) == 0 {
			return catalog.InstanceType{}, reject("instance type %s is unknown in %s: correct the launch template",
				name, p.opts.Region)
		}
		return readMachineType(out.InstanceTypes[0]), nil
	})
}

func readMachineType(i ec2types.InstanceTypeInfo) catalog.InstanceType {
	known, _ := catalog.Lookup(string(i.InstanceType))
	m := catalog.InstanceType{Name: string(i.InstanceType), Arch: "amd64", Pods: cmp.Or(maxPods(i.NetworkInfo), known.Pods, kubeletMaxPods)}
	if i.VCpuInfo != nil {
		m.VCPUs = int64(value(i.VCpuInfo.DefaultVCpus))
	}
	if i.MemoryInfo != nil {
		m.Memory = value(i.MemoryInfo.SizeInMiB) << 20
	}
	if i.ProcessorInfo != nil {
		for _, a := range i.ProcessorInfo.SupportedArchitectures {
			if a == ec2types.ArchitectureTypeArm64 {
				m.Arch = "arm64"
			}
		}
	}
	if i.GpuInfo != nil {
		for _, g := range i.GpuInfo.Gpus {
			m.GPUs += int64(value(g.Count))
			m.GPUModel = value(g.Name)
			if g.MemoryInfo != nil {
				m.GPUMemory = int64(value(g.MemoryInfo.SizeInMiB)) << 20
			}
		}
	}
	return m
}

// kubeletMaxPods is the kubelet's default limit on pods.
const kubeletMaxPods = 110

// maxPods returns how many pods the Amazon VPC CNI plugin supports. Pods can use all addresses of each network interface except
// for the first, and two more pods run on the host network. It returns 0 if EC2 does not describe the interfaces.
func maxPods(n *ec2types.NetworkInfo) int64 {
	if n == nil {
		return 0
	}
	interfaces := int64(value(n.MaximumNetworkInterfaces))
	for _, card := range n.NetworkCards { // The plugin uses only the default card.
		if value(card.NetworkCardIndex) == value(n.DefaultNetworkCardIndex) && card.MaximumNetworkInterfaces != nil {
			interfaces = int64(*card.MaximumNetworkInterfaces)
		}
	}
	addresses := int64(value(n.Ipv4AddressesPerInterface))
	if interfaces == 0 || addresses == 0 {
		return 0
	}
	return interfaces*(addresses-1) + 2
}
