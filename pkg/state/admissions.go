package state

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// observeAdmission remembers how a running gang was admitted, when its labels ask for another queue or for protection
// from preemption.
func (b *builder) observeAdmission(g *snapshot.Gang) {
	admissions, id := b.cache.gangs.admissions, string(g.ID)
	a, known := admissions[id]
	if !known {
		before := b.cache.last.gang(id)
		if before == nil && !b.cache.gangs.readmitted[id] {
			before = b.cache.whenBound(g)
		}
		if before == nil || before.Ray.Surge || !runs(before) {
			return
		}
		a = snapshot.Admission{
			Queue:          before.Queue,
			Priority:       before.Priority,
			NonPreemptible: before.NonPreemptible,
			Changed:        b.snapshot.Now.Unix(),
		}
	}
	if !runs(g) || g.Queue == a.Queue && (a.NonPreemptible || !g.NonPreemptible) {
		delete(admissions, id)
		return
	}
	admissions[id] = a
}

// RightsOf returns the value of RightsWhenBoundAnnotation, "" if the rights of the gang change without a check.
func RightsOf(g *snapshot.Gang) string {
	switch {
	case g == nil || g.Ray.Surge:
		return ""
	case g.NonPreemptible:
		return fmt.Sprintf("%s,%d,non-preemptible", g.Queue, g.Priority)
	}
	return fmt.Sprintf("%s,%d,preemptible", g.Queue, g.Priority)
}

// whenBound returns a gang with the rights that its first running pod was bound with, nil if they are unknown.
func (c *Cache) whenBound(g *snapshot.Gang) *snapshot.Gang {
	k := slices.IndexFunc(g.Members, isBound)
	if k < 0 {
		return nil
	}
	queue, rest, _ := strings.Cut(g.Members[k].Object.Annotations[v1alpha1.RightsWhenBoundAnnotation], ",")
	number, preemptibility, valid := strings.Cut(rest, ",")
	if !valid {
		return nil
	}
	priority, _ := strconv.ParseInt(number, 10, 32)
	// Users can edit their pods, so the annotation gives no more than the labels do, and charges no other queue
	// than the former default, which needed no label.
	charged := g.Queue
	if queue != "" && queue == c.queueHistory.formerDefault && g.Queue == c.config.DefaultQueue {
		charged = queue
	}
	return &snapshot.Gang{
		Members:        g.Members,
		Queue:          charged,
		Priority:       min(int32(priority), g.Priority),
		NonPreemptible: g.NonPreemptible && queue == charged && preemptibility == "non-preemptible",
	}
}

// runs reports whether a gang has pods on nodes that are not terminating.
func runs(g *snapshot.Gang) bool {
	return slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating })
}

// addAdmissions adds what observeAdmission has found.
func (b *builder) addAdmissions() {
	for id, a := range b.cache.gangs.admissions {
		a.Gang = snapshot.GangID(id)
		if b.snapshot.Gang(a.Gang) == nil {
			delete(b.cache.gangs.admissions, id)
			continue
		}
		b.snapshot.Admissions = append(b.snapshot.Admissions, a)
	}
	slices.SortFunc(b.snapshot.Admissions, func(x, y snapshot.Admission) int {
		return cmp.Or(cmp.Compare(x.Changed, y.Changed), cmp.Compare(x.Gang, y.Gang))
	})
}

// RecordReadmitted records that the last decision has accepted the new labels of running gangs.
func (c *Cache) RecordReadmitted(gangs []snapshot.GangID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range gangs {
		delete(c.gangs.admissions, string(id))
		c.gangs.readmitted[string(id)] = true
	}
}
