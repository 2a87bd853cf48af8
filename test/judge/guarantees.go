package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

// Guarantees checks all six guarantees over a long history, and writes its timeline. It knows Ray's kinds, Jobs, Deployments and
// StatefulSets. The zero value is ready to use.
type Guarantees struct {
	// IsIdle reports whether the GPUs of a workload do nothing, as its metrics would show. It may be nil.
	IsIdle func(name string) bool
	// OnSale says what a launch in a node group would yield. If it is nil, the judge does not ask why work waits.
	OnSale func(group string) Sale

	limits Limits
	// before and now are the last two views.
	before, now *view
	workloads   []*workload
	// reported has the latest statuses, by the UID of the top owner.
	reported map[types.UID]Status
	stops    []*stop
	waits    map[types.UID]*wait
	money    money
	health   health
	// spent has the least that each queue has spent in this month, and highestRate the most that its pods have cost in an hour.
	spent, highestRate map[string]float64

	installedAt, refusalRecordedAt time.Time

	// Violations has the first violation of each rule.
	Violations []Violation
	// AvoidableLoss is the GPU-hours that victims have lost beyond those of clearly cheaper ones. It breaks no guarantee, because gangs
	// are served in turn, and a better plan for all of them together can always exist.
	AvoidableLoss float64
	Timeline      Timeline
}

// Status is what capmgr says about a gang.
type Status struct {
	Gang   types.UID
	Reason string
}

// Report passes the statuses that go with the next calls of Note and Check.
func (j *Guarantees) Report(statuses []Status) {
	if j.now == nil {
		return
	}
	j.reported = map[types.UID]Status{}
	for _, s := range statuses {
		if gang := j.now.Object(s.Gang); gang != nil && s.Reason != "Running" {
			j.reported[j.now.topOwner(gang).GetUID()] = s
		}
	}
}

// Note shows the judge what others have done to the cluster.
func (j *Guarantees) Note(c Cluster) {
	j.limits.Note(c)
	j.observe(false)
}

// Check shows the judge what capmgr has just done. It adds to Violations and returns none, so that the history goes on.
func (j *Guarantees) Check(c Cluster) []Violation {
	exceeded := j.limits.Check(c)
	j.observe(true)
	for _, v := range exceeded {
		j.violated(v.Guarantee, v.Rule, "%s", v.Evidence)
	}
	return nil
}

func (j *Guarantees) observe(isByCapmgr bool) {
	j.before, j.now = j.limits.before, j.limits.now
	j.updateWorkloads()
	j.recordChanges(isByCapmgr)
	j.noteFaults()
	j.checkInstances()
	steps := j.now.steps()
	j.checkMonthlyBudgets(steps)
	if isByCapmgr {
		j.noteStops()
	}
	j.followStops(steps)
	for _, w := range j.workloads {
		j.checkPlace(w, steps, isByCapmgr)
		j.checkJob(w, isByCapmgr)
		j.checkRetries(w, isByCapmgr)
		j.checkMoves(w, isByCapmgr)
		j.noteFailedStart(w, isByCapmgr)
		j.checkProgress(w)
		j.checkOneModel(w)
	}
	j.checkOwners()
	j.checkWaits()
}

func (j *Guarantees) violated(g Guarantee, rule, format string, args ...any) {
	if !slices.ContainsFunc(j.Violations, func(v Violation) bool { return v.Rule == rule }) {
		j.Violations = append(j.Violations, Violation{g, rule, j.now.Now, fmt.Sprintf(format, args...)})
		j.Timeline.Add(j.now.Now, "BROKEN: "+format, args...)
	}
}

// since returns 0 for the zero time.
func (j *Guarantees) since(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	return j.now.Now.Sub(t)
}

// track keeps the time since which a condition has held, or zero.
func (j *Guarantees) track(since *time.Time, holds bool) {
	if !holds {
		*since = time.Time{}
	} else if since.IsZero() {
		*since = j.now.Now
	}
}

func formatDuration(d time.Duration) string {
	return strings.TrimSuffix(max(d, time.Minute).Round(time.Minute).String(), "0s")
}
