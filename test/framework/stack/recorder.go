package stack

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"
)

// Recorder uses watches to record when pods were bound and when nodes advertised their GPUs. It also records which pods were ever
// Unschedulable, or were nominated for a node before they were bound.
type Recorder struct {
	mu            sync.Mutex
	bound         map[string]Binding // The key is the pod's namespace/name.
	usable        map[string]time.Time
	unschedulable map[string]bool
	nominated     map[string]bool
}

// Binding is a bound pod, with the time at which the watch showed the binding.
type Binding struct {
	Namespace, Pod, Cluster, Node string
	At                            time.Time
}

// Record starts to record until ctx ends. It returns after the initial lists.
func (s *Stack) Record(ctx context.Context) (*Recorder, error) {
	r := &Recorder{
		bound:         map[string]Binding{},
		usable:        map[string]time.Time{},
		unschedulable: map[string]bool{},
		nominated:     map[string]bool{},
	}
	factory := informers.NewSharedInformerFactory(s.Kube, 0)
	pods, nodes := factory.Core().V1().Pods().Informer(), factory.Core().V1().Nodes().Informer()
	if _, err := pods.AddEventHandler(handler(r.pod)); err != nil {
		return nil, fmt.Errorf("watch pods: %w", err)
	}
	if _, err := nodes.AddEventHandler(handler(r.node)); err != nil {
		return nil, fmt.Errorf("watch nodes: %w", err)
	}
	factory.Start(ctx.Done())
	for kind, ok := range factory.WaitForCacheSync(ctx.Done()) {
		if !ok {
			return nil, fmt.Errorf("watch %s: %w", kind, ctx.Err())
		}
	}
	return r, nil
}

func handler[T any](record func(T)) cache.ResourceEventHandler {
	handle := func(o any) {
		if t, ok := o.(T); ok {
			record(t)
		}
	}
	return cache.ResourceEventHandlerFuncs{AddFunc: handle, UpdateFunc: func(_, o any) { handle(o) }}
}

func (r *Recorder) pod(p *corev1.Pod) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := p.Namespace + "/" + p.Name
	if _, known := r.bound[key]; p.Spec.NodeName != "" && !known {
		r.bound[key] = Binding{p.Namespace, p.Name, p.Labels["ray.io/cluster"], p.Spec.NodeName, time.Now()}
	}
	if p.Spec.NodeName == "" && p.Status.NominatedNodeName != "" {
		r.nominated[key] = true
	}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Reason == corev1.PodReasonUnschedulable {
			r.unschedulable[key] = true
		}
	}
}

func (r *Recorder) node(n *corev1.Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	gpus := n.Status.Allocatable["nvidia.com/gpu"]
	if _, known := r.usable[n.Name]; !known && gpus.Value() > 0 && nodeReady(n) {
		r.usable[n.Name] = time.Now()
	}
}

// Bound returns the bound pods of a RayCluster.
func (r *Recorder) Bound(namespace, cluster string) []Binding {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []Binding
	for _, b := range r.bound {
		if b.Namespace == namespace && b.Cluster == cluster {
			out = append(out, b)
		}
	}
	return out
}

// BoundNamed returns the bound pods whose names have a prefix.
func (r *Recorder) BoundNamed(prefix string) []Binding {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []Binding
	for _, b := range r.bound {
		if strings.HasPrefix(b.Pod, prefix) {
			out = append(out, b)
		}
	}
	return out
}

// LastUsable returns when the last GPU node became usable.
func (r *Recorder) LastUsable() (at time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.usable {
		if t.After(at) {
			at = t
		}
	}
	return at
}

// Unschedulable reports whether a pod ever had the reason Unschedulable, for which other autoscalers add nodes.
func (r *Recorder) Unschedulable(namespace, pod string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unschedulable[namespace+"/"+pod]
}

// Nominated reports whether a pod was ever nominated for a node before it was bound.
func (r *Recorder) Nominated(namespace, pod string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.nominated[namespace+"/"+pod]
}

// Span returns the times of the first and last binding.
func Span(binds []Binding) (first, last time.Time) {
	for _, b := range binds {
		if first.IsZero() || b.At.Before(first) {
			first = b.At
		}
		if b.At.After(last) {
			last = b.At
		}
	}
	return first, last
}
