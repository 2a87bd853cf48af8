package execute

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/util/retry"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// claimAllocator writes the devices that a plan has chosen into the ResourceClaims of a pod.
type claimAllocator struct {
	kube kubernetes.Interface
}

// allocate writes the chosen devices into a pod's ResourceClaims and reserves the claims for the pod, as kube-scheduler does
// before a bind. The kubelet does not start a pod whose claims are not reserved for it.
func (c *claimAllocator) allocate(ctx context.Context, a plan.Assignment) error {
	for _, allocation := range a.Claims {
		extended := allocation.Claim == ""
		if extended {
			claim, err := c.createExtendedClaim(ctx, a, allocation)
			if err != nil {
				return fmt.Errorf("create a ResourceClaim for pod %s/%s: %w", a.Namespace, a.Pod, err)
			}
			allocation.Claim, allocation.UID = claim.Name, string(claim.UID)
		}
		if err := c.allocateClaim(ctx, a, allocation); err != nil {
			return fmt.Errorf("allocate ResourceClaim %s/%s: %w", a.Namespace, allocation.Claim, err)
		}
		if !extended {
			continue
		}
		patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": a.UID}, "status": map[string]any{
			"extendedResourceClaimStatus": corev1.PodExtendedResourceClaimStatus{
				ResourceClaimName: allocation.Claim,
				RequestMappings:   allocation.Mappings,
			},
		}})
		if err != nil {
			return err
		}
		if _, err := c.kube.CoreV1().Pods(a.Namespace).Patch(ctx, a.Pod,
			types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status"); err != nil {
			return fmt.Errorf("name ResourceClaim %s in the status of pod %s/%s: %w",
				allocation.Claim, a.Namespace, a.Pod, err)
		}
	}
	return nil
}

// extendedClaimName returns the name of the ResourceClaim for a pod that requests GPUs as an extended resource. The name
// depends only on the pod, so a repeated bind finds the claim that the first attempt created.
func extendedClaimName(a plan.Assignment) string {
	const longest = 253 - len("-gpus-") - 8
	return a.Pod[:min(len(a.Pod), longest)] + "-gpus-" + a.UID[:min(len(a.UID), 8)]
}

func (c *claimAllocator) createExtendedClaim(
	ctx context.Context, a plan.Assignment, allocation snapshot.ClaimAllocation,
) (*resourcev1.ResourceClaim, error) {
	claims := c.kube.ResourceV1().ResourceClaims(a.Namespace)
	claim, err := claims.Create(ctx, &resourcev1.ResourceClaim{
		ObjectMeta: metav1.ObjectMeta{
			Name:        extendedClaimName(a),
			Annotations: map[string]string{resourcev1.ExtendedResourceClaimAnnotation: "true"},
			OwnerReferences: []metav1.OwnerReference{
				{APIVersion: "v1", Kind: "Pod", Name: a.Pod, UID: types.UID(a.UID), Controller: ptr.To(true)},
			},
		},
		Spec: resourcev1.ResourceClaimSpec{Devices: resourcev1.DeviceClaim{Requests: allocation.Requests}},
	}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		return claims.Get(ctx, extendedClaimName(a), metav1.GetOptions{})
	}
	return claim, err
}

// allocateClaim writes the allocation of a claim and reserves the claim for the pod. Allocations are immutable, so one that a
// failed bind has left behind is removed first.
func (c *claimAllocator) allocateClaim(ctx context.Context, a plan.Assignment, allocation snapshot.ClaimAllocation) error {
	return c.updateClaim(ctx, a.Namespace, allocation, func(
		claim *resourcev1.ResourceClaim,
	) (*resourcev1.ResourceClaim, error) {
		claims := c.kube.ResourceV1().ResourceClaims(a.Namespace)
		var err error
		if claim.Status.Allocation != nil {
			if isUsedByOthers(claim, a.UID) {
				return nil, errors.New("another pod uses it")
			}
			claim.Status.Allocation, claim.Status.ReservedFor = nil, nil
			if claim, err = claims.UpdateStatus(ctx, claim, metav1.UpdateOptions{}); err != nil {
				return nil, err
			}
		}
		// kube-controller-manager removes the finalizer together with the allocation.
		if !slices.Contains(claim.Finalizers, resourcev1.Finalizer) {
			claim.Finalizers = append(claim.Finalizers, resourcev1.Finalizer)
			if claim, err = claims.Update(ctx, claim, metav1.UpdateOptions{}); err != nil {
				return nil, err
			}
		}
		claim.Status.Allocation = &allocation.Allocation
		claim.Status.ReservedFor = []resourcev1.ResourceClaimConsumerReference{
			{Resource: "pods", Name: a.Pod, UID: types.UID(a.UID)},
		}
		return claims.UpdateStatus(ctx, claim, metav1.UpdateOptions{})
	})
}

// updateClaim calls change with the latest version of a claim, and starts over after a conflict.
func (c *claimAllocator) updateClaim(
	ctx context.Context, namespace string, allocation snapshot.ClaimAllocation,
	change func(*resourcev1.ResourceClaim) (*resourcev1.ResourceClaim, error),
) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		claim, err := c.kube.ResourceV1().ResourceClaims(namespace).Get(ctx, allocation.Claim, metav1.GetOptions{})
		switch {
		case err != nil:
			return err
		case allocation.UID != "" && string(claim.UID) != allocation.UID:
			return errors.New("it was deleted and created again")
		}
		_, err = change(claim)
		return err
	})
}

func isUsedByOthers(claim *resourcev1.ResourceClaim, podUID string) bool {
	return slices.ContainsFunc(claim.Status.ReservedFor, func(r resourcev1.ResourceClaimConsumerReference) bool {
		return string(r.UID) != podUID
	})
}

// release frees the devices of a pod that was not bound. The devices of deleted pods are freed by kube-controller-manager.
func (c *claimAllocator) release(ctx context.Context, a plan.Assignment) error {
	for _, allocation := range a.Claims {
		if allocation.Claim == "" {
			allocation.Claim = extendedClaimName(a)
		}
		err := c.updateClaim(ctx, a.Namespace, allocation, func(
			claim *resourcev1.ResourceClaim,
		) (*resourcev1.ResourceClaim, error) {
			if claim.Status.Allocation == nil || isUsedByOthers(claim, a.UID) {
				return claim, nil
			}
			claim.Status.Allocation, claim.Status.ReservedFor = nil, nil
			return c.kube.ResourceV1().ResourceClaims(a.Namespace).UpdateStatus(ctx, claim, metav1.UpdateOptions{})
		})
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("release ResourceClaim %s/%s: %w", a.Namespace, allocation.Claim, err)
		}
	}
	return nil
}
