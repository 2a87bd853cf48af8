// Package catalog describes the EC2 instance types with NVIDIA GPUs: their size, their GPUs and their list price. Providers
// use it for whatever neither the configuration nor the cloud tells them.
package catalog

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// InstanceType is the hardware of an instance type.
type InstanceType struct {
	// Name is a name such as "g5.xlarge".
	Name string
	// Arch is the value of the label kubernetes.io/arch.
	Arch  string
	VCPUs int64
	// Memory is the memory of the machine in bytes.
	Memory int64
	GPUs   int64
	// GPUModel is spelled as in EC2, such as "A10G".
	GPUModel string
	// GPUMemory is the memory of one GPU in bytes.
	GPUMemory int64
	// Pods is how many pods can get an address from the Amazon VPC CNI plugin.
	Pods int64
	Equipment

	// PricePerHour is the on-demand price of a Linux instance in PriceRegion, in US dollars. It is 0 if it is unknown.
	PricePerHour float64
}

var all = func() (types []InstanceType) {
	for _, s := range sizes {
		gpu := gpus[Family(s.name)]
		types = append(types, InstanceType{
			Name: s.name, Arch: "amd64", VCPUs: s.vcpus, Memory: s.memoryGiB << 30,
			GPUs: s.gpus, GPUModel: gpu.model, GPUMemory: gpu.memoryMiB << 20,
			Pods: s.pods, PricePerHour: s.price, Equipment: equipment[s.name],
		})
	}
	return types
}()

// All returns the instance types of the catalog, ordered by family and size.
func All() []InstanceType { return slices.Clone(all) }

// Lookup returns the instance type with the given name, and whether the catalog has it.
func Lookup(name string) (InstanceType, bool) {
	if k := slices.IndexFunc(all, func(t InstanceType) bool { return t.Name == name }); k >= 0 {
		return all[k], true
	}
	return InstanceType{}, false
}

// Families returns the instance families of the catalog in order.
func Families() (names []string) {
	for _, t := range all {
		names = append(names, Family(t.Name))
	}
	return slices.Compact(names)
}

// Family returns the family of any instance type: g5 for g5.xlarge.
func Family(instanceType string) string {
	family, _, _ := strings.Cut(instanceType, ".")
	return family
}

// Template returns what an EKS node of the instance type offers to pods with the default settings of the kubelet. It has no
// labels and no taints.
func (t InstanceType) Template() cloud.NodeTemplate { return t.TemplateWith(t.DefaultReserves()) }

// Reserves is what a kubelet withholds from pods. Memory is in bytes.
type Reserves struct{ MilliCPU, Memory, EvictionThreshold int64 }

// DefaultReserves returns what EKS reserves, which depends on the maximum number of pods.
func (t InstanceType) DefaultReserves() Reserves {
	const base, perPod, eviction = 255 << 20, 11 << 20, 100 << 20
	return Reserves{MilliCPU: reservedMilliCPU(t.VCPUs), Memory: base + perPod*t.Pods, EvictionThreshold: eviction}
}

// TemplateWith is like Template, for a kubelet with other reserves.
func (t InstanceType) TemplateWith(r Reserves) cloud.NodeTemplate {
	return cloud.NodeTemplate{
		MilliCPU:  max(0, t.VCPUs*1000-r.MilliCPU),
		Memory:    max(0, usableMemory(t.Memory)-r.Memory-r.EvictionThreshold),
		GPUs:      t.GPUs,
		GPUModel:  t.GPUModel,
		GPUMemory: t.GPUMemory,
		Pods:      t.Pods,
	}
}

// reservedMilliCPU returns what EKS reserves: 6 % of the first core, 1 % of the second, 0.5 % of the next two, and 0.25 % of
// the others.
func reservedMilliCPU(cores int64) int64 {
	among := func(skipped, n int64) int64 { return max(0, min(cores-skipped, n)) }
	tenths := 600*among(0, 1) + 100*among(1, 1) + 50*among(2, 2) + 25*among(4, cores)
	return (tenths + 9) / 10
}

// usableMemory subtracts the 7.5 % that Karpenter allows for the hypervisor and the kernel, and rounds down to whole MiB.
func usableMemory(bytes int64) int64 { return (bytes >> 20) * 925 / 1000 << 20 }
