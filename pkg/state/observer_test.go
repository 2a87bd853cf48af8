package state_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/state"
)

// slowCloud responds once respond is closed. It returns the group as it was when the call began.
type slowCloud struct {
	cloud.Provider
	respond chan struct{}

	mu    sync.Mutex
	group cloud.NodeGroup
	err   error
	calls int
}

func (c *slowCloud) Observe(context.Context, []cloud.GroupConfig) ([]cloud.NodeGroup, error) {
	c.mu.Lock()
	c.calls++
	g, err := c.group, c.err
	c.mu.Unlock()
	<-c.respond
	if err != nil {
		return nil, err
	}
	return []cloud.NodeGroup{g}, nil
}

func (c *slowCloud) set(g cloud.NodeGroup, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.group, c.err = g, err
}

func newObserver(
	c *state.Cache, providers map[v1alpha1.Provider]cloud.Provider, groups ...v1alpha1.NodeGroup,
) *state.Observer {
	return &state.Observer{Cache: c, Groups: groups, Providers: providers}
}

// A slow read returns an instance that was terminated meanwhile. It must not overwrite a later read, and one read
// answers all callers that waited for it.
func TestConcurrentReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &slowCloud{respond: make(chan struct{}), group: group("g5-a", "us-east-1a", instance("i-1", ""))}
		c := newCache()
		o := newObserver(c, map[v1alpha1.Provider]cloud.Provider{v1alpha1.ProviderAWS: provider},
			newConfig().NodeGroups[0])
		var callers sync.WaitGroup
		observe := func() {
			callers.Go(func() {
				if err := o.Observe(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		observe()
		synctest.Wait() // the first read waits for the cloud
		provider.set(group("g5-a", "us-east-1a"), nil)
		for range 3 {
			observe()
		}
		synctest.Wait()
		close(provider.respond)
		callers.Wait()
		c.Advance(noon)
		if got := c.Snapshot().NodeGroup("g5-a").Instances; len(got) != 0 {
			t.Errorf("got instances %v, want none: a later read did not list them", got)
		}
		if provider.calls != 2 {
			t.Errorf("the cloud was read %d times, want 2", provider.calls)
		}
	})
}

// While the cloud is unavailable, callers that wait must not read it one after the other.
func TestFailedRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &slowCloud{respond: make(chan struct{}), err: errors.New("unavailable")}
		o := newObserver(newCache(), map[v1alpha1.Provider]cloud.Provider{v1alpha1.ProviderAWS: provider},
			newConfig().NodeGroups[0])
		var callers sync.WaitGroup
		observe := func() {
			callers.Go(func() {
				if err := o.Observe(t.Context()); !errors.Is(err, provider.err) {
					t.Errorf("got error %v, want %v", err, provider.err)
				}
			})
		}
		observe()
		synctest.Wait()
		for range 50 {
			observe()
		}
		synctest.Wait()
		close(provider.respond)
		callers.Wait()
		if provider.calls != 2 {
			t.Errorf("the cloud was read %d times, want 2", provider.calls)
		}
	})
}

// If a caller is cancelled, the others do not get its error.
func TestCancelledRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := &slowCloud{respond: make(chan struct{}), err: context.Canceled}
		o := newObserver(newCache(), map[v1alpha1.Provider]cloud.Provider{v1alpha1.ProviderAWS: provider},
			newConfig().NodeGroups[0])
		close(provider.respond)
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		_ = o.Observe(ctx)
		provider.set(group("g5-a", "us-east-1a"), nil)
		if err := o.Observe(t.Context()); err != nil {
			t.Errorf("got error %v, want none", err)
		}
	})
}

func TestFailedProvider(t *testing.T) {
	responding := make(chan struct{})
	close(responding)
	failing := &slowCloud{respond: responding, err: errors.New("unavailable")}
	working := &slowCloud{respond: responding, group: group("g5-b", "us-east-1b", instance("i-1", ""))}
	groups := newConfig().NodeGroups
	groups[0].Provider = "failing"
	c := newCache()
	o := newObserver(c, map[v1alpha1.Provider]cloud.Provider{
		"failing": failing, v1alpha1.ProviderAWS: working,
	}, groups[0], groups[2])
	if err := o.Observe(t.Context()); !errors.Is(err, failing.err) {
		t.Errorf("got error %v, want %v", err, failing.err)
	}
	c.Advance(noon)
	if got := c.Snapshot().NodeGroup("g5-b").Instances; len(got) != 1 {
		t.Errorf("got instances %v of the working provider, want one", got)
	}
}

type panickingCloud struct{ cloud.Provider }

func (panickingCloud) Observe(context.Context, []cloud.GroupConfig) ([]cloud.NodeGroup, error) {
	panic("broken")
}

func TestPanicInProvider(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := newObserver(newCache(), map[v1alpha1.Provider]cloud.Provider{v1alpha1.ProviderAWS: panickingCloud{}},
			newConfig().NodeGroups[0])
		failures := 0
		o.Interval, o.OnError = time.Minute, func(error) { failures++ }
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		if err := o.Run(ctx); err != nil || failures != 2 {
			t.Errorf("got error %v and %d failed polls, want 2 failed polls", err, failures)
		}
	})
}
