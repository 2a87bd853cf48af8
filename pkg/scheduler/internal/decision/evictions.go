package decision

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

// Evictions returns the evictions of the decision so far, in the order in which they were recorded. The caller must not modify the result.
func (d *Decision) Evictions() []facts.Eviction { return d.evictions }

// RecordEviction adds the eviction of a victim that has already left the model. A rollback takes it back.
func (d *Decision) RecordEviction(e facts.Eviction) { d.setEvictions(append(d.evictions, e)) }

// DropEvictions removes the evictions of victims that stay after all. A rollback restores them.
func (d *Decision) DropEvictions(victims ...*preempt.Victim) {
	stays := func(e facts.Eviction) bool { return slices.Contains(victims, e.Victim) }
	d.setEvictions(slices.DeleteFunc(slices.Clone(d.evictions), stays))
}

func (d *Decision) setEvictions(evictions []facts.Eviction) {
	before := d.evictions
	d.evictions = evictions
	d.Journal.Record(func() { d.evictions = before })
}
