package webhook

import (
	"context"
	"fmt"

	"gomodules.xyz/jsonpatch/v2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/capmgr/capmgr/pkg/workload/owners"
)

// QueueLabelPath is the URL path at which HandOver is served.
const QueueLabelPath = "/queue-label"

// HandOver sets the scheduler name on the pods of non-Ray workloads that have a queue label.
type HandOver struct {
	// Reader must not be a cache, because operators create their first pods before a watch has delivered the owners.
	Reader        client.Reader
	SchedulerName string
}

// Pods handles the creation of pods.
func (h *HandOver) Pods() admission.Handler {
	return handler(func(ctx context.Context, namespace string, p *corev1.Pod) ([]jsonpatch.Operation, error) {
		isOurs, err := owners.IsHandedOver(p, func(ref *metav1.OwnerReference) (*metav1.PartialObjectMetadata, error) {
			return h.find(ctx, namespace, ref)
		})
		if err != nil {
			// Returning the error would reject the pod regardless of the failure policy, and most pods have nothing to do with capmgr.
			log.FromContext(ctx).Error(err, "Leaving a pod to kube-scheduler, because its owners could not be read")
		}
		if !isOurs {
			return nil, nil
		}
		return []jsonpatch.Operation{jsonpatch.NewOperation("add", "/spec/schedulerName", h.SchedulerName)}, nil
	})
}

// find returns an owner, or nil if it does not exist or may not be read. It uses a list request with a name selector, because
// capmgr is allowed to list the kinds of owners but not to get them.
func (h *HandOver) find(ctx context.Context, namespace string, ref *metav1.OwnerReference) (*metav1.PartialObjectMetadata, error) {
	list := &metav1.PartialObjectMetadataList{TypeMeta: metav1.TypeMeta{APIVersion: ref.APIVersion, Kind: ref.Kind + "List"}}
	switch err := h.Reader.List(ctx, list, client.InNamespace(namespace), client.MatchingFields{"metadata.name": ref.Name}); {
	case apierrors.IsForbidden(err), apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err), meta.IsNoMatchError(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("find %s %s/%s: %w", ref.Kind, namespace, ref.Name, err)
	case len(list.Items) == 0:
		return nil, nil
	}
	return &list.Items[0], nil
}
