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

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

const (
	// holderTimeout is how long the holder of a shared GPU may take to start. A new node has to pull its image.
	holderTimeout = 3 * time.Minute
	// holderInterval is the time between two looks at a holder that is starting.
	holderInterval = 250 * time.Millisecond
)

// holdGPUs creates the holders of the shared GPUs that pods get, and waits until all of them have their GPU: no pod of
// a gang is bound before. It returns the GPUs by group, as the container runtime identifies them.
func (e *Executor) holdGPUs(ctx context.Context, pods []plan.Assignment) (_ map[string]string, err error) {
	gpus, nodes := map[string]string{}, map[string]string{}
	defer func() {
		if err != nil { // until the cache has them, only the bind keeps the next decision from using their capacity
			briefly, cancel := context.WithTimeout(ctx, 8*holderInterval)
			defer cancel()
			_ = e.awaitHolders(briefly, gpus) // some may not have been created
		}
	}()
	for _, a := range pods {
		for _, group := range a.GPUGroups {
			if _, known := gpus[group]; known {
				continue
			}
			gpus[group], nodes[group] = "", a.Node
			if err := e.createHolder(ctx, group, a.Node); err != nil {
				return nil, err
			}
		}
	}
	for _, group := range slices.Sorted(maps.Keys(gpus)) {
		for gpus[group] == "" {
			gpu, err := e.heldGPU(ctx, group, nodes[group])
			if err != nil {
				return nil, err
			}
			gpus[group] = gpu
			if gpu == "" && !clock.Sleep(ctx, holderInterval) {
				return nil, fmt.Errorf("pod %s does not start: %w", e.GPUHolders.Holder(group, "").Name, ctx.Err())
			}
		}
	}
	return gpus, e.awaitHolders(ctx, gpus)
}

// awaitHolders waits until the cache has the holders of shared GPUs. It then also has all pods that were created
// earlier, so that checkNodes counts them.
func (e *Executor) awaitHolders(ctx context.Context, gpus map[string]string) error {
	for _, group := range slices.Sorted(maps.Keys(gpus)) {
		for !e.Cache.HasGPUHolder(group) && e.Cache.ReservationPod(group) == nil {
			if !clock.Sleep(ctx, holderInterval) {
				return fmt.Errorf("watch pod %s: %w", e.GPUHolders.Holder(group, "").Name, ctx.Err())
			}
		}
	}
	return nil
}

// checkNodes checks that the nodes still accept pods, and have enough capacity for them. Other schedulers may have used
// it while the gang waited for shared GPUs or volumes.
func (e *Executor) checkNodes(pods []plan.Assignment) error {
	checked := map[string]bool{}
	for _, a := range pods {
		if checked[a.Node] {
			continue
		}
		checked[a.Node] = true
		if obstacle := e.Cache.NodeObstacle(a.Node); obstacle != "" {
			return fmt.Errorf("bind to node %s: %s", a.Node, obstacle)
		}
		if e.Cache.IsOvercommitted(a.Node) {
			return fmt.Errorf("other pods use the capacity of node %s since the decision", a.Node)
		}
	}
	return nil
}

func (e *Executor) createHolder(ctx context.Context, group, node string) error {
	if e.Cache.ReservationPod(group) != nil {
		return nil
	}
	if e.GPUHolders.Image == "" {
		return errors.New("capmgr was started without the flag --image, which the chart sets")
	}
	_, err := e.Kube.CoreV1().Pods(e.GPUHolders.Namespace).Create(ctx,
		e.GPUHolders.Holder(group, node), metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create the pod that holds a shared GPU of node %s: %w", node, err)
	}
	return nil
}

// heldGPU returns the GPU that the holder of a group has on a node, "" while it is starting.
func (e *Executor) heldGPU(ctx context.Context, group, node string) (string, error) {
	holder := cmp.Or(e.Cache.ReservationPod(group), e.GPUHolders.Holder(group, ""))
	name := holder.Name
	pod, err := e.Kube.CoreV1().Pods(holder.Namespace).Get(ctx, name, metav1.GetOptions{})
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
	if pod.Status.Phase != corev1.PodRunning { // the next bind tries again with another one
		err = errors.Join(err, e.deleteHolder(ctx, pod))
	}
	return "", err
}

// visibleGPUs returns the GPUs of groups for the environment of a container.
func visibleGPUs(groups []string, gpus map[string]string) string {
	list := make([]string, 0, len(groups))
	for _, group := range groups {
		list = append(list, gpus[group])
	}
	return strings.Join(list, ",")
}

// deleteUnusedHolders deletes the holders of GPUs that no pod shares any more. The kubelet gives these GPUs to other
// pods when they are gone.
func (e *Executor) deleteUnusedHolders(ctx context.Context) {
	for _, holder := range e.Cache.UnusedGPUHolders() {
		e.startUnlessRunning("delete "+string(holder.UID), func() {
			e.retry(ctx, func() error {
				return e.deleteHolder(ctx, holder)
			}, "Failed to delete the holder of a GPU that is no longer shared; will retry", "pod", holder.Name)
		})
	}
}

func (e *Executor) deleteHolder(ctx context.Context, holder *corev1.Pod) error {
	err := e.Kube.CoreV1().Pods(holder.Namespace).Delete(ctx, holder.Name, metav1.DeleteOptions{
		Preconditions: metav1.NewUIDPreconditions(string(holder.UID)),
	})
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return err
	}
	e.Cache.AssumeEvicted([]types.UID{holder.UID})
	return nil
}
