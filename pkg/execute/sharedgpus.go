package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

const (
	// holderTimeout is how long the holder of a shared GPU may take to start. It allows for a new node having to pull the image.
	holderTimeout = 3 * time.Minute
	// holderInterval is how often a starting holder is polled.
	holderInterval = 250 * time.Millisecond
)

// gpuHolders creates and deletes the pods that hold shared GPUs. A holder requests a whole GPU from the kubelet, so
// that no other pod gets it, and reports which GPU that is.
type gpuHolders struct {
	*environment
	kube   kubernetes.Interface
	config sharing.HolderConfig
}

// hold creates the holders of the shared GPUs that the pods need, and waits until each holder has its GPU. It returns
// the GPU of each group, as the container runtime identifies it.
func (h *gpuHolders) hold(ctx context.Context, pods []plan.Assignment) (_ map[string]string, err error) {
	gpus, nodes := map[string]string{}, map[string]string{}
	defer func() {
		// Until the holders appear in the cache, only this running bind keeps the next decision from using their capacity. Even
		// after an error, we therefore wait briefly for them.
		if err != nil {
			briefly, cancel := context.WithTimeout(ctx, 8*holderInterval)
			defer cancel()
			_ = h.awaitCached(briefly, gpus) // Some of them may not have been created.
		}
		for group := range gpus {
			h.cache.ForgetGPUHolder(group)
		}
	}()
	for _, a := range pods {
		for _, group := range a.GPUGroups {
			if _, known := gpus[group]; known {
				continue
			}
			gpus[group], nodes[group] = "", a.Node
			if err := h.create(ctx, group, a.Node); err != nil {
				return nil, err
			}
		}
	}
	for _, group := range slices.Sorted(maps.Keys(gpus)) {
		for gpus[group] == "" {
			gpu, err := h.heldGPU(ctx, group, nodes[group])
			if err != nil {
				return nil, err
			}
			gpus[group] = gpu
			if gpu == "" && !clock.Sleep(ctx, holderInterval) {
				return nil, fmt.Errorf("pod %s does not start: %w", h.config.Holder(group, "").Name, ctx.Err())
			}
		}
	}
	return gpus, h.awaitCached(ctx, gpus)
}

// awaitCached waits until the cache has the holders of shared GPUs. The cache then also has all pods that were created
// earlier, so that checkNodes counts them.
func (h *gpuHolders) awaitCached(ctx context.Context, gpus map[string]string) error {
	for _, group := range slices.Sorted(maps.Keys(gpus)) {
		for !h.cache.HasGPUHolder(group) && h.cache.ReservationPod(group) == nil {
			if !clock.Sleep(ctx, holderInterval) {
				return fmt.Errorf("watch pod %s: %w", h.config.Holder(group, "").Name, ctx.Err())
			}
		}
	}
	return nil
}

func (h *gpuHolders) create(ctx context.Context, group, node string) error {
	if h.cache.ReservationPod(group) != nil {
		return nil
	}
	if h.config.Image == "" {
		return errors.New("capmgr was started without the flag --image, which the chart sets")
	}
	if !h.cache.AssumeGPUHolder(group, node) {
		return fmt.Errorf("the pods that were to share a GPU of node %s no longer exist", node)
	}
	_, err := h.kube.CoreV1().Pods(h.config.Namespace).Create(ctx,
		h.config.Holder(group, node), metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create the pod that holds a shared GPU of node %s: %w", node, err)
	}
	return nil
}

// heldGPU returns the GPU that the holder of a group has on a node, or "" while the holder is starting.
func (h *gpuHolders) heldGPU(ctx context.Context, group, node string) (string, error) {
	holder := cmp.Or(h.cache.ReservationPod(group), h.config.Holder(group, ""))
	name := holder.Name
	pod, err := h.kube.CoreV1().Pods(holder.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	if pod.DeletionTimestamp != nil {
		return "", fmt.Errorf("pod %s is being deleted", name)
	}
	if pod.Spec.NodeName != node {
		return "", fmt.Errorf("pod %s holds a GPU of node %s, not of %s", name, pod.Spec.NodeName, node)
	}
	gpu, err := sharing.HeldGPU(pod)
	if err == nil {
		return gpu, nil
	}
	err = fmt.Errorf("pod %s on node %s: %w", name, pod.Spec.NodeName, err)
	if pod.Status.Phase != corev1.PodRunning { // The next bind tries again with a new holder.
		err = errors.Join(err, h.delete(ctx, pod))
	}
	return "", err
}

// visibleGPUs returns the GPUs of some GPU groups as a comma-separated list for a container's environment.
func visibleGPUs(groups []string, gpus map[string]string) string {
	list := make([]string, 0, len(groups))
	for _, group := range groups {
		list = append(list, gpus[group])
	}
	return strings.Join(list, ",")
}

// deleteUnused deletes the holders of GPUs that no pod shares any more, so that the kubelet can allocate these GPUs to
// other pods.
func (h *gpuHolders) deleteUnused(ctx context.Context) {
	for _, holder := range h.cache.UnusedGPUHolders() {
		h.tasks.start("delete "+string(holder.UID), func() {
			h.tasks.retry(ctx, func() error {
				return h.delete(ctx, holder)
			}, "Failed to delete the holder of a GPU that is no longer shared; will retry", "pod", holder.Name)
		})
	}
}

func (h *gpuHolders) delete(ctx context.Context, holder *corev1.Pod) error {
	err := h.kube.CoreV1().Pods(holder.Namespace).Delete(ctx, holder.Name, metav1.DeleteOptions{
		Preconditions: metav1.NewUIDPreconditions(string(holder.UID)),
	})
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return err
	}
	h.cache.AssumeEvicted([]types.UID{holder.UID})
	return nil
}
