package admin

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// experiment is a suggestion on the example's page. It only edits a file, as the user could do by hand.
type experiment struct {
	web.Experiment

	// edit returns the new text of the file. An empty text stands for a file that does not exist.
	edit func(text string) string
	// applies reports whether the text Before is true. The example's jobs end as its clock runs, so each situation passes.
	applies func(decision) bool
}

// decision is a scheduling cycle of the playground.
type decision struct {
	*snapshot.Snapshot

	statuses []*plan.Status
}

// find returns the gang of one of the example's workloads and the reason in its status. Both are empty if the workload is gone.
func (d decision) find(name string) (snapshot.Gang, plan.Reason) {
	for k, g := range d.Gangs { // The gangs and their statuses are in the same order.
		if g.Namespace == "default" && g.Name == name {
			return *g, d.statuses[k].Reason
		}
	}
	return snapshot.Gang{}, ""
}

func (d decision) hasReason(name string, want plan.Reason) bool {
	_, reason := d.find(name)
	return reason == want
}

// mustTakeFromVision reports whether no GPU is free, and detector holds at least two GPUs more than the quota of its queue.
func (d decision) mustTakeFromVision() bool {
	if slices.ContainsFunc(d.Nodes, func(n *snapshot.Node) bool { return n.Usable && !n.Draining && n.Free().MilliGPU > 0 }) {
		return false
	}
	detector, _ := d.find("detector")
	var held int64
	for _, pod := range detector.Members {
		if pod.Node != "" {
			held += pod.Request.MilliGPU
		}
	}
	vision := d.Queue("vision")
	return vision != nil && vision.Quota.MilliGPU != snapshot.Unlimited && held-vision.Quota.MilliGPU >= 2000
}

var experiments = []experiment{
	{
		web.Experiment{
			ID: "budget", File: "queues.yaml", Title: "Raise a budget to $15.37/h",
			Before: "tune is waiting, because research may spend only $12 per hour.",
			After:  "capmgr buys four nodes, and tune starts when they have booted.",
		},
		func(text string) string {
			return strings.Replace(text, "{maxHourlyCost: 12}", "{maxHourlyCost: 15.37}", 1)
		},
		func(d decision) bool { return d.hasReason("tune", plan.BudgetExceeded) },
	},
	{
		web.Experiment{
			ID: "waste", File: "benchmark.yaml", Title: "Delete a forgotten job",
			Before: "benchmark finished days ago, but still holds GPUs that its team needs.",
			After:  "transcribe starts on the GPUs that benchmark has held.",
		},
		func(string) string { return "" },
		func(d decision) bool {
			return d.hasReason("benchmark", plan.Finished) && d.hasReason("transcribe", plan.WaitingForQuota)
		},
	},
	{
		web.Experiment{
			ID: "preempt", File: "assistant.yaml", Title: "Launch an urgent service",
			Before: "All GPUs are in use, but serving has two left in its quota.",
			After:  "assistant takes two workers from vision, which is over its quota.",
		},
		func(text string) string { return cmp.Or(text, string(exampleFile("assistant.yaml"))) },
		// After train, short jobs come and go, and the card would keep reappearing although assistant may get their GPUs instead.
		func(d decision) bool { return d.hasReason("train", plan.Running) && d.mustTakeFromVision() },
	},
}

// edited returns the path of the experiment's file, and its text before and after the edit.
func (e experiment) edited(dir string) (path, before, after string, err error) {
	path = filepath.Join(dir, e.File)
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return path, "", e.edit(""), nil
	}
	if err != nil {
		return path, "", "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxPlaygroundFiles+1))
	if len(text) > maxPlaygroundFiles {
		err = fmt.Errorf("%s has more than %d MiB", path, maxPlaygroundFiles>>20)
	}
	return path, string(text), e.edit(string(text)), err
}

// experiments returns the suggestions for the page. An experiment counts as done if its edit would change nothing. One that is
// not done is left out unless its situation exists.
func (p *playgroundSession) experiments() (all []web.Experiment) {
	if !p.isExample {
		return nil
	}
	for _, e := range experiments {
		_, before, after, err := e.edited(p.dir)
		if e.Done = before == after; err == nil && (e.Done || e.applies(*p.last.Load())) {
			all = append(all, e.Experiment)
		}
	}
	return all
}

// runExperiment edits the file of an experiment, and applies it at once.
func (p *playgroundSession) runExperiment(id string) error {
	k := slices.IndexFunc(experiments, func(e experiment) bool { return e.ID == id })
	if k < 0 || !p.isExample {
		return fmt.Errorf("this playground has no experiment %q", id)
	}
	p.mu.Lock() // The clock must not read a file that is half written.
	path, before, after, err := experiments[k].edited(p.dir)
	switch {
	case err != nil || before == after:
	case after == "":
		err = os.Remove(path)
	default:
		err = os.WriteFile(path, []byte(after), 0o600)
	}
	p.mu.Unlock()
	return cmp.Or(err, p.reload())
}
