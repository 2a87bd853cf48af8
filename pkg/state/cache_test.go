package state

import (
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// The manager recovers from a panic in an event handler. A cache that stayed locked would stop everything else.
func TestPanicInChangeUnlocksCache(t *testing.T) {
	c := New(&v1alpha1.Config{})
	func() {
		defer func() { _ = recover() }()
		c.change(func() { panic("broken") })
	}()
	if !c.mu.TryLock() {
		t.Error("the cache is still locked")
	}
}
