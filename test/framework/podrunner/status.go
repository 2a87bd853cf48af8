package podrunner

import (
	"context"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// status writes the parts of a pod's status that belong to the kubelet.
type status struct {
	pods   typedcorev1.PodInterface
	object *corev1.Pod
	mu     sync.Mutex // mu keeps the updates for different containers of the pod from conflicting.
}

func newStatus(kube kubernetes.Interface, object *corev1.Pod) *status {
	return &status{pods: kube.CoreV1().Pods(object.Namespace), object: object}
}

// setAddress reports that the sandbox exists, and that all containers are waiting.
func (s *status) setAddress(ctx context.Context, address string) error {
	return s.update(ctx, func(status *corev1.PodStatus) {
		status.PodIP, status.PodIPs = address, []corev1.PodIP{{IP: address}}
		status.StartTime = ptr.To(metav1.Now())
		status.InitContainerStatuses = waiting(s.object.Spec.InitContainers)
		status.ContainerStatuses = waiting(s.object.Spec.Containers)
		setCondition(status, corev1.PodReady, false) // KubeRay takes a running pod without this condition for ready.
	})
}

func waiting(containers []corev1.Container) (statuses []corev1.ContainerStatus) {
	for _, c := range containers {
		statuses = append(statuses, corev1.ContainerStatus{Name: c.Name, Image: c.Image, State: corev1.ContainerState{
			Waiting: &corev1.ContainerStateWaiting{Reason: "PodInitializing"},
		}})
	}
	return statuses
}

func (s *status) setPhase(ctx context.Context, phase corev1.PodPhase) error {
	return s.update(ctx, func(status *corev1.PodStatus) {
		status.Phase = phase
		if phase == corev1.PodRunning {
			setCondition(status, corev1.PodInitialized, true)
		}
	})
}

func (s *status) setContainer(ctx context.Context, container corev1.ContainerStatus) error {
	return s.update(ctx, func(status *corev1.PodStatus) {
		for _, list := range [][]corev1.ContainerStatus{status.InitContainerStatuses, status.ContainerStatuses} {
			for k := range list {
				if list[k].Name == container.Name {
					list[k] = container
				}
			}
		}
		ready := !slices.ContainsFunc(status.ContainerStatuses, func(c corev1.ContainerStatus) bool { return !c.Ready })
		setCondition(status, corev1.ContainersReady, ready)
		setCondition(status, corev1.PodReady, ready)
	})
}

func setCondition(status *corev1.PodStatus, kind corev1.PodConditionType, holds bool) {
	condition := corev1.PodCondition{Type: kind, Status: corev1.ConditionFalse, LastTransitionTime: metav1.Now()}
	if holds {
		condition.Status = corev1.ConditionTrue
	}
	k := slices.IndexFunc(status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind })
	switch {
	case k < 0:
		status.Conditions = append(status.Conditions, condition)
	case status.Conditions[k].Status != condition.Status:
		status.Conditions[k] = condition
	}
}

// update changes the status of the pod. It does nothing if the pod is gone, or if another one has taken its name.
func (s *status) update(ctx context.Context, change func(*corev1.PodStatus)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	backoff := retry.DefaultRetry
	backoff.Steps = 50 // capmgr and KubeRay also write to a pod when it starts.
	err := retry.RetryOnConflict(backoff, func() error {
		current, err := s.pods.Get(ctx, s.object.Name, metav1.GetOptions{})
		if err != nil || current.UID != s.object.UID {
			return err
		}
		change(&current.Status)
		_, err = s.pods.UpdateStatus(ctx, current, metav1.UpdateOptions{})
		return err
	})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("update the status: %w", err)
	}
	return nil
}
