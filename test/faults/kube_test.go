package faults

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// kube is the client for pods, nodes and ConfigMaps. It panics for calls that the executor does not make.
type kube struct {
	kubernetes.Interface
	l *process
}

func (k kube) CoreV1() corev1client.CoreV1Interface { return core{l: k.l} }

type core struct {
	corev1client.CoreV1Interface
	l *process
}

func (c core) Pods(namespace string) corev1client.PodInterface {
	return podAPI{l: c.l, namespace: namespace}
}
func (c core) ConfigMaps(string) corev1client.ConfigMapInterface { return configMaps{l: c.l} }
func (c core) Nodes() corev1client.NodeInterface                 { return nodeAPI{l: c.l} }

type podAPI struct {
	corev1client.PodInterface
	l         *process
	namespace string
}

var (
	anything       = schema.GroupResource{Resource: "objects"}
	errUnavailable = apierrors.NewServiceUnavailable("the API server is unavailable")
	errConflict    = apierrors.NewConflict(anything, "x", nil)
)

func notFound(name string) error { return apierrors.NewNotFound(anything, name) }

// locked returns effect with the lock held.
func (l *process) locked(effect func() error) func() error {
	return func() (err error) {
		l.w.locked(func() { err = effect() })
		return err
	}
}

func (a podAPI) Bind(ctx context.Context, b *corev1.Binding, options metav1.CreateOptions) error {
	w := a.l.w
	return a.l.callAPI(ctx, "bind "+b.Name+" "+b.Target.Name, true, errConflict, a.l.locked(func() error {
		p := w.pods.get(a.namespace + "/" + b.Name)
		switch {
		case p == nil:
			return notFound(b.Name)
		case p.UID != b.UID || p.Spec.NodeName != "" || p.DeletionTimestamp != nil:
			return apierrors.NewConflict(anything, b.Name, nil)
		case len(p.Spec.SchedulingGates) > 0: // a gate cannot be added later, so the manager knew of it
			w.violation("binding %s, which has a scheduling gate", p.Name)
			return apierrors.NewConflict(anything, b.Name, nil)
		case w.bindsForbidden[gangNameOf(p)] && p.Labels[ray.GroupLabel] != ray.HeadGroup: // the policy admits the head
			return apierrors.NewForbidden(anything, b.Name, errors.New("no"))
		case len(options.DryRun) > 0:
			return nil
		}
		w.judged(queueOf(p), func() {
			p = w.pods.edit(p, func(p *corev1.Pod) {
				if setRunning(p, b.Target.Name, b.Annotations); w.isReplica(p) {
					setReady(p, corev1.ConditionFalse)
				}
			})
		})
		w.logLocked("bound %s to %s", p.Name, p.Spec.NodeName)
		w.checkBind(p)
		return nil
	}))
}

// setRunning changes a pod as the API server and the kubelet do after a bind.
func setRunning(p *corev1.Pod, node string, annotations map[string]string) {
	p.Spec.NodeName = node
	for k, v := range annotations {
		metav1.SetMetaDataAnnotation(&p.ObjectMeta, k, v)
	}
	p.Status.Phase = corev1.PodRunning
	for _, kind := range []corev1.PodConditionType{corev1.PodScheduled, corev1.PodReady} {
		p.Status.Conditions = append(p.Status.Conditions, corev1.PodCondition{
			Type: kind, Status: corev1.ConditionTrue, LastTransitionTime: now(),
		})
	}
}

func (a podAPI) EvictV1(ctx context.Context, e *policyv1.Eviction) error {
	return a.evict(ctx, e.Name, *e.DeleteOptions, true)
}

func (a podAPI) Delete(ctx context.Context, name string, o metav1.DeleteOptions) error {
	return a.evict(ctx, name, o, false)
}

func (a podAPI) evict(ctx context.Context, name string, o metav1.DeleteOptions, respectsBudgets bool) error {
	w := a.l.w
	w.locked(func() { w.notePreemption(w.pods.get(a.namespace + "/" + name)) })
	return a.l.callAPI(ctx, "evict "+name, true, nil, a.l.locked(func() error {
		p := w.pods.get(a.namespace + "/" + name)
		switch {
		case p == nil:
			return notFound(name)
		case p.UID != *o.Preconditions.UID:
			return apierrors.NewConflict(anything, name, nil)
		case respectsBudgets && w.hasBudget(gangNameOf(p)):
			err := apierrors.NewTooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 0)
			err.ErrStatus.Details.Causes = append(err.ErrStatus.Details.Causes,
				metav1.StatusCause{Type: policyv1.DisruptionBudgetCause})
			return err
		}
		w.logLocked("evicted %s", p.Name)
		w.checkEvict(p)
		w.noteTaken(p)
		if isHolder(p) {
			w.checkUnused(p)
		}
		w.deletePod(p)
		return nil
	}))
}

func (a podAPI) Get(ctx context.Context, name string, _ metav1.GetOptions) (*corev1.Pod, error) {
	out := &corev1.Pod{}
	return out, a.l.callAPI(ctx, "get pod "+name, false, nil, a.l.locked(func() error {
		p := a.l.w.pods.get(a.namespace + "/" + name)
		if p == nil {
			return notFound(name)
		}
		p.DeepCopyInto(out)
		return nil
	}))
}

func (a podAPI) List(ctx context.Context, o metav1.ListOptions) (*corev1.PodList, error) {
	out := &corev1.PodList{}
	if cluster, is := strings.CutPrefix(o.LabelSelector, ray.ClusterLabel+"="); is {
		return out, a.l.callAPI(ctx, "list "+cluster, false, nil, a.l.locked(func() error {
			for _, p := range a.l.w.pods.list() {
				if p.Labels[ray.ClusterLabel] == cluster {
					out.Items = append(out.Items, *p)
				}
			}
			return nil
		}))
	}
	node := strings.TrimPrefix(o.FieldSelector, "spec.nodeName=")
	return out, a.l.callAPI(ctx, "list "+node, false, nil, a.l.locked(func() error {
		for _, p := range a.l.w.podsOn(node) {
			out.Items = append(out.Items, *p)
		}
		return nil
	}))
}

// Patch writes statuses, which the simulation does not use.
func (a podAPI) Patch(
	ctx context.Context, name string, _ types.PatchType, _ []byte, _ metav1.PatchOptions, _ ...string,
) (*corev1.Pod, error) {
	return nil, a.l.callAPI(ctx, "annotate "+name, true, errConflict, func() error { return nil })
}

type nodeAPI struct {
	corev1client.NodeInterface
	l *process
}

func (a nodeAPI) Get(ctx context.Context, name string, _ metav1.GetOptions) (n *corev1.Node, err error) {
	return n, a.l.callAPI(ctx, "get node "+name, false, nil, a.l.locked(func() error {
		n = a.l.w.nodes.get("/" + name)
		if n == nil {
			return notFound(name)
		}
		return nil
	}))
}

func (a nodeAPI) List(ctx context.Context, _ metav1.ListOptions) (*corev1.NodeList, error) {
	out := &corev1.NodeList{}
	return out, a.l.callAPI(ctx, "list nodes", false, nil, a.l.locked(func() error {
		for _, n := range a.l.w.nodes.list() {
			out.Items = append(out.Items, *n)
		}
		return nil
	}))
}

func (a nodeAPI) Patch(
	ctx context.Context, name string, _ types.PatchType, data []byte, _ metav1.PatchOptions, _ ...string,
) (*corev1.Node, error) {
	return nil, a.l.callAPI(ctx, "taint "+name, true, errConflict, a.l.locked(func() error {
		var patch struct {
			Metadata struct{ ResourceVersion string }
			Spec     struct{ Taints []corev1.Taint }
		}
		if err := json.Unmarshal(data, &patch); err != nil {
			return err
		}
		n := a.l.w.nodes.get("/" + name)
		switch {
		case n == nil:
			return notFound(name)
		case n.ResourceVersion != patch.Metadata.ResourceVersion:
			return apierrors.NewConflict(anything, name, nil)
		}
		a.l.w.nodes.edit(n, func(n *corev1.Node) { n.Spec.Taints = patch.Spec.Taints })
		a.l.w.logLocked("taints of %s: %v", name, patch.Spec.Taints)
		return nil
	}))
}
