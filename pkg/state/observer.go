package state

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// Observer reads the node groups from the cloud into a cache, at an interval and on demand.
type Observer struct {
	Cache     *Cache
	Providers map[v1alpha1.Provider]cloud.Provider
	Groups    []v1alpha1.NodeGroup
	Interval  time.Duration
	OnError   func(error) // OnError is called when a periodic read fails. It may be nil.

	calls    atomic.Uint64 // calls counts the calls of Observe.
	start    sync.Once
	reading  chan struct{} // reading holds an element while a read is running.
	answered uint64        // answered is the number of the last call that the latest read answers.
	result   error         // result is the error of the latest read.
}

// Observe returns once all groups have been read by a read that began after the call. If a provider fails, its groups stay as they were,
// and its error is returned.
//
// Only one read runs at a time, so that an older result never overwrites a newer one. A read answers all calls made before it began, even
// if it fails, so that the cloud is not asked again for each waiting caller.
func (o *Observer) Observe(ctx context.Context) error {
	call := o.calls.Add(1)
	o.start.Do(func() { o.reading = make(chan struct{}, 1) })
	select {
	case o.reading <- struct{}{}:
		defer func() { <-o.reading }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if o.answered >= call {
		return o.result
	}
	answers := o.calls.Load()
	err := o.read(ctx)
	if ctx.Err() != nil {
		return err // The caller gave up, which says nothing about the cloud.
	}
	o.answered, o.result = answers, err
	return err
}

func (o *Observer) read(ctx context.Context) error {
	groups := map[v1alpha1.Provider][]cloud.GroupConfig{}
	var providers []v1alpha1.Provider // These keep the order of the configuration.
	for _, g := range o.Groups {
		if groups[g.Provider] == nil {
			providers = append(providers, g.Provider)
		}
		groups[g.Provider] = append(groups[g.Provider], GroupConfig(g))
	}
	var errs []error
	for _, provider := range providers {
		err := guard.Run("list node groups", func() error {
			observed, err := o.Providers[provider].Observe(ctx, groups[provider])
			if err == nil {
				o.Cache.SetGroups(observed)
			}
			return err
		})
		if err != nil {
			errs = append(errs, fmt.Errorf("list node groups of provider %s: %w", provider, err))
		}
	}
	return errors.Join(errs...)
}

// Run calls Observe at every interval until ctx is done.
func (o *Observer) Run(ctx context.Context) error {
	if len(o.Groups) == 0 {
		return nil
	}
	tick := time.NewTicker(o.Interval)
	defer tick.Stop()
	for {
		if err := o.Observe(ctx); err != nil && ctx.Err() == nil && o.OnError != nil {
			o.OnError(err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
	}
}
