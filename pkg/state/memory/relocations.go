package memory

import (
	"cmp"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// relocation is a set of pods that were evicted because they fit on other nodes. See snapshot.Relocation.
type relocation struct {
	Gang         snapshot.GangID  `json:"gang"`
	Owner        string           `json:"owner"`
	At           time.Time        `json:"at"`
	Destinations []snapshot.Place `json:"destinations,omitempty"`
	Pods         []movedPods      `json:"pods"`
	// OfJob is true if a Job replaces the pods. Its controller takes them for failures, and pauses first.
	OfJob bool `json:"ofJob,omitempty"`

	pods   []*snapshot.Pod `unsaved:"Pods has all that is needed to keep their places"`
	goneAt time.Time       `unsaved:"a new leader waits once more for the replacements"`
}

// replacementTimeout is how long a controller may take to replace relocated pods. It covers their grace period and some time to create the
// new pods.
const replacementTimeout = 5 * time.Minute

// relocationTimeout is how long the replacements are served ahead of their queue's turn if they do not start.
const relocationTimeout = time.Hour

// RecordRelocation records that pods of a gang are about to be evicted because they fit on other nodes.
func (m *Memory) RecordRelocation(g *snapshot.Gang, pods []types.UID, destinations []snapshot.Place, at time.Time) {
	r := &relocation{Gang: g.ID, Owner: g.ReplacedBy(), At: at, Destinations: destinations}
	for _, p := range g.Members { // The cache's own pods may be gone already, because their owner is suspended first.
		if slices.Contains(pods, types.UID(p.UID)) {
			r.pods, r.OfJob = append(r.pods, p), r.OfJob || belongsToJob(p)
		}
	}
	r.Pods = packPods(r.pods)
	m.Relocations = append(m.Relocations, r)
	if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay {
		running := map[string]int{}
		for _, p := range runningOnlyIn(g, nil) {
			running[p.Group]++
		}
		m.UpdateGang(g.ID, func(record *Gang) { record.MovedAt, record.PodsBeforeMove = at, running })
	}
}

func belongsToJob(p *snapshot.Pod) bool {
	if p.Object == nil {
		return false
	}
	controller := metav1.GetControllerOfNoCopy(p.Object)
	return controller != nil && controller.Kind == "Job"
}

// ForgetRelocations drops the relocations of a gang.
func (m *Memory) ForgetRelocations(gang snapshot.GangID) {
	m.Relocations = slices.DeleteFunc(m.Relocations, func(r *relocation) bool { return r.Gang == gang })
}

// AddRelocations drops the relocations that are complete or have timed out, and adds the others to a snapshot. intentOf takes the UID
// of an owner.
func (m *Memory) AddRelocations(snap *snapshot.Snapshot, intentOf func(uid string) Intent) {
	m.Relocations = slices.DeleteFunc(m.Relocations, func(r *relocation) bool {
		if r.pods == nil {
			r.pods = unpackPods(r.Pods, r.Gang)
		}
		now := snapshot.Relocation{Owner: r.Owner, Pods: r.pods, Destinations: r.Destinations}
		var pending int
		now.Replaced, pending = r.replacements(snap.Gangs, m.MovedPods)
		running := 0
		for _, pods := range now.Replaced {
			running += pods
		}
		if now.Until = r.At.Add(relocationTimeout); pending == 0 {
			now.Until = slices.MinFunc([]time.Time{now.Until, r.awaitsPodsUntil(snap, intentOf(r.Owner))}, time.Time.Compare)
		}
		isOver := running >= len(r.pods) || !snap.Now.Before(now.Until)
		if !isOver {
			snap.Relocations = append(snap.Relocations, &now)
		}
		return isOver
	})
	maps.DeleteFunc(m.MovedPods, func(_ string, at time.Time) bool { return snap.Now.Sub(at) >= snapshot.RestAfterMove })
	if len(m.MovedPods) > 0 {
		snap.MovedPods = maps.Clone(m.MovedPods)
	}
}

// awaitsPodsUntil extends replacementTimeout for pods that take long to leave, for example because they save a checkpoint, and for the
// pause of a Job that still wants its pods.
func (r *relocation) awaitsPodsUntil(s *snapshot.Snapshot, owner Intent) time.Time {
	if slices.ContainsFunc(s.Gangs, r.isLeaving) {
		r.goneAt = time.Time{}
		return r.At.Add(relocationTimeout)
	}
	r.goneAt = cmp.Or(r.goneAt, s.Now)
	if r.OfJob && (owner == MayReplace || owner == WillReplace) {
		return r.goneAt.Add(snapshot.PodReplacementTimeout)
	}
	return r.At.Add(max(replacementTimeout, r.goneAt.Sub(r.At)+snapshot.PodCreationTimeout))
}

// isLeaving reports whether a gang has moved pods that are still terminating. Once their owner is gone, each may be a gang of its own.
func (r *relocation) isLeaving(g *snapshot.Gang) bool {
	isOrphan := g.Deleted && slices.ContainsFunc(r.pods, func(p *snapshot.Pod) bool { return p.UID == g.UID })
	return (g.ID == r.Gang || isOrphan) && slices.ContainsFunc(g.Members, (*snapshot.Pod).GoesSoon)
}

// replacements counts the owner's pods that take the place of the moved ones. The running ones are counted by subgroup, and are
// added to moved.
func (r *relocation) replacements(gangs []*snapshot.Gang, moved map[string]time.Time) (running map[string]int, pending int) {
	running = map[string]int{}
	for _, g := range gangs {
		if g.ReplacedBy() != r.Owner {
			continue
		}
		for _, p := range g.Members {
			isNew := !p.Created.Before(r.At.Truncate(time.Second)) // The API server stores whole seconds.
			isReplacement := isNew || (g.Kind == "Pod" && r.isTakenBy(p))
			switch {
			case p.Terminating || !isReplacement:
			case p.Node == "":
				pending++
			default:
				moved[p.UID] = r.At
				running[p.Group]++
			}
		}
	}
	return running, pending
}

// isTakenBy reports whether a replica that was already waiting has started at a destination. It is as good as the one that was moved.
func (r *relocation) isTakenBy(p *snapshot.Pod) bool {
	isThere := slices.ContainsFunc(r.Destinations, func(at snapshot.Place) bool { return at.Node.Name == p.Node })
	return isThere && (p.Started.IsZero() || !p.Started.Before(r.At.Truncate(time.Second)))
}
