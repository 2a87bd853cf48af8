package cli

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// These headings introduce the second and third part of a status. `capmgr explain` and `capmgr status` share them.
const (
	nextHeading   = "What comes next"
	adviceHeading = "What you can do"
)

// printStatus prints a status with one statement per line. Lines that exceed the width are wrapped and indented, unless the width is 0.
// It prints the background if the status has one.
func printStatus(out io.Writer, v plan.Status, now time.Time, width int) {
	where := ""
	if v.Queue != "" {
		where = " in queue " + v.Queue
	}
	fmt.Fprintf(out, "%s%s\n\n", v.Gang, where)
	column := max(16, len(v.Reason)+1)
	indent := column + 5
	row := func(heading string, text message.Text) {
		for _, line := range linesOf(text) {
			if width > indent {
				line = strings.Join(wrapWords(line, width-indent), "\n"+strings.Repeat(" ", indent))
			}
			fmt.Fprintf(out, "  %-*s %s\n", column, heading, line)
			heading = ""
		}
	}
	row(v.State(), v.Message)
	if next := v.NextAction; !next.IsZero() {
		if wait := v.ETA.Sub(now); wait > 0 {
			next = v.NextActionWithETA("is", "in "+message.Duration(wait.Round(time.Second)))
		} else if !v.ExpectedStart().IsZero() {
			next = v.NextActionWithETA("was", message.Duration((-wait).Round(time.Second))+" ago")
		}
		row(nextHeading, next)
	}
	if !v.Advice.IsZero() {
		row(adviceHeading, v.Advice)
	}
	if !v.Background.IsZero() {
		row("Background", v.Background)
	}
}

// linesOf splits a text into one line for each sentence or clause. It does not look for capital letters, because a sentence
// may begin with a name or a number.
func linesOf(text message.Text) []string {
	lines := strings.Join(text.Clauses(), ";\n") + "."
	return strings.Split(strings.ReplaceAll(lines, ". ", ".\n"), "\n")
}

// printDetails prints the nodes and node groups that were considered for a status.
func printDetails(out io.Writer, v plan.Status) {
	d := v.Details
	if d == nil {
		if v.Background.IsZero() {
			fmt.Fprintln(out, "\nThere are no details: no nodes were considered, "+
				"or at least ten other workloads of the queue come first.")
		}
		return
	}
	nodes := NewTable("Nodes", "Example", "Free GPUs", "GPUs", "Obstacle")
	for _, n := range d.Nodes {
		nodes.AppendRow(table.Row{n.Count, n.Example, n.FreeGPUs, n.GPUs, n.Obstacle})
	}
	fmt.Fprintf(out, "\nNodes for a pod with %s, at %s:\n%s\n",
		d.Request, d.At.UTC().Format("15:04:05 MST"), nodes.Render())
	if len(d.NodeGroups) == 0 {
		return
	}
	groups := NewTable("Node group", "GPUs per node", "$/h", "Obstacle")
	for _, g := range d.NodeGroups {
		groups.AppendRow(table.Row{g.Name, g.GPUs, g.Price, g.Obstacle})
	}
	fmt.Fprintf(out, "\nNode groups that could provide more nodes:\n%s\n", groups.Render())
}

// NewTable returns a table without borders.
func NewTable(header ...any) table.Writer {
	t := table.NewWriter()
	t.SetStyle(table.StyleLight)
	t.Style().Options = table.OptionsNoBordersAndSeparators
	t.AppendHeader(header)
	return t
}

func printRequests(out io.Writer, requests []v1alpha1.CapacityRequest) {
	t := NewTable("Attempt", "Node groups", "Nodes", "State", "$/h")
	for _, r := range requests {
		t.AppendRow(table.Row{r.Spec.Attempt, r.Spec.GroupNames(), r.Spec.TotalNodes(), stateOf(&r), r.Spec.HourlyCost})
	}
	if t.Length() > 0 {
		fmt.Fprintf(out, "\nCapacityRequests:\n%s\n", t.Render())
	}
}

// stateOf returns the state of a CapacityRequest with its reason or message.
func stateOf(r *v1alpha1.CapacityRequest) string {
	if cond := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed); cond != nil &&
		cond.Status == metav1.ConditionTrue {
		came := 0
		for _, n := range r.Status.Nodes {
			came += len(n.Instances)
		}
		return fmt.Sprintf("Failed: %s, %d of %d launched", cond.Reason, came, r.Spec.TotalNodes())
	}
	// Earlier conditions stay true, so they are checked from the last to the first.
	for _, kind := range []string{v1alpha1.ConditionReleased, v1alpha1.ConditionReady, v1alpha1.ConditionProvisioned} {
		cond := meta.FindStatusCondition(r.Status.Conditions, kind)
		if cond == nil || cond.Status != metav1.ConditionTrue {
			continue
		}
		if cond.Reason == v1alpha1.ReasonGangPlaced && !cond.LastTransitionTime.IsZero() { // The workload may be waiting again by now.
			return kind + ": its pods were placed on " + cond.LastTransitionTime.UTC().Format("Jan 2 at 15:04 MST")
		}
		return kind + ": " + cond.Message
	}
	for _, n := range r.Status.Nodes {
		if n.Message != "" {
			return "Launching: " + n.NodeGroup + ": " + n.Message
		}
	}
	return "Launching"
}
