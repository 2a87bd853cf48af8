package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/owners"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// ownerReader reads the metadata of the owners of pods. It reads each owner only once.
type ownerReader struct {
	client cluster
	read   map[types.UID]*metav1.PartialObjectMetadata // An entry is nil if the owner is gone or hidden from the user.
	table  kinds.Table                                 // This is nil until workloadKinds is called.
}

func newOwnerReader(c cluster) *ownerReader {
	return &ownerReader{client: c, read: map[types.UID]*metav1.PartialObjectMetadata{}}
}

// workloadKinds returns the workload kinds that the manager knows. Many users may not read the manager's configuration, so it
// falls back to the built-in kinds after any error.
func (r *ownerReader) workloadKinds() kinds.Table {
	if r.table == nil {
		r.table = kinds.BuiltIn()
		if config, err := r.client.config(); err == nil {
			r.table = r.table.With(config.WorkloadKinds)
		}
	}
	return r.table
}

// ownersOf returns the owners of a pod, from its controller upward, as far as the user may read them.
func (r *ownerReader) ownersOf(ctx context.Context, pod *corev1.Pod) ([]*metav1.PartialObjectMetadata, error) {
	return owners.Walk(pod, func(ref *metav1.OwnerReference) (*metav1.PartialObjectMetadata, error) {
		if o, known := r.read[ref.UID]; known {
			return o, nil
		}
		kind, o := schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind), &metav1.PartialObjectMetadata{}
		o.SetGroupVersionKind(kind)
		switch err := r.client.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: ref.Name}, o); {
		case isHidden(err), meta.IsNoMatchError(err):
			o = nil
		case err != nil:
			return nil, fmt.Errorf("get %s %s/%s: %w", strings.ToLower(ref.Kind), pod.Namespace, ref.Name, err)
		default:
			o.SetGroupVersionKind(kind)
		}
		r.read[ref.UID] = o
		return o, nil
	})
}

// queueOf returns the queue of a pod that is scheduled alone. It reads the labels of the pod and its owners.
func (r *ownerReader) queueOf(pod *corev1.Pod, chain []*metav1.PartialObjectMetadata) string {
	isWrapper := func(o *metav1.PartialObjectMetadata) bool {
		row := r.workloadKinds()[o.GroupVersionKind().GroupKind()]
		return row != nil && row.Wrapper
	}
	queue := func(o *metav1.PartialObjectMetadata) string { return ray.Queue(o.Labels) }
	return cmp.Or(owners.ByPrecedence(chain, isWrapper, queue, ray.Queue(pod.Labels))...)
}

// gangObjectOf returns the object that carries the status of a pod's gang. This is one of the pod's owners, or its KAI
// Scheduler PodGroup. It returns nil if there is none.
func (r *ownerReader) gangObjectOf(
	ctx context.Context, pod *corev1.Pod, chain []*metav1.PartialObjectMetadata,
) (*metav1.PartialObjectMetadata, error) {
	hasStatus := func(o *metav1.PartialObjectMetadata) bool { return o.Annotations[v1alpha1.StatusAnnotation] != "" }
	if k := slices.IndexFunc(chain, hasStatus); k >= 0 {
		return chain[k], nil
	}
	if name := pod.Annotations[v1alpha1.PodGroupAnnotation]; name != "" {
		group, err := getMetadata(ctx, r.client, kinds.PodGroup, pod.Namespace, name)
		switch {
		case err == nil && hasStatus(group):
			return group, nil
		case err != nil && !isHidden(err) && !meta.IsNoMatchError(err):
			return nil, err
		}
	}
	return nil, nil // Most pods have no such object.
}

func getMetadata(
	ctx context.Context, c client.Client, kind schema.GroupKind, namespace, name string,
) (*metav1.PartialObjectMetadata, error) {
	o := &metav1.PartialObjectMetadata{}
	mapping, err := c.RESTMapper().RESTMapping(kind)
	if err == nil {
		o.SetGroupVersionKind(mapping.GroupVersionKind)
		err = c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o)
		o.SetGroupVersionKind(mapping.GroupVersionKind)
	}
	if err != nil {
		return nil, fmt.Errorf("get %s %s/%s: %w", strings.ToLower(kind.Kind), namespace, name, err)
	}
	return o, nil
}

// ofOwner returns the status of an object of any kind. If the object has no status itself, it returns the statuses of the gangs
// and pods that it owns.
func ofOwner(ctx context.Context, c cluster, namespace string, target Target) ([]plan.Status, error) {
	kind, err := groupKindOfTarget(c, target.Kind)
	if err != nil {
		return nil, err
	}
	o, err := getMetadata(ctx, c, kind, namespace, target.Name)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("%s %s/%s", strings.ToLower(kind.Kind), namespace, target.Name)
	reader := newOwnerReader(c)
	if o.Annotations[v1alpha1.StatusAnnotation] != "" {
		v, err := stored(o.GroupVersionKind(), o)
		if err == nil && v.Reason != plan.Finished {
			err = cmp.Or(reader.checkUnfinished(ctx, o, what), reader.checkHasPods(ctx, o, what))
		}
		return []plan.Status{v}, err
	}
	below, err := reader.podsBelow(ctx, o, what)
	if err != nil {
		return nil, err
	}
	all, pods, err := reader.statusesOfPods(ctx, below, o, what)
	switch {
	case err != nil:
		return nil, err
	case len(all)+len(pods) == 0:
		return nil, errNoPods(what)
	case len(pods) == 0:
		return all, nil
	}
	v := plan.ForController(refOf(o.GroupVersionKind(), o), pods)
	if names := schedulersOf(below); len(names) > 1 && v.Reason != plan.UnmanagedPods { // That status already names the scheduler.
		v.Message = v.Message.And("it is split between schedulers: %s", strings.Join(names, " and "))
	}
	if v.Provisional {
		return nil, errPodsWithoutStatus(what, v.Message, below)
	}
	return append(all, v), nil
}

// schedulersOf returns the sorted scheduler names of some pods. It counts kai-scheduler as capmgr, because capmgr also answers
// to that name.
func schedulersOf(pods []*corev1.Pod) []string {
	names := map[string]bool{}
	for _, p := range pods {
		names[strings.Replace(p.Spec.SchedulerName, "kai-scheduler", "capmgr", 1)] = true
	}
	return slices.Sorted(maps.Keys(names))
}

func errNoPods(what string) error {
	return fmt.Errorf("%s has no pods that wait or run: it may be suspended, or about to create them. See its status and events", what)
}

// checkHasPods returns an error if a workload has no pods, because the manager does not update its status annotation until it
// has pods again. A PodGroup is exempt, because it is a gang even without pods. If the pods cannot be listed, the annotation is
// trusted.
func (r *ownerReader) checkHasPods(ctx context.Context, o *metav1.PartialObjectMetadata, what string) error {
	if pods, err := r.podsBelow(ctx, o, what); err == nil && len(pods) == 0 && o.Kind != kinds.PodGroup.Kind {
		return errNoPods(what)
	}
	return nil
}

// checkUnfinished returns an error if a workload has finished. Its annotation is then out of date, because the manager stops
// updating it when the last pod has ended.
func (r *ownerReader) checkUnfinished(ctx context.Context, o *metav1.PartialObjectMetadata, what string) error {
	u := &unstructured.Unstructured{}
	u.SetGroupVersionKind(o.GroupVersionKind())
	if err := r.client.Get(ctx, client.ObjectKeyFromObject(o), u); err != nil {
		return fmt.Errorf("get %s: %w", what, err)
	}
	if end := r.workloadKinds().End(u); end != nil {
		return errFinished(what, end.State)
	}
	return nil
}

// podsBelow returns the unfinished pods that an object owns, directly or indirectly.
func (r *ownerReader) podsBelow(ctx context.Context, top *metav1.PartialObjectMetadata, what string) (pods []*corev1.Pod, _ error) {
	list := &corev1.PodList{}
	if err := r.client.List(ctx, list, client.InNamespace(top.Namespace)); err != nil {
		return nil, fmt.Errorf("list the pods of %s: %w", what, err)
	}
	for k := range list.Items {
		p := &list.Items[k]
		if p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed {
			continue
		}
		chain, err := r.ownersOf(ctx, p)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(chain, func(o *metav1.PartialObjectMetadata) bool { return o.UID == top.UID }) {
			pods = append(pods, p)
		}
	}
	return pods, nil
}

// statusesOfPods returns the statuses for the pods of an object. Pods in a gang contribute the gang's status, once per gang.
// Each other pod contributes the status in its own condition.
func (r *ownerReader) statusesOfPods(
	ctx context.Context, below []*corev1.Pod, top *metav1.PartialObjectMetadata, what string,
) (gangs []plan.Status, pods []*plan.Status, _ error) {
	field := "spec.schedulerName in its pod templates"
	if top.GroupVersionKind().GroupKind() == kinds.TrainJob {
		field = "webhook.scheduleByQueueLabel in the configuration to true, or spec.schedulerName in its training runtime"
	}
	for _, p := range below {
		chain, err := r.ownersOf(ctx, p)
		if err != nil {
			return nil, nil, err
		}
		v, isGang, err := r.statusOf(ctx, p, chain, what, field)
		switch {
		case err != nil:
			return nil, nil, err
		case !isGang:
			v.Provisional = v.Reason == ""
			pods = append(pods, &v)
		case !slices.ContainsFunc(gangs, func(s plan.Status) bool { return s.Gang == v.Gang }):
			gangs = append(gangs, v)
		}
	}
	return gangs, pods, nil
}

// statusOf returns the status of a pod's gang, or the status in the pod's own condition if it is not part of a gang. field
// names the setting in which users choose the scheduler, for the error message.
func (r *ownerReader) statusOf(
	ctx context.Context, pod *corev1.Pod, chain []*metav1.PartialObjectMetadata, what, field string,
) (v plan.Status, isGang bool, _ error) {
	gang, err := r.gangObjectOf(ctx, pod, chain)
	switch {
	case err != nil:
		return v, false, err
	case gang != nil:
		v, err = stored(gang.GroupVersionKind(), gang)
		return v, true, err
	case pod.Spec.SchedulerName == corev1.DefaultSchedulerName && pod.Spec.NodeName == "":
		return v, false, errForKubeScheduler(what, field)
	}
	v = onPod(pod, r.queueOf(pod, chain))
	err = addDetails(&v, pod)
	return v, false, err
}

// groupKindOfTarget resolves the type of a target. It is either a built-in kind, or a name of the form TYPE.GROUP that the API
// server knows.
func groupKindOfTarget(c client.Client, name string) (schema.GroupKind, error) {
	resource, group, hasGroup := strings.Cut(name, ".")
	if !hasGroup {
		k, err := findKind(name)
		return schema.GroupKind{Group: k.group, Kind: k.kind}, err
	}
	kind, err := c.RESTMapper().KindFor(schema.GroupVersionResource{Group: group, Resource: resource})
	if err != nil {
		return schema.GroupKind{}, fmt.Errorf("find the kind %s: %w", name, err)
	}
	return kind.GroupKind(), nil
}
