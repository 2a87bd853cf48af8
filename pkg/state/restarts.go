package state

import (
	"cmp"
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Defaults of the protection of running work from gangs that are owed a fair share.
const (
	defaultReclaimWaitFactor = 3

	// After the timeout, a gang evicts whatever its victims lose. In a long overload, many gangs wait for half a day,
	// so a timeout of that order destroys a large part of all work.
	defaultReclaimTimeout = 7 * 24 * time.Hour
)

// setReclaim sets that protection for a queue with valid ancestors: each field from the nearest one that has it.
func (b *builder) setReclaim(out *snapshot.Queue) {
	var factor *int32
	var timeout *metav1.Duration
	config, queues := b.cache.config, b.cache.queues.byName
	for q := queues[out.Name]; q != nil; q = queues[q.Spec.ParentQueue] {
		factor = cmp.Or(factor, config.Queues[q.Name].ReclaimWaitFactor)
		timeout = cmp.Or(timeout, config.Queues[q.Name].ReclaimTimeout)
	}
	out.ReclaimWaitFactor = int(ptr.Deref(cmp.Or(factor, config.Defaults.ReclaimWaitFactor), defaultReclaimWaitFactor))
	out.ReclaimTimeout = ptr.Deref(duration(cmp.Or(timeout, config.Defaults.ReclaimTimeout)), defaultReclaimTimeout)
}

// stoppedPods is the last time that pods of a controller were stopped for others. Their replacements may form another
// gang, which is the same work.
type stoppedPods struct {
	at       time.Time
	restarts int
}

// countRestart counts that a gang is stopped for another one.
func (c *Cache) countRestart(id string, at time.Time) {
	h := &c.gangs
	h.restarts[id]++
	maps.DeleteFunc(h.stopped, func(_ types.UID, s stoppedPods) bool { return at.Sub(s.at) > replacementTimeout })
	if g := c.last.gang(id); g != nil && len(g.Members) > 0 {
		if owner := metav1.GetControllerOfNoCopy(g.Members[0].Object); owner != nil {
			h.stopped[owner.UID] = stoppedPods{at.Truncate(time.Second), h.restarts[id]}
		}
	}
}

// setRestarts sets how often a gang, or the one that it replaces, was stopped for others.
func (b *builder) setRestarts(g *snapshot.Gang) {
	h, id := &b.cache.gangs, string(g.ID)
	if len(h.stopped) > 0 && h.restarts[id] == 0 && len(g.Members) > 0 {
		p := g.Members[0]
		if owner := metav1.GetControllerOfNoCopy(p.Object); owner != nil {
			s, found := h.stopped[owner.UID]
			if after := p.Created.Sub(s.at); found && after >= 0 && after <= replacementTimeout {
				h.restarts[id] = s.restarts
			}
		}
	}
	g.Restarts = h.restarts[id]
}
