package state

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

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
		c.relocations = append(c.relocations, r)
	})
}

// addRelocations adds the relocations whose replacements are not all running yet.
func (b *builder) addRelocations() {
	b.cache.relocations = slices.DeleteFunc(b.cache.relocations, func(r *relocation) bool {
		running, pending := b.replacements(r)
		age := b.snapshot.Now.Sub(r.at)
		return running >= len(r.Pods) || pending == 0 && age > replacementTimeout || age > relocationTimeout
	})
	for _, r := range b.cache.relocations {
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
