package playground

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// experiment is a suggestion on the example's page. It only adds a file, as the user could do by hand.
type experiment struct {
	web.Experiment

	// applies reports whether it would have its effect. The example's jobs end as its clock runs, so some situations pass.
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

func always(decision) bool { return true }

var experiments = []experiment{
	{
		web.Experiment{
			ID: "submit", File: "finetune.yaml", Page: "/ui/workloads/default/rayjob/finetune", Title: "Submit a job",
			Effect: "capmgr buys four nodes, starts all pods together, and gives the nodes back.",
		},
		always,
	},
	{
		web.Experiment{
			ID: "preempt", File: "assistant.yaml", Page: "/ui/workloads/default/raycluster/detector", Title: "Launch an urgent service",
			Effect: "It takes two GPUs from a training, whose workers return on new nodes.",
		},
		// After train, short jobs come and go, and the card would keep reappearing although assistant may get their GPUs instead.
		func(d decision) bool { return d.hasReason("train", plan.Running) && d.mustTakeFromVision() },
	},
	{
		web.Experiment{
			ID: "break", File: "caption.yaml", Page: "/ui/workloads/default/rayjob/caption", Title: "Break an image",
			Effect: "A job cannot pull its image. capmgr says so, and stops paying for its nodes.",
		},
		always,
	},
	{
		web.Experiment{
			ID: "budget", File: "tune.yaml", Page: "/ui/workloads/default/raycluster/tune", Title: "Ask for too much",
			Effect: "A job would exceed a budget. capmgr says when it starts, and what would help.",
		},
		func(d decision) bool { return d.hasReason("train", plan.Running) },
	},
	{
		web.Experiment{
			ID: "reclaim", File: "grasp.yaml", Page: "/ui/workloads/default/raycluster/distill", Title: "Take reserved GPUs back",
			Effect: "Their owner gets its L40S, and the borrower continues on A10Gs.",
		},
		func(d decision) bool {
			distill, _ := d.find("distill")
			return snapshot.GPUsOfModel(distill.Members, "L40S") > 0
		},
	},
}

// isDone reports whether the directory has the experiment's file, or whether another file has created the workload of that name.
func (p *Session) isDone(e experiment) bool {
	_, err := os.Lstat(filepath.Join(p.Dir, e.File))
	_, reason := p.last.Load().find(strings.TrimSuffix(e.File, ".yaml"))
	return err == nil || reason != ""
}

// experiments returns the suggestions for the page. One that is not done is left out unless its situation exists.
func (p *Session) experiments() (all []web.Experiment) {
	if !p.isExample {
		return nil
	}
	for _, e := range experiments {
		if e.Done = p.isDone(e); e.Done || e.applies(*p.last.Load()) {
			all = append(all, e.Experiment)
		}
	}
	return all
}

// runExperiment adds the file of an experiment, and applies it at once.
func (p *Session) runExperiment(id string) (page string, err error) {
	k := slices.IndexFunc(experiments, func(e experiment) bool { return e.ID == id })
	if k < 0 || !p.isExample {
		return "", fmt.Errorf("this playground has no experiment %q", id)
	}
	e := experiments[k]
	if p.Reload() != nil {
		return "/ui/", nil //nolint:nilerr // The overview says which file has to be corrected first.
	}
	p.filesMu.Lock() // The clock must not read a file that is half written.
	if !p.isDone(e) {
		err = os.WriteFile(filepath.Join(p.Dir, e.File), exampleFile(e.File), 0o600)
	}
	p.filesMu.Unlock()
	return e.Page, cmp.Or(err, p.Reload())
}
