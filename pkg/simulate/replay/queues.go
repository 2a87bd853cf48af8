package replay

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/spelling"
)

// QueueWarnings returns a warning for each queue in the trace that is missing from the given Queues or is not a leaf. Call it
// before a run, because the run may take a long time and its result would be misleading.
func (r *Replay) QueueWarnings() (warnings []string) {
	if len(r.Queues) == 0 {
		return nil
	}
	var known []string
	children, jobs := map[string][]string{}, map[string]int{}
	for _, q := range r.Queues {
		known, children[q.Spec.ParentQueue] = append(known, q.Name), append(children[q.Spec.ParentQueue], q.Name)
	}
	for _, j := range r.Jobs {
		jobs[r.queueOf(j)]++
	}
	for _, name := range slices.Sorted(maps.Keys(jobs)) {
		which := fmt.Sprintf("queue %q, which has %d of the %d jobs,", name, jobs[name], len(r.Jobs))
		switch {
		case !slices.Contains(known, name):
			warning := which + " is not among the given Queues, so it is simulated without a quota, a limit or a budget of its own"
			warnings = append(warnings, warning+spelling.Suggestion(name, known))
		case len(children[name]) > 0:
			warnings = append(warnings, which+" is a parent, so capmgr starts no jobs in it; use one of its children: "+
				strings.Join(children[name], ", "))
		}
	}
	return warnings
}

// ModelWarnings returns a warning for each GPU model in the trace that no node group has.
func (r *Replay) ModelWarnings() (warnings []string) {
	jobs, pools := map[string]int{}, r.pools()
	for _, j := range r.Jobs {
		jobs[j.GPUModel]++
	}
	for _, model := range slices.Sorted(maps.Keys(jobs)) {
		if model != "" && !slices.ContainsFunc(pools, func(p *pool) bool { return p.hasModel(model) }) {
			warnings = append(warnings, fmt.Sprintf("%d of the %d jobs need the GPU model %s, which no node group has, so they never start",
				jobs[model], len(r.Jobs), model))
		}
	}
	return warnings
}
