package manager

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/kube"
)

const (
	// autoscalerInterval is the time between two searches for the cluster's autoscaler.
	autoscalerInterval = 30 * time.Second
	// autoscalerMemory is how long an autoscaler still counts after it was last seen. Cluster Autoscaler deletes its ConfigMap whenever it
	// restarts, and a NodePool may be missing for a moment too. Waiting gangs must not begin to evict because of that.
	autoscalerMemory = 10 * time.Minute
)

// autoscalerFinder tells the cache whether the cluster has an autoscaler of its own. It polls, because Karpenter's kinds may be installed
// at any time.
type autoscalerFinder struct {
	client dynamic.Interface
	cache  *state.Cache

	lastSeen time.Time
	// hasLooked is true once the first search has had an answer. No decision is made before that.
	hasLooked atomic.Bool
}

func newAutoscalerFinder(rc *rest.Config, cache *state.Cache) (*autoscalerFinder, error) {
	client, err := dynamic.NewForConfig(rc)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", rc.Host, err)
	}
	return &autoscalerFinder{client: client, cache: cache}, nil
}

// look searches once. After an error, the cache keeps what it knew.
func (f *autoscalerFinder) look(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	name, err := kube.FindAutoscaler(ctx, f.client)
	if name != "" {
		f.lastSeen = now
	}
	if name != "" || (err == nil && now.Sub(f.lastSeen) >= autoscalerMemory) {
		f.cache.SetFoundAutoscaler(name)
	}
	return err
}

// run searches until ctx is done. The first decision waits for a second attempt if the first one fails, but a lasting error must not keep
// capmgr from scheduling.
func (f *autoscalerFinder) run(ctx context.Context, log logr.Logger) {
	for failures := 0; ctx.Err() == nil; clock.Sleep(ctx, autoscalerInterval) {
		err := f.look(ctx, time.Now())
		if err == nil {
			failures = 0
		} else if failures++; failures == 1 && ctx.Err() == nil {
			log.Error(err, "Failed to look for the cluster's autoscaler; if this lasts, set externalAutoscaler in the configuration")
		}
		if failures != 1 || apierrors.IsForbidden(err) {
			f.hasLooked.Store(true)
		}
	}
}

// addAutoscalerFinder makes every replica look for the autoscaler, so that a new leader knows it at once.
func (r replica) addAutoscalerFinder(cluster *clusterState) error {
	finder, err := newAutoscalerFinder(r.rc, cluster.cache)
	if err != nil {
		return err
	}
	cluster.hasSynced = append(cluster.hasSynced, finder.hasLooked.Load)
	return r.mgr.Add(everyReplica(func(ctx context.Context) error {
		finder.run(ctx, r.mgr.GetLogger())
		return nil
	}))
}

// findAutoscaler looks for the autoscaler once. A user who may not do that gets a plan for a cluster without one.
func findAutoscaler(ctx context.Context, rc *rest.Config, cache *state.Cache) error {
	finder, err := newAutoscalerFinder(rc, cache)
	if err != nil {
		return err
	}
	if err := finder.look(ctx, time.Now()); !apierrors.IsForbidden(err) {
		return err
	}
	return nil
}
