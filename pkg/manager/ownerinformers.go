package manager

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// ownerInformers runs an informer for each kind that the cache asks for. These are the kinds that own pods, and KAI Scheduler's PodGroups.
type ownerInformers struct {
	cache     *state.Cache
	needed    <-chan struct{}
	discovery discovery.DiscoveryInterface
	dynamic   dynamic.Interface
	metadata  metadata.Interface
	log       logr.Logger

	// synced becomes true once every kind that was needed at the start has been tried.
	synced atomic.Bool
	// problems has the last error that was logged for each kind, so that it is not logged again.
	problems map[schema.GroupKind]string

	mu     sync.Mutex
	stores map[schema.GroupKind]toolscache.Store
}

const (
	// ownerRetryInterval is how often kinds that could not be watched are tried again, in case a CRD or a permission has been added.
	ownerRetryInterval = 30 * time.Second
	// ownerSyncTimeout limits how long one kind can delay the other kinds and the start of the manager.
	ownerSyncTimeout = 20 * time.Second
)

var errNotServed = errors.New("the API server does not serve it")

// newOwnerInformers must be called before any object is added to the cache.
func newOwnerInformers(c *state.Cache, rc *rest.Config, metadataClient metadata.Interface) (*ownerInformers, error) {
	dynamicClient, err := dynamic.NewForConfig(rc)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", rc.Host, err)
	}
	discoveryClient, err := discovery.NewDiscoveryClientForConfig(rc)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", rc.Host, err)
	}
	return &ownerInformers{
		cache:     c,
		needed:    c.NeededKinds(),
		discovery: discoveryClient,
		dynamic:   dynamicClient,
		metadata:  metadataClient,
		log:       ctrl.Log.WithName("owners"),
		problems:  map[schema.GroupKind]string{},
		stores:    map[schema.GroupKind]toolscache.Store{},
	}, nil
}

// run starts an informer whenever the cache needs a new kind, until ctx is done.
func (o *ownerInformers) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	retry := time.NewTicker(ownerRetryInterval)
	defer retry.Stop()
	tried := map[schema.GroupKind]bool{} // This has the kinds that have failed since the last tick.
	for ctx.Err() == nil {
		needed := o.cache.KindsIn(state.Needed)
		if k := slices.IndexFunc(needed, func(kind schema.GroupKind) bool { return !tried[kind] }); k >= 0 {
			tried[needed[k]] = !o.try(ctx, needed[k], &running)
			continue // The objects of this kind may have owners of further kinds.
		}
		o.synced.Store(true)
		select {
		case <-ctx.Done():
		case <-o.needed:
		case <-retry.C:
			clear(tried)
			for _, kind := range o.cache.KindsIn(state.Unreadable) {
				if o.isKnown(kind) {
					o.try(ctx, kind, &running)
				}
			}
		}
	}
}

// isKnown reports whether a kind is built in or configured, so that capmgr is expected to read it. Only such kinds are tried
// again after they were found to be unreadable.
func (o *ownerInformers) isKnown(kind schema.GroupKind) bool {
	return o.cache.Kinds()[kind] != nil || o.cache.Kinds().IsGang(kind)
}

// try starts the informer of a kind, tells the cache the result, and reports whether it succeeded. After a transient error, the
// kind stays needed and the pods that it owns keep waiting.
func (o *ownerInformers) try(ctx context.Context, kind schema.GroupKind, running *sync.WaitGroup) bool {
	err := guard.Run("watch "+kind.String(), func() error { return o.start(ctx, kind, running) })
	if err == nil {
		delete(o.problems, kind)
		return true
	}
	unreadable := errors.Is(err, errNotServed) || apierrors.IsForbidden(err) || apierrors.IsMethodNotSupported(err)
	if unreadable {
		o.cache.SetWatchState(kind, state.Unreadable)
	}
	switch {
	case ctx.Err() != nil, o.problems[kind] == err.Error():
	case !unreadable:
		o.log.Error(err, "Failed to watch a kind; pods below its objects wait", "kind", kind.String())
	case apierrors.IsForbidden(err) && o.isKnown(kind):
		o.log.Error(err, "Ignoring the gangs and labels of a kind; add it to the chart value workloadResources",
			"kind", kind.String())
	default:
		o.log.Info("Ignoring the labels of a kind of owners", "kind", kind.String(), "reason", err.Error())
	}
	o.problems[kind] = err.Error()
	return false
}

// start starts the informer of a kind, and returns once the cache has all its objects. The informer runs until ctx is done or
// the API server stops serving the kind.
func (o *ownerInformers) start(ctx context.Context, kind schema.GroupKind, running *sync.WaitGroup) error {
	resource, err := o.resourceOf(kind)
	if err != nil {
		return err
	}
	starting, cancel := context.WithTimeout(ctx, ownerSyncTimeout)
	defer cancel()
	if _, err := o.metadata.Resource(resource).List(starting, metav1.ListOptions{Limit: 1}); err != nil {
		return fmt.Errorf("list %s: %w", resource.GroupResource(), err)
	}
	informer := metadatainformer.NewFilteredMetadataInformer(o.metadata, resource, "", 0, nil, nil).Informer()
	if o.cache.Kinds().IsGang(kind) {
		informer = dynamicinformer.NewFilteredDynamicInformer(o.dynamic, resource, "", 0, nil, nil).Informer()
	}
	watching, stop := context.WithCancel(ctx)
	registration, err := informer.AddEventHandler(guardedHandler{o.cache.Objects()})
	err = errors.Join(err, informer.SetTransform(guardedTransform(o.trim(kind.WithVersion(resource.Version)))),
		informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *toolscache.Reflector, err error) {
			if apierrors.IsNotFound(err) { // The CRD was deleted, or no longer serves this version.
				stop()
				return
			}
			toolscache.DefaultWatchErrorHandler(ctx, r, err)
		}))
	if err != nil {
		stop()
		return fmt.Errorf("watch %s: %w", resource.GroupResource(), err)
	}
	stopped := make(chan struct{})
	running.Go(func() {
		defer close(stopped)
		informer.RunWithContext(watching)
	})
	if !toolscache.WaitForCacheSync(starting.Done(), registration.HasSynced) {
		stop()
		<-stopped
		o.forget(kind, informer.GetStore())
		return fmt.Errorf("list %s: not finished after %s", resource.GroupResource(), ownerSyncTimeout)
	}
	o.mu.Lock()
	o.stores[kind] = informer.GetStore()
	o.mu.Unlock()
	o.cache.SetWatchState(kind, state.Watched)
	running.Go(func() {
		defer stop()
		<-stopped
		if ctx.Err() == nil {
			o.forget(kind, informer.GetStore())
			o.cache.SetWatchState(kind, state.Needed)
		}
	})
	return nil
}

// forget removes the objects of a stopped informer from the cache, because their deletion would otherwise go unnoticed.
func (o *ownerInformers) forget(kind schema.GroupKind, store toolscache.Store) {
	o.mu.Lock()
	delete(o.stores, kind)
	o.mu.Unlock()
	for _, item := range store.List() {
		guardedHandler{o.cache.Objects()}.OnDelete(item)
	}
}

// resourceOf returns the resource of a kind. It uses the preferred version of the API group if that version has the kind.
func (o *ownerInformers) resourceOf(kind schema.GroupKind) (schema.GroupVersionResource, error) {
	groups, err := o.discovery.ServerGroups()
	if err != nil {
		return schema.GroupVersionResource{}, fmt.Errorf("list API groups: %w", err)
	}
	k := slices.IndexFunc(groups.Groups, func(g metav1.APIGroup) bool { return g.Name == kind.Group })
	if k < 0 {
		return schema.GroupVersionResource{}, errNotServed
	}
	for _, version := range groups.Groups[k].Versions { // The versions are sorted by preference.
		list, err := o.discovery.ServerResourcesForGroupVersion(version.GroupVersion)
		if err != nil {
			return schema.GroupVersionResource{}, fmt.Errorf("list the kinds of %s: %w", version.GroupVersion, err)
		}
		for _, r := range list.APIResources {
			if r.Kind == kind.Kind && slices.Contains(r.Verbs, "watch") {
				return schema.GroupVersionResource{Group: kind.Group, Version: version.Version, Resource: r.Name}, nil
			}
		}
	}
	return schema.GroupVersionResource{}, errNotServed
}

// trim returns a transformation that reduces an object, or its metadata, to the fields that the cache reads.
func (o *ownerInformers) trim(kind schema.GroupVersionKind) toolscache.TransformFunc {
	return func(item any) (any, error) {
		u, is := item.(*unstructured.Unstructured)
		if m, isMetadata := item.(*metav1.PartialObjectMetadata); isMetadata {
			m.ManagedFields = nil
			object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(m)
			if err != nil {
				return nil, fmt.Errorf("convert %s %s/%s: %w", kind.Kind, m.Namespace, m.Name, err)
			}
			u, is = &unstructured.Unstructured{Object: object}, true
			u.SetGroupVersionKind(kind)
		}
		if !is {
			return item, nil
		}
		return o.cache.Kinds().Trim(u), nil
	}
}

// objects returns the objects of all informers.
func (o *ownerInformers) objects() (all []runtime.Object) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, store := range o.stores {
		for _, item := range store.List() {
			if u, is := item.(*unstructured.Unstructured); is {
				all = append(all, u)
			}
		}
	}
	return all
}
