package state

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// removal is how capmgr removes a pod, until an informer delivers its deletion.
type removal int

const (
	notRemoved   removal = iota
	askedToLeave         // it is being evicted or drained, and uses its queue's quota until it terminates
	evicted
)

// AssumeEvicted records that capmgr has evicted pods.
func (c *Cache) AssumeEvicted(pods []types.UID) { c.setRemoval(pods, evicted) }

// AssumeEvictionRequested records that capmgr has asked pods to leave.
func (c *Cache) AssumeEvictionRequested(pods []types.UID) { c.setRemoval(pods, askedToLeave) }

// AssumeEvictionWithdrawn reverts AssumeEvictionRequested. It does not affect pods that were evicted in the meantime.
func (c *Cache) AssumeEvictionWithdrawn(pods []types.UID) { c.setRemoval(pods, notRemoved) }

func (c *Cache) setRemoval(pods []types.UID, how removal) {
	if len(pods) == 0 {
		return
	}
	c.change(func() {
		for _, uid := range pods {
			p := c.pods.byUID[uid]
			switch {
			case how == notRemoved:
				if c.pods.removals[uid] == askedToLeave {
					delete(c.pods.removals, uid)
				}
			case p == nil || p.object.DeletionTimestamp != nil:
				continue
			default:
				c.pods.removals[uid] = max(c.pods.removals[uid], how)
			}
			if p != nil {
				c.markPod(p)
			}
		}
	})
}

// Preemption records that pods were evicted for a gang that has not been scheduled since.
type Preemption struct {
	At       time.Time `json:"at"` // the latest
	Attempts int       `json:"attempts"`
}

const (
	// victimsEvictedFor is how long a gang has a claim to the capacity of its victims.
	victimsEvictedFor = 10 * time.Minute
	// preemptionWindow is the time within which evictions for a gang are one preemption. Some victims leave only when
	// they have finished their work, or at a second attempt.
	preemptionWindow = time.Minute
	// preemptionsKeptFor is how long the preemptions of a gang are remembered.
	preemptionsKeptFor = time.Hour
)

// RecordPreemption records that pods are evicted for a gang. It returns what was recorded before.
func (c *Cache) RecordPreemption(gang snapshot.GangID, at time.Time) (before Preemption) {
	c.change(func() {
		before = c.gangs.preemptions[string(gang)]
		p := before
		if p.Attempts == 0 || at.Sub(p.At) > preemptionWindow {
			p.Attempts++
		}
		p.At = at
		c.gangs.preemptions[string(gang)] = p
	})
	return before
}

// RestorePreemption reverts RecordPreemption, because no pod was evicted.
func (c *Cache) RestorePreemption(gang snapshot.GangID, before Preemption) {
	c.change(func() {
		if before.Attempts == 0 {
			delete(c.gangs.preemptions, string(gang))
		} else {
			c.gangs.preemptions[string(gang)] = before
		}
		if g := c.last.gang(string(gang)); g != nil {
			c.markOwner(types.UID(g.UID))
		}
	})
}

// ForgetPreemption records that a gang is scheduled. Pods may be evicted for it again when it needs more capacity.
func (c *Cache) ForgetPreemption(gang snapshot.GangID) {
	c.change(func() { delete(c.gangs.preemptions, string(gang)) }) // its pods change as well, so it need not be marked
}

// RecordPreempted records for whom a gang was stopped. It is called when its pods are known to be leaving.
func (c *Cache) RecordPreempted(gang snapshot.GangID, beneficiary snapshot.ObjectRef, at time.Time) {
	c.change(func() { // its pods change as well, so it need not be marked
		id := string(gang)
		if c.gangs.preemptedFor[id] == "" {
			c.countRestart(id, at)
		}
		c.gangs.preemptedFor[id] = beneficiary.String()
	})
}

// setPreemptedFor sets for whom a gang was stopped, until it runs again. A new leader reads it from the status of the
// gang.
func (b *builder) setPreemptedFor(g *snapshot.Gang) {
	if runs(g) {
		delete(b.cache.gangs.preemptedFor, string(g.ID))
		return
	}
	g.PreemptedFor = cmp.Or(b.cache.gangs.preemptedFor[string(g.ID)], writtenPreemptor(g.LastStatus))
}

// writtenPreemptor returns for whom a gang was stopped according to its status, "" if the status does not say so.
func writtenPreemptor(status string) string {
	if !strings.Contains(status, `"preemptedFor"`) { // most have none, and need not be parsed
		return ""
	}
	var written struct {
		PreemptedFor string `json:"preemptedFor"`
	}
	if err := json.Unmarshal([]byte(status), &written); err != nil { // another client changed it
		return ""
	}
	return written.PreemptedFor
}

// setPreemption sets what is remembered of evictions for a gang.
func (b *builder) setPreemption(g *snapshot.Gang) {
	p, known := b.cache.gangs.preemptions[string(g.ID)]
	age := b.snapshot.Now.Sub(p.At)
	switch {
	case !known:
		return
	case age >= preemptionsKeptFor:
		delete(b.cache.gangs.preemptions, string(g.ID))
		return
	case age < victimsEvictedFor:
		g.VictimsEvictedAt = p.At
	}
	g.Preemptions = p.Attempts
}

// relocation is pods that were evicted because they fit on other nodes.
type relocation struct {
	snapshot.Relocation
	at time.Time
}

// replacementTimeout is how long a controller may take to replace relocated pods: their grace period, and some time to
// create others.
const replacementTimeout = 5 * time.Minute

// relocationTimeout is how long replacements that do not start are served before the turn of their queue.
const relocationTimeout = time.Hour

// RecordRelocation records that pods of a gang are about to be evicted because they fit on other nodes.
func (c *Cache) RecordRelocation(gang snapshot.GangID, pods []types.UID, at time.Time) {
	c.change(func() {
		g := c.last.gang(string(gang))
		if g == nil {
			return
		}
		r := &relocation{at: at}
		r.Owner = g.ReplacedBy()
		for _, uid := range pods {
			if p := c.pods.byUID[uid]; p != nil && p.published != nil {
				r.Pods = append(r.Pods, p.published)
			}
		}
		c.gangs.relocations = append(c.gangs.relocations, r)
	})
}

// addRelocations adds the relocations whose replacements are not all running yet.
func (b *builder) addRelocations() {
	b.cache.gangs.relocations = slices.DeleteFunc(b.cache.gangs.relocations, func(r *relocation) bool {
		running, pending := b.replacements(r)
		age := b.snapshot.Now.Sub(r.at)
		return running >= len(r.Pods) || pending == 0 && age > replacementTimeout || age > relocationTimeout
	})
	for _, r := range b.cache.gangs.relocations {
		b.snapshot.Relocations = append(b.snapshot.Relocations, &r.Relocation)
	}
}

// replacements counts the pods that were created since a relocation for the same owner.
func (b *builder) replacements(r *relocation) (running, pending int) {
	for _, g := range b.snapshot.Gangs {
		if g.ReplacedBy() != r.Owner {
			continue
		}
		for _, p := range g.Members {
			switch {
			case p.Terminating || p.Created.Before(r.at.Truncate(time.Second)): // the API server stores whole seconds
			case p.Node == "":
				pending++
			default:
				running++
			}
		}
	}
	return running, pending
}
