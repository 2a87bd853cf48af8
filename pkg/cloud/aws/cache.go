package aws

import (
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// maxCacheAge is the age at which an entry is dropped. Entries that are in use are refreshed much sooner.
const maxCacheAge = 7 * 24 * time.Hour

// cache stores AWS responses that rarely change. The lock is not held during a call, so concurrent callers may fetch the same
// key.
type cache[V any] struct {
	now     func() time.Time
	mu      sync.Mutex
	entries map[string]cached[V]
}

type cached[V any] struct {
	value V
	at    time.Time
}

func newCache[V any](now func() time.Time) *cache[V] {
	return &cache[V]{now: now, entries: map[string]cached[V]{}}
}

// get returns the stored value if it is younger than ttl, and otherwise fetches it. If the fetch fails, get returns the old value
// unless AWS rejected the call, because a throttled read must not make a group with running instances unusable.
func (c *cache[V]) get(key string, ttl time.Duration, fetch func() (V, error)) (V, error) {
	old, known := c.lookup(key)
	if known && c.now().Sub(old.at) < ttl {
		return old.value, nil
	}
	fresh, err := fetch()
	if err == nil {
		c.store(key, fresh)
		return fresh, nil
	}
	if known && !errors.Is(err, cloud.ErrRejected) {
		return old.value, nil //nolint:nilerr // see above
	}
	return fresh, err
}

func (c *cache[V]) lookup(key string) (cached[V], bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries[key]
	return e, ok
}

func (c *cache[V]) store(key string, v V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	// Without this cleanup, the cache would keep every version of a launch template forever.
	maps.DeleteFunc(c.entries, func(_ string, e cached[V]) bool { return c.now().Sub(e.at) > maxCacheAge })
	c.entries[key] = cached[V]{value: v, at: c.now()}
}
