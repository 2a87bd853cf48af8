package fakeaws

import (
	"sort"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// Shape is what an instance type offers.
type Shape struct {
	Name      string
	VCPUs     int
	MemoryMiB int
	GPUs      int
	// MaxPods is the number of pod addresses. It determines how much memory the kubelet reserves.
	MaxPods int
	// OnDemandPrice is the price for Linux in us-east-1, in US dollars per hour.
	OnDemandPrice float64
	GPUModel      string
	GPUMemoryMiB  int
}

// spotShare is the Spot price as a fraction of the on-demand price. Unlike the real price, it is constant.
const spotShare = 0.4

// shapes has the instance types of capmgr's catalog, and some without GPUs.
var shapes = func() map[string]Shape {
	all := map[string]Shape{
		"m5.large":   {Name: "m5.large", VCPUs: 2, MemoryMiB: 8 << 10, MaxPods: 29, OnDemandPrice: 0.096},
		"m5.xlarge":  {Name: "m5.xlarge", VCPUs: 4, MemoryMiB: 16 << 10, MaxPods: 58, OnDemandPrice: 0.192},
		"m5.2xlarge": {Name: "m5.2xlarge", VCPUs: 8, MemoryMiB: 32 << 10, MaxPods: 58, OnDemandPrice: 0.384},
		"m5.4xlarge": {Name: "m5.4xlarge", VCPUs: 16, MemoryMiB: 64 << 10, MaxPods: 234, OnDemandPrice: 0.768},
	}
	for _, t := range catalog.All() {
		all[t.Name] = Shape{
			Name: t.Name, VCPUs: int(t.VCPUs), MemoryMiB: int(t.Memory >> 20), MaxPods: int(t.Pods), OnDemandPrice: t.PricePerHour,
			GPUs: int(t.GPUs), GPUModel: t.GPUModel, GPUMemoryMiB: int(t.GPUMemory >> 20),
		}
	}
	return all
}()

// ShapeOf returns the shape of an instance type that the catalog knows.
func ShapeOf(instanceType string) (Shape, bool) {
	s, ok := shapes[instanceType]
	return s, ok
}

// shapeNames lists the catalog in a fixed order.
func shapeNames() []string {
	names := make([]string, 0, len(shapes))
	for name := range shapes {
		names = append(names, name)
	}
	sort.Strings(names)
	return names
}

// Price is the price per hour of one instance in the given capacity type.
func (s Shape) Price(capacityType string) float64 {
	if capacityType == Spot {
		return s.OnDemandPrice * spotShare
	}
	return s.OnDemandPrice
}

// CapacityMemoryMiB is the memory that a node of this shape reports. The hypervisor and the firmware keep about 7.5 %
// of the advertised amount.
func (s Shape) CapacityMemoryMiB() int { return s.MemoryMiB * 925 / 1000 }

// AllocatableMemoryMiB leaves out the kubelet's reserve, 255 MiB and 11 MiB per pod, and the eviction
// threshold of 100 MiB.
func (s Shape) AllocatableMemoryMiB() int {
	return s.CapacityMemoryMiB() - 255 - 11*s.MaxPods - 100
}

// AllocatableMilliCPU leaves out the kubelet's reserve: 6 % of the first core, 1 % of the second,
// 0.5 % of the next two and 0.25 % of the others.
func (s Shape) AllocatableMilliCPU() int {
	reserved := 0.0
	for core := range s.VCPUs {
		switch {
		case core == 0:
			reserved += 60
		case core == 1:
			reserved += 10
		case core < 4:
			reserved += 5
		default:
			reserved += 2.5
		}
	}
	return s.VCPUs*1000 - int(reserved)
}
