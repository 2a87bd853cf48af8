package fakeaws

import "context"

// Nodes turns instances into the nodes of a cluster. Each call may take as long as it needs, but must return when its
// context ends. The calls for one instance are made one after the other, in the order below.
type Nodes interface {
	// Join registers the instance as a node without GPUs. It is not an error if the node already exists.
	Join(ctx context.Context, instance Instance) error
	// AdvertiseGPUs sets the GPUs in the status of the node, as the device plugin and the kubelet do, or publishes them
	// in a ResourceSlice, as NVIDIA's DRA driver does.
	AdvertiseGPUs(ctx context.Context, instance Instance) error
	// Leave removes the node. It is not an error if the node is already gone.
	Leave(ctx context.Context, instance Instance) error
}
