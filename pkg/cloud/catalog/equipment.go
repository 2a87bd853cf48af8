package catalog

// EFAResource is the resource by which pods ask for Elastic Fabric Adapters.
const EFAResource = "vpc.amazonaws.com/efa"

// Equipment is the hardware of an instance type that only some pods ask for.
type Equipment struct {
	// EFAs is how many Elastic Fabric Adapters can be attached at the launch.
	EFAs int64
	// LocalNVMeGB is the size of all local disks together.
	LocalNVMeGB int64
	// NetworkMbps, EBSMbps and CPUMHz are 0 if they are unknown.
	NetworkMbps, EBSMbps, CPUMHz int64
	CPUManufacturer              string
	// Hypervisor is empty for bare metal.
	Hypervisor string
}

// equipment has the same source as sizes.
var equipment = map[string]Equipment{
	"g4dn.xlarge":      {0, 125, 5000, 3500, 2500, "intel", "nitro"},
	"g4dn.2xlarge":     {0, 225, 10000, 3500, 2500, "intel", "nitro"},
	"g4dn.4xlarge":     {0, 225, 20000, 4750, 2500, "intel", "nitro"},
	"g4dn.8xlarge":     {1, 900, 50000, 9500, 2500, "intel", "nitro"},
	"g4dn.12xlarge":    {1, 900, 50000, 9500, 2500, "intel", "nitro"},
	"g4dn.16xlarge":    {1, 900, 50000, 9500, 2500, "intel", "nitro"},
	"g4dn.metal":       {1, 1800, 100000, 19000, 2500, "intel", ""},
	"g5.xlarge":        {0, 250, 2500, 3500, 3300, "amd", "nitro"},
	"g5.2xlarge":       {0, 450, 5000, 3500, 3300, "amd", "nitro"},
	"g5.4xlarge":       {0, 600, 10000, 4750, 3300, "amd", "nitro"},
	"g5.8xlarge":       {1, 900, 25000, 16000, 3300, "amd", "nitro"},
	"g5.12xlarge":      {1, 3800, 40000, 16000, 3300, "amd", "nitro"},
	"g5.16xlarge":      {1, 1900, 25000, 16000, 3300, "amd", "nitro"},
	"g5.24xlarge":      {1, 3800, 50000, 19000, 3300, "amd", "nitro"},
	"g5.48xlarge":      {1, 7600, 100000, 19000, 3300, "amd", "nitro"},
	"g6.xlarge":        {0, 250, 2500, 5000, 3400, "amd", "nitro"},
	"g6.2xlarge":       {0, 450, 5000, 5000, 3400, "amd", "nitro"},
	"g6.4xlarge":       {0, 600, 10000, 8000, 3400, "amd", "nitro"},
	"g6.8xlarge":       {1, 900, 25000, 16000, 3400, "amd", "nitro"},
	"g6.12xlarge":      {1, 3760, 40000, 20000, 3400, "amd", "nitro"},
	"g6.16xlarge":      {1, 1880, 25000, 20000, 3400, "amd", "nitro"},
	"g6.24xlarge":      {1, 3760, 50000, 30000, 3400, "amd", "nitro"},
	"g6.48xlarge":      {1, 7520, 100000, 60000, 3400, "amd", "nitro"},
	"g6e.xlarge":       {0, 250, 2500, 5000, 3400, "amd", "nitro"},
	"g6e.2xlarge":      {0, 450, 5000, 5000, 3400, "amd", "nitro"},
	"g6e.4xlarge":      {0, 600, 20000, 8000, 3400, "amd", "nitro"},
	"g6e.8xlarge":      {1, 900, 25000, 16000, 3400, "amd", "nitro"},
	"g6e.12xlarge":     {1, 3800, 100000, 20000, 3400, "amd", "nitro"},
	"g6e.16xlarge":     {1, 1900, 35000, 20000, 3400, "amd", "nitro"},
	"g6e.24xlarge":     {2, 3800, 200000, 30000, 3400, "amd", "nitro"},
	"g6e.48xlarge":     {4, 7600, 400000, 60000, 3400, "amd", "nitro"},
	"g7.2xlarge":       {0, 440, 60000, 8000, 3900, "intel", "nitro"},
	"g7.4xlarge":       {0, 875, 60000, 8000, 3900, "intel", "nitro"},
	"g7.8xlarge":       {1, 930, 80000, 16000, 3900, "intel", "nitro"},
	"g7.12xlarge":      {1, 1900, 175000, 20000, 3900, "intel", "nitro"},
	"g7.24xlarge":      {1, 3800, 350000, 40000, 3900, "intel", "nitro"},
	"g7.48xlarge":      {2, 7600, 700000, 80000, 3900, "intel", "nitro"},
	"g7e.2xlarge":      {0, 1900, 50000, 5000, 2400, "intel", "nitro"},
	"g7e.4xlarge":      {0, 1900, 50000, 8000, 2400, "intel", "nitro"},
	"g7e.8xlarge":      {1, 1900, 100000, 16000, 2400, "intel", "nitro"},
	"g7e.12xlarge":     {1, 3800, 400000, 25000, 2400, "intel", "nitro"},
	"g7e.24xlarge":     {2, 7600, 800000, 50000, 2400, "intel", "nitro"},
	"g7e.48xlarge":     {4, 15200, 1600000, 100000, 2400, "intel", "nitro"},
	"gr6.4xlarge":      {0, 600, 10000, 8000, 3400, "amd", "nitro"},
	"gr6.8xlarge":      {1, 900, 25000, 16000, 3400, "amd", "nitro"},
	"p3dn.24xlarge":    {1, 1800, 100000, 19000, 2500, "intel", "nitro"},
	"p4d.24xlarge":     {4, 8000, 400000, 19000, 3000, "intel", "nitro"},
	"p4de.24xlarge":    {4, 8000, 400000, 19000, 3000, "intel", "nitro"},
	"p5.4xlarge":       {1, 3800, 100000, 10000, 3600, "amd", "nitro"},
	"p5.48xlarge":      {32, 30400, 3200000, 80000, 3600, "amd", "nitro"},
	"p5e.48xlarge":     {32, 30400, 3200000, 80000, 3600, "amd", "nitro"},
	"p5en.48xlarge":    {16, 30400, 3200000, 100000, 2400, "intel", "nitro"},
	"p6-b200.48xlarge": {8, 30400, 3200000, 100000, 2400, "intel", "nitro"},
	"p6-b300.48xlarge": {16, 30400, 6400000, 100000, 2400, "intel", "nitro"},
}
