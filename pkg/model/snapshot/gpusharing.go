package snapshot

// GPUSharing is what a pod uses of GPUs that other pods use too.
type GPUSharing struct {
	Count     int      // how many GPUs it shares with other pods
	Memory    int64    // bytes that it requests of each shared GPU; 0: it requests the same part of every model
	SharesSMs bool     // its compute mode is sm-sharing: it shares GPUs only with such pods
	Groups    []string // the shared GPUs that it has; nil while it is pending
	HeldGroup string   // group of the shared GPU that the pod, one of capmgr, takes from the kubelet; "" for other pods
}

// RequestOn returns what the pod uses on a node: the memory that it requests of a GPU is another part of each model.
func (p *Pod) RequestOn(n *Node) Resources {
	request := p.Request
	if p.Sharing.Memory > 0 {
		request.MilliGPU = int64(p.Sharing.Count) * PartOfGPU(p.Sharing.Memory, n.GPUMemory)
	}
	return request
}

// PartOfGPU returns an amount of memory in thousandths of a GPU. It returns the whole GPU if the GPU has less memory,
// or an unknown amount.
func PartOfGPU(memory, ofGPU int64) int64 {
	if memory >= ofGPU {
		return 1000
	}
	return (memory*1000 + ofGPU - 1) / ofGPU
}
