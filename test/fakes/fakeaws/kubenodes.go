package fakeaws

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	nodeclient "k8s.io/client-go/kubernetes/typed/core/v1"
	resourceclient "k8s.io/client-go/kubernetes/typed/resource/v1"
	"k8s.io/utils/ptr"
)

// KubeNodes creates the nodes of instances in a cluster with KWOK. It retries with back-off until the API server
// responds, except for invalid requests.
type KubeNodes struct {
	nodes  nodeclient.NodeInterface
	slices resourceclient.ResourceSliceInterface
	clock  Clock
	log    *slog.Logger
	// The pause between attempts grows from first to longest. Each attempt lasts at most timeout, because a stopped API
	// server may leave connections open.
	first, longest, timeout time.Duration
}

// NewKubeNodes returns Nodes for the cluster that client talks to.
func NewKubeNodes(client kubernetes.Interface, clock Clock, log *slog.Logger) *KubeNodes {
	return &KubeNodes{
		nodes: client.CoreV1().Nodes(), slices: client.ResourceV1().ResourceSlices(), clock: clock, log: log,
		first: 100 * time.Millisecond, longest: 3 * time.Second, timeout: 10 * time.Second,
	}
}

// Join implements Nodes. A node of the same name that stands for another instance is a leftover of an
// earlier server and is replaced.
func (k *KubeNodes) Join(ctx context.Context, instance Instance) error {
	node := newNode(instance)
	return k.retry(ctx, "create node "+node.Name, func(ctx context.Context) error {
		_, err := k.nodes.Create(ctx, node, metav1.CreateOptions{})
		if !apierrors.IsAlreadyExists(err) {
			return err
		}
		present, err := k.nodes.Get(ctx, node.Name, metav1.GetOptions{})
		if err != nil || present.Spec.ProviderID == node.Spec.ProviderID {
			return err
		}
		if err := k.delete(ctx, present); err != nil {
			return err
		}
		_, err = k.nodes.Create(ctx, node, metav1.CreateOptions{})
		return err
	})
}

// AdvertiseGPUs implements Nodes. Like a running kubelet, it does not recreate a node that was deleted.
func (k *KubeNodes) AdvertiseGPUs(ctx context.Context, instance Instance) error {
	return k.retry(ctx, "advertise GPUs of node "+instance.NodeName, func(ctx context.Context) error {
		if instance.Node.DRA {
			return ignoreNotFound(k.publishDevices(ctx, instance))
		}
		return ignoreNotFound(k.patchGPUs(ctx, instance))
	})
}

// Leave implements Nodes. It does not touch a node that stands for another instance.
func (k *KubeNodes) Leave(ctx context.Context, instance Instance) error {
	return k.retry(ctx, "delete node "+instance.NodeName, func(ctx context.Context) error {
		present, err := k.nodes.Get(ctx, instance.NodeName, metav1.GetOptions{})
		if err != nil || present.Spec.ProviderID != instance.ProviderID() {
			return ignoreNotFound(err)
		}
		return k.delete(ctx, present)
	})
}

// delete removes exactly this node, not one that took its name since it was read.
func (k *KubeNodes) delete(ctx context.Context, node *corev1.Node) error {
	return ignoreNotFound(k.nodes.Delete(ctx, node.Name, metav1.DeleteOptions{
		Preconditions: &metav1.Preconditions{UID: &node.UID},
	}))
}

func (k *KubeNodes) patchGPUs(ctx context.Context, instance Instance) error {
	gpus := map[string]string{gpuResource: fmt.Sprint(instance.Node.Shape.GPUs)}
	patch, err := json.Marshal(map[string]any{"status": map[string]any{"capacity": gpus, "allocatable": gpus}})
	if err != nil {
		return err
	}
	_, err = k.nodes.Patch(ctx, instance.NodeName,
		types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
	return err
}

// publishDevices creates the ResourceSlice of a node. The garbage collector deletes it with the node.
func (k *KubeNodes) publishDevices(ctx context.Context, instance Instance) error {
	node, err := k.nodes.Get(ctx, instance.NodeName, metav1.GetOptions{})
	if err != nil {
		return err
	}
	const driver = "gpu.nvidia.com"
	slice := &resourcev1.ResourceSlice{
		ObjectMeta: metav1.ObjectMeta{Name: node.Name + "-" + driver, OwnerReferences: []metav1.OwnerReference{
			{APIVersion: "v1", Kind: "Node", Name: node.Name, UID: node.UID, Controller: ptr.To(true)}}},
		Spec: resourcev1.ResourceSliceSpec{
			Driver:   driver,
			NodeName: &node.Name,
			Pool:     resourcev1.ResourcePool{Name: node.Name, Generation: 1, ResourceSliceCount: 1},
		},
	}
	for n := range instance.Node.Shape.GPUs {
		slice.Spec.Devices = append(slice.Spec.Devices,
			GPUDevice(fmt.Sprintf("gpu-%d", n), fmt.Sprintf("GPU-%s-%d", instance.ID, n)))
	}
	_, err = k.slices.Create(ctx, slice, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}

// retry runs try until it succeeds, cannot succeed, or ctx ends.
func (k *KubeNodes) retry(ctx context.Context, what string, try func(context.Context) error) error {
	wait := k.first
	for {
		err := k.once(ctx, try)
		if err == nil {
			return nil
		}
		if apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) {
			return fmt.Errorf("%s: %w", what, err)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%s: %w", what, ctx.Err())
		}
		k.log.Debug("Trying again", "step", what, "after", wait, "error", err)
		if ended := pause(ctx, k.clock, wait); ended != nil {
			return fmt.Errorf("%s: %w", what, ended)
		}
		wait = min(2*wait, k.longest)
	}
}

func (k *KubeNodes) once(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, k.timeout)
	defer cancel()
	return try(ctx)
}

func ignoreNotFound(err error) error {
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// GPUDevice returns an A10G as NVIDIA's DRA driver announces it.
func GPUDevice(name, uuid string) resourcev1.Device {
	g5 := shapes["g5.xlarge"]
	return resourcev1.Device{
		Name: name,
		Attributes: map[resourcev1.QualifiedName]resourcev1.DeviceAttribute{
			"type": {StringValue: ptr.To("gpu")}, "productName": {StringValue: ptr.To("NVIDIA " + g5.GPUModel)},
			"architecture": {StringValue: ptr.To("Ampere")},
			"uuid":         {StringValue: &uuid},
		},
		Capacity: map[resourcev1.QualifiedName]resourcev1.DeviceCapacity{
			"memory": {Value: *resource.NewQuantity(int64(g5.GPUMemoryMiB)<<20, resource.BinarySI)},
		},
	}
}
