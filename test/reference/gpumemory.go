package reference

// gpuMemory returns the bytes of one GPU of a node, or 0 if they are unknown.
func (n *node) gpuMemory() int64 {
	if mebibytes := number(n.object.Labels["nvidia.com/gpu.memory"], 0); mebibytes > 0 || n.group == nil {
		return int64(mebibytes) << 20
	}
	return n.group.Shape.GPUMemory
}

// needsOn returns what a pod takes of a node. That depends on the node if the pod asks for GPU memory.
func (p *pod) needsOn(n *node) amount {
	needs := p.needs
	if p.gpuMemory > 0 {
		needs.gpu = partOfGPU(p.gpuMemory, n.gpuMemory())
	}
	return needs
}

func partOfGPU(bytes, size int64) int64 {
	if bytes >= size {
		return wholeGPU
	}
	return (bytes*wholeGPU + size - 1) / size
}

// gpuSizeFor returns the bytes of the GPUs of a pod's node. A pod that waits counts as a part of the smallest GPU.
func (c *cluster) gpuSizeFor(p *pod) (smallest int64) {
	if n := c.node(p.object.Spec.NodeName); n != nil {
		return n.gpuMemory()
	}
	consider := func(size int64) {
		if size > 0 && (smallest == 0 || size < smallest) {
			smallest = size
		}
	}
	for _, n := range c.nodes {
		consider(n.gpuMemory())
	}
	for _, g := range c.groups() {
		consider(g.Shape.GPUMemory)
	}
	return smallest
}
