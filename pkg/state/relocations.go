package state

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// relocations holds the relocations whose replacements are not all running yet.
type relocations []*relocation

// relocation is a set of pods that were evicted because they fit on other nodes.
type relocation struct {
	snapshot.Relocation
	at time.Time
}

// replacementTimeout is how long a controller may take to replace relocated pods. It covers their grace period and some time to create the
// new pods.
const replacementTimeout = 5 * time.Minute

// relocationTimeout is how long the replacements are served ahead of their queue's turn if they do not start.
const relocationTimeout = time.Hour

// RecordRelocation records that pods of a gang are about to be evicted because they fit on other nodes.
func (h *history) RecordRelocation(gang snapshot.GangID, pods []types.UID, destinations []snapshot.Place, at time.Time) {
	h.change(func() {
		g := h.last.gang(string(gang))
		if g == nil {
			return
		}
		r := &relocation{at: at}
		r.Owner, r.Destinations = g.ReplacedBy(), destinations
		for _, p := range g.Members { // The cache's own pods may be gone already, because their owner is suspended first.
			if slices.Contains(pods, types.UID(p.UID)) {
				r.Pods = append(r.Pods, p)
			}
		}
		h.relocations = append(h.relocations, r)
	})
}

// ForgetRelocations records that a gang is stopped, so that no capacity is held any longer for the pods that it had moved.
func (h *history) ForgetRelocations(gang snapshot.GangID) {
	h.change(func() {
		h.relocations = slices.DeleteFunc(h.relocations, func(r *relocation) bool { return len(r.Pods) > 0 && r.Pods[0].Gang == gang })
	})
}

// addTo drops the relocations that are complete or have timed out, and adds the others to a snapshot.
func (all *relocations) addTo(snap *snapshot.Snapshot) {
	*all = slices.DeleteFunc(*all, func(r *relocation) bool {
		now := r.Relocation
		var pending int
		now.Replaced, pending = r.replacements(snap.Gangs)
		running := 0
		for _, pods := range now.Replaced {
			running += pods
		}
		if now.Until = r.at.Add(relocationTimeout); pending == 0 {
			now.Until = r.at.Add(replacementTimeout)
		}
		isOver := running >= len(r.Pods) || !snap.Now.Before(now.Until)
		if !isOver {
			snap.Relocations = append(snap.Relocations, &now)
		}
		return isOver
	})
}

// replacements counts the owner's pods that take the place of the moved ones. The running ones are counted by subgroup.
func (r *relocation) replacements(gangs []*snapshot.Gang) (running map[string]int, pending int) {
	running = map[string]int{}
	for _, g := range gangs {
		if g.ReplacedBy() != r.Owner {
			continue
		}
		for _, p := range g.Members {
			isNew := !p.Created.Before(r.at.Truncate(time.Second)) // The API server stores whole seconds.
			isReplacement := isNew || (g.Kind == "Pod" && r.isTakenBy(p))
			switch {
			case p.Terminating || !isReplacement:
			case p.Node == "":
				pending++
			default:
				running[p.Group]++
			}
		}
	}
	return running, pending
}

// isTakenBy reports whether a replica that was already waiting has started at a destination. It is as good as the one that was moved.
func (r *relocation) isTakenBy(p *snapshot.Pod) bool {
	isThere := slices.ContainsFunc(r.Destinations, func(at snapshot.Place) bool { return at.Node.Name == p.Node })
	return isThere && (p.Started.IsZero() || !p.Started.Before(r.at.Truncate(time.Second)))
}
