package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// Labels of ProvisioningRequests and PodTemplates.
const (
	managedBy  = "app.kubernetes.io/managed-by"
	manager    = "capmgr"
	groupLabel = "capmgr.io/node-group"
)

// CapacityRequests own the ProvisioningRequests and PodTemplates.
const (
	ownerAPIVersion = "capmgr.io/v1alpha1"
	ownerKind       = "CapacityRequest"
)

// ProvisioningRequests launches nodes through Cluster Autoscaler's ProvisioningRequest API, autoscaling.x-k8s.io/v1. That API is
// off unless Cluster Autoscaler runs with --enable-provisioning-requests.
//
// Each LaunchRequest becomes one ProvisioningRequest, with a PodTemplate for each kind of pod. On AWS, all pods of a
// ProvisioningRequest must fit into one node group.
//
// Cluster Autoscaler sets Provisioned as soon as it has called its cloud provider, before any machine exists, and ignores the
// request from then on. A launch is therefore pending until its nodes have registered.
type ProvisioningRequests struct {
	common

	client client.Client
}

// NewProvisioningRequests returns a provider. Its client must not read from a cache.
func NewProvisioningRequests(c client.Client) *ProvisioningRequests {
	return &ProvisioningRequests{client: c}
}

// Launch creates a ProvisioningRequest unless it exists, and returns the nodes that have registered. Pods that are
// deleted later do not matter, because their replacements match the same templates.
func (p *ProvisioningRequests) Launch(ctx context.Context, r cloud.LaunchRequest) ([]string, error) {
	if len(r.Registered) >= r.Count {
		return r.Registered, nil
	}
	request := newRequest(metaOf(r))
	key, found := client.ObjectKeyFromObject(request), request.DeepCopy()
	err := p.client.Get(ctx, key, found)
	switch {
	case apierrors.IsNotFound(err) && r.Pending:
		err = fmt.Errorf("ProvisioningRequest %s was deleted: %w", key, cloud.ErrRejected)
	case apierrors.IsNotFound(err):
		err = cmp.Or[error](p.create(ctx, r, request), pendingError(request))
	case err != nil:
		err = apiError(err)
	case !isOwnedBy(found, r.CapacityRequestUID): // It is about to be garbage-collected.
		err = fmt.Errorf("ProvisioningRequest %s has another owner or is being deleted: %w",
			key, cloud.ErrUnknownOutcome)
	default:
		err = fmt.Errorf("ProvisioningRequest %s: %w", key, requestError(found))
	}
	return r.Registered, launchError(r, err)
}

// create creates a ProvisioningRequest. It creates the PodTemplates first, because the request would fail permanently without
// them.
func (p *ProvisioningRequests) create(
	ctx context.Context, r cloud.LaunchRequest, request *unstructured.Unstructured,
) error {
	pods, err := p.annotatePods(ctx, r, request.GetName())
	if err != nil {
		return err
	}
	sets, err := podSets(r, pods)
	if err != nil {
		return err
	}
	parameters := map[string]any{}
	for key, value := range r.Group.External.Parameters {
		parameters[key] = value
	}
	var refs []any
	var objects []client.Object
	for k, set := range sets {
		template := &corev1.PodTemplate{ObjectMeta: metaOf(r), Template: set.template}
		template.Name = templateName(request.GetName(), k)
		objects = append(objects, template)
		ref := map[string]any{"name": template.Name}
		refs = append(refs, map[string]any{"podTemplateRef": ref, "count": int64(set.count)})
	}
	request.Object["spec"] = map[string]any{
		"provisioningClassName": r.Group.External.Class,
		"parameters":            parameters,
		"podSets":               refs,
	}
	for _, o := range append(objects, request) {
		if err := p.client.Create(ctx, o); client.IgnoreAlreadyExists(err) != nil {
			return apiError(err)
		}
	}
	return nil
}

// annotatePods tells Cluster Autoscaler which pods use the capacity of a request, and returns them.
func (p *ProvisioningRequests) annotatePods(ctx context.Context, r cloud.LaunchRequest, request string) (
	pods []*corev1.Pod, err error,
) {
	for _, ref := range r.Pods {
		pod, err := p.patchPod(ctx, ref, func(pod *metav1.ObjectMeta) {
			metav1.SetMetaDataAnnotation(pod, consumeAnnotation, request)
			metav1.SetMetaDataAnnotation(pod, classAnnotation, r.Group.External.Class)
		})
		if err != nil {
			return nil, err
		}
		pods = append(pods, pod)
	}
	return pods, nil
}

// patchPod changes the annotations of a pod. It fails with ErrStale if the pod was deleted.
func (p *ProvisioningRequests) patchPod(ctx context.Context, ref cloud.Pod, change func(*metav1.ObjectMeta)) (
	pod *corev1.Pod, err error,
) {
	err = retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		pod = &corev1.Pod{}
		if err := p.client.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, pod); err != nil {
			return err
		}
		old := pod.DeepCopy()
		change(&pod.ObjectMeta)
		if string(pod.UID) != ref.UID || maps.Equal(old.Annotations, pod.Annotations) {
			return nil
		}
		return p.client.Patch(ctx, pod, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{}))
	})
	switch {
	case client.IgnoreNotFound(err) != nil:
		return nil, fmt.Errorf("annotate pod %s/%s: %w", ref.Namespace, ref.Name, apiError(err))
	case err != nil || string(pod.UID) != ref.UID:
		return nil, deletedError(ref)
	}
	return pod, nil
}

// isOwnedBy reports whether an object has this owner and is not being deleted.
func isOwnedBy(o metav1.Object, uid string) bool {
	for _, ref := range o.GetOwnerReferences() {
		if string(ref.UID) == uid {
			return o.GetDeletionTimestamp() == nil
		}
	}
	return false
}

// Withdraw deletes the ProvisioningRequest, its PodTemplates and the annotations of the pods that still wait.
func (p *ProvisioningRequests) Withdraw(ctx context.Context, r cloud.LaunchRequest) error {
	meta := metaOf(r)
	err := p.client.Delete(ctx, newRequest(meta))
	if client.IgnoreNotFound(err) != nil && !apimeta.IsNoMatchError(err) {
		return fmt.Errorf("delete ProvisioningRequest %s/%s: %w", meta.Namespace, meta.Name, err)
	}
	for k := range maxPodSets { // They were created in this order, so the first missing one ends the list.
		template := metav1.ObjectMeta{Namespace: meta.Namespace, Name: templateName(meta.Name, k)}
		err := p.client.Delete(ctx, &corev1.PodTemplate{ObjectMeta: template})
		if apierrors.IsNotFound(err) {
			break
		}
		if err != nil {
			return fmt.Errorf("delete PodTemplate %s/%s: %w", template.Namespace, template.Name, err)
		}
	}
	for _, ref := range r.Pods {
		if !ref.Waiting {
			continue
		}
		_, err := p.patchPod(ctx, ref, func(pod *metav1.ObjectMeta) {
			if pod.Annotations[consumeAnnotation] == meta.Name { // The pod may belong to a later request by now.
				delete(pod.Annotations, consumeAnnotation)
				delete(pod.Annotations, classAnnotation)
			}
		})
		if err != nil && !errors.Is(err, cloud.ErrStale) {
			return err
		}
	}
	return nil
}

// metaOf returns the metadata of the ProvisioningRequest for r. The token makes its name unique for each attempt and
// group.
func metaOf(r cloud.LaunchRequest) metav1.ObjectMeta {
	namespace, name, _ := strings.Cut(r.CapacityRequest, "/")
	const tokenLength = 8 // This is enough, because the name of the CapacityRequest includes the attempt.
	return metav1.ObjectMeta{
		Namespace: namespace,
		Name:      name + "-" + r.Token[:min(len(r.Token), tokenLength)],
		Labels:    map[string]string{managedBy: manager, groupLabel: r.Group.Name},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: ownerAPIVersion,
			Kind:       ownerKind,
			Name:       name,
			UID:        types.UID(r.CapacityRequestUID),
		}},
	}
}

func templateName(request string, k int) string { return request + "-" + strconv.Itoa(k) }
