package stack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Growth records every size of the first worker group of a RayCluster, and every CapacityRequest in its namespace. It
// uses watches, because polling would miss a size that capmgr lowers and soon restores.
type Growth struct {
	client  client.Client
	cluster client.ObjectKey

	mu         sync.Mutex
	sizes      []groupSize      // sizes is in the order in which the sizes were written.
	generation int64            // generation is the last generation of the RayCluster that was seen.
	requests   map[string]int32 // requests maps the name of each CapacityRequest to its number of nodes.
	broken     error            // broken is set if a watch has ended early.
}

type groupSize struct{ replicas, maxReplicas int32 }

func (s groupSize) String() string { return fmt.Sprintf("%d/%d", s.replicas, s.maxReplicas) }

// RecordGrowth records until ctx ends. Call it before the worker group starts to grow.
func (s *Stack) RecordGrowth(ctx context.Context, cluster client.ObjectKey) (*Growth, error) {
	g := &Growth{client: s.Client, cluster: cluster, requests: map[string]int32{}}
	for _, list := range []client.ObjectList{&rayv1.RayClusterList{}, &v1alpha1.CapacityRequestList{}} {
		// The watch continues exactly where this list ends, so that no change is missed.
		if err := s.Client.List(ctx, list, client.InNamespace(cluster.Namespace)); err != nil {
			return nil, fmt.Errorf("list %T: %w", list, err)
		}
		_ = meta.EachListItem(list, func(o runtime.Object) error { g.record(o); return nil })
		w, err := s.Client.Watch(ctx, list, &client.ListOptions{
			Namespace: cluster.Namespace, Raw: &metav1.ListOptions{ResourceVersion: list.GetResourceVersion()},
		})
		if err != nil {
			return nil, fmt.Errorf("watch %T: %w", list, err)
		}
		go g.follow(w)
	}
	return g, nil
}

func (g *Growth) follow(w watch.Interface) {
	defer w.Stop()
	err := errors.New("a watch has ended")
	for event := range w.ResultChan() {
		if event.Type == watch.Error {
			err = apierrors.FromObject(event.Object)
			break
		}
		g.record(event.Object)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.broken = err
}

func (g *Growth) record(o runtime.Object) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch o := o.(type) {
	case *rayv1.RayCluster:
		if o.Name == g.cluster.Name {
			group := o.Spec.WorkerGroupSpecs[0]
			size := groupSize{ptr.Deref(group.Replicas, 0), ptr.Deref(group.MaxReplicas, 0)}
			g.sizes, g.generation = slices.Compact(append(g.sizes, size)), o.Generation
		}
	case *v1alpha1.CapacityRequest:
		var nodes int32
		for _, n := range o.Spec.Nodes {
			nodes += n.Count
		}
		g.requests[o.Name] = nodes
	}
}

// CheckOnePurchase returns an error unless the worker group has grown to a number of workers, each on its own node,
// with a single CapacityRequest. It is also an error if replicas was ever lowered, or if maxReplicas was ever below
// that number, because Ray then cancels workers that it has asked for.
func (g *Growth) CheckOnePurchase(ctx context.Context, workers int32) error {
	return g.check(ctx, workers, func() int { return 1 })
}

// CheckOnePurchaseForEachRaise is like CheckOnePurchase, but allows a further CapacityRequest each time that replicas was
// raised again. Ray's autoscaler asks in two steps if it happens to look at a program that is halfway through creating its
// actors.
func (g *Growth) CheckOnePurchaseForEachRaise(ctx context.Context, workers int32) error {
	return g.check(ctx, workers, func() int {
		asked := map[int32]bool{}
		for _, size := range g.sizes {
			asked[size.replicas] = true
		}
		delete(asked, 0)
		return len(asked)
	})
}

// check does the work of CheckOnePurchase and its variant. It calls maxRequests once the record is complete, with the lock held.
func (g *Growth) check(ctx context.Context, workers int32, maxRequests func() int) error {
	if err := g.catchUp(ctx); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var errs []error
	var nodes int32
	for _, n := range g.requests {
		nodes += n
	}
	if nodes != workers || len(g.requests) > maxRequests() {
		errs = append(errs, fmt.Errorf("got CapacityRequests with these numbers of nodes: %v; want at most %d, with %d nodes in total",
			g.requests, maxRequests(), workers))
	}
	grew := slices.IsSortedFunc(g.sizes, func(a, b groupSize) int { return int(a.replicas - b.replicas) })
	limited := slices.ContainsFunc(g.sizes, func(s groupSize) bool { return s.maxReplicas < workers })
	if !grew || limited || g.sizes[len(g.sizes)-1].replicas != workers {
		errs = append(errs, fmt.Errorf("replicas/maxReplicas changed as follows: %v; want both to reach and keep %d",
			g.sizes, workers))
	}
	return errors.Join(errs...)
}

// catchUp waits until the record includes the present state of the cluster, unless the RayCluster is gone.
func (g *Growth) catchUp(ctx context.Context) error {
	cluster, requests := &rayv1.RayCluster{}, &v1alpha1.CapacityRequestList{}
	if err := g.client.Get(ctx, g.cluster, cluster); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("get the RayCluster: %w", err)
	}
	if err := g.client.List(ctx, requests, client.InNamespace(g.cluster.Namespace)); err != nil {
		return fmt.Errorf("list CapacityRequests: %w", err)
	}
	for k := range requests.Items {
		g.record(&requests.Items[k])
	}
	return poll(ctx, "the watch to show the latest RayCluster", func(context.Context) (bool, error) {
		g.mu.Lock()
		defer g.mu.Unlock()
		return g.generation >= cluster.Generation, g.broken
	})
}

// String returns the record for logs.
func (g *Growth) String() string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return fmt.Sprintf("replicas/maxReplicas: %v; nodes by CapacityRequest: %v", g.sizes, g.requests)
}
