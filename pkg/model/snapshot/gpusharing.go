package snapshot

// GPUSharing describes how a pod uses GPUs that it shares with other pods.
type GPUSharing struct {
	Count     int      // Count is the number of GPUs that the pod shares.
	Memory    int64    // Memory is how many bytes the pod requests of each GPU. It is 0 if the pod requests a fixed fraction instead.
	SharesSMs bool     // SharesSMs is true for the compute mode sm-sharing. Such pods share GPUs only with each other.
	Groups    []string // Groups names the shared GPUs that the pod has. It is nil while the pod is pending.
	HeldGroup string   // HeldGroup is set only for capmgr's holder pods. It names the shared GPU that the pod takes from the kubelet.
}

// RequestOn returns what the pod would use on a node. That depends on the node if the pod requests GPU memory, because the same amount is a
// different fraction of each GPU model.
func (p *Pod) RequestOn(n *Node) Resources {
	request := p.Request
	if p.Sharing.Memory > 0 {
		request.MilliGPU = int64(p.Sharing.Count) * PartOfGPU(p.Sharing.Memory, n.GPUMemory)
	}
	return request
}

// PartOfGPU converts an amount of memory to thousandths of a GPU that has ofGPU bytes. The result is a whole GPU if the GPU is smaller than
// that amount, or if its size is unknown.
func PartOfGPU(memory, ofGPU int64) int64 {
	if memory >= ofGPU {
		return 1000
	}
	return (memory*1000 + ofGPU - 1) / ofGPU
}
