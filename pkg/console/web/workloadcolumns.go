package web

import (
	"slices"

	g "maragu.dev/gomponents"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file has the columns that the tables of workloads have in common.

type workload = overview.Workload

var (
	nameColumn = column[workload]{"Workload", "name", func(w workload) g.Node { return linked(w.Name) }}
	// boundColumn is nameColumn for tables without a column for the state.
	boundColumn = column[workload]{"Workload", "name", func(w workload) g.Node {
		return g.Group{linked(w.Name), g.If(stateOf(w) != phaseOf(w), g.Group{g.Text(" "), statePill(w)})}
	}}
	placeColumn = textColumn("Place", "nowrap", workload.PlaceText)
	userColumn  = textColumn("User", "wide quiet user", func(w workload) string { return w.User })
	gpusColumn  = textColumn("GPUs", "num", func(w workload) string { return gpus(w.GPUs) })
	costColumn  = textColumn("Cost", "num", func(w workload) string { return cost(w.Hourly) })
)

// withoutUnused leaves out the columns for places, users and models if no row has a value for them.
func withoutUnused[T any](rows []T, workloadOf func(T) workload, columns ...column[T]) []column[T] {
	return slices.DeleteFunc(columns, func(c column[T]) bool { return isUnused(c.name, rows, workloadOf) })
}

func isUnused[T any](name string, rows []T, workloadOf func(T) workload) bool {
	switch name {
	case placeColumn.name:
		return !slices.ContainsFunc(rows, func(row T) bool { return workloadOf(row).Place > 0 })
	case modelColumn.name:
		return !slices.ContainsFunc(rows, func(row T) bool { return len(workloadOf(row).GPUModels) > 0 })
	case userColumn.name:
		return !slices.ContainsFunc(rows, func(row T) bool { return workloadOf(row).User != "" })
	}
	return false
}

// workloadTable returns a table of plain workloads.
func workloadTable(rows []workload, columns ...column[workload]) g.Node {
	return table("", rows, withoutUnused(rows, func(w workload) workload { return w }, columns...)...)
}

// queueColumn shows the queue of each workload. It links only to the queues in places, because the viewer may not open any others.
func queueColumn(places map[string]place, class string) column[workload] {
	return column[workload]{"Queue", class, func(w workload) g.Node {
		if at, opens := places[w.Queue]; opens {
			return queueName(linkTo("queues", w.Queue), 0, at)
		}
		return g.Text(w.Queue)
	}}
}

// ageColumn says how long each workload has been in its present state.
func (f frame) ageColumn(name, class string) column[workload] {
	return textColumn(name, "nowrap "+class, func(w workload) string { return f.lasting(w.Since) })
}

// expectedColumn says when each workload is expected to start or to end.
func (f frame) expectedColumn(name, class string) column[workload] {
	return column[workload]{name, class, func(w workload) g.Node {
		if w.Reason == plan.Finished {
			return quiet("ended")
		}
		return f.about(w.Expected)
	}}
}

// These are the states of a workload.
const (
	isWaiting  = "Waiting"
	isRunning  = "Running"
	isFinished = "Finished"
)

// stateOf is like phaseOf, but tells the workloads that are starting or failing from those that run, and says how a workload has ended.
func stateOf(w workload) string {
	if w.Ending != "" {
		return string(w.Ending)
	}
	if phaseOf(w) == isRunning && w.Health != "" {
		return string(w.Health)
	}
	return phaseOf(w)
}

func phaseOf(w workload) string {
	switch {
	case w.Reason == plan.Finished:
		return isFinished
	case w.Running:
		return isRunning
	}
	return isWaiting
}

func statePill(w workload) g.Node {
	tones := map[string]string{isWaiting: "warn", isRunning: "good", string(snapshot.Failing): "bad", string(overview.Failed): "bad"}
	return pill(tones[stateOf(w)], stateOf(w))
}
