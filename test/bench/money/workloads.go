package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// workload is jobs on node groups, with what capmgr has to achieve there.
type workload struct {
	name, title string
	groups      []group
	length      time.Duration // of the part of the trace that it uses
	short       time.Duration // the same with -short
	joined      bool          // see joinJobs
	refused     bool          // see refusals

	settings []setting // of capmgr; the first one is judged
	maxRatio float64   // see frontier.ratio; 0: nodes are scarce, and the waits are judged instead
}

type group struct {
	instanceType, zone string
	maxNodes           int
}

// setting is one point of a frontier.
type setting struct {
	idleMinutes int
	spareFactor float64
	undeclared  bool // the jobs do not declare their runtime
}

func (s setting) String() string {
	text := fmt.Sprintf("idle %d min", s.idleMinutes)
	if s.spareFactor > 0 {
		text += fmt.Sprintf(", spare factor %g", s.spareFactor)
	}
	if s.undeclared {
		text += ", no runtimes"
	}
	return text
}

// spare returns a setting for each spare factor.
func spare(idleMinutes int, factors ...float64) (settings []setting) {
	for _, factor := range factors {
		settings = append(settings, setting{idleMinutes: idleMinutes, spareFactor: factor})
	}
	return settings
}

const day = 24 * time.Hour

var (
	large = []group{{"p4d-24xlarge", "a", 1000}}

	baselineIdleMinutes = []int{0, 2, 5, 10, 15, 20, 30, 60, 120}

	workloads = []workload{
		{name: "8-gpu", title: "The week on nodes with 8 GPUs", groups: large,
			length: 7 * day, short: 2 * day, maxRatio: 0.5,
			settings: append(spare(2, 5, 0, 10), setting{idleMinutes: 2, spareFactor: 5, undeclared: true})},
		{name: "1-gpu", title: "The week on nodes with 1 GPU", groups: []group{{"g5-xlarge", "a", 1000}},
			length: 7 * day, short: 2 * day, maxRatio: 0.5, settings: spare(1, 4.5, 0)},
		{name: "gangs", title: "Large gangs", groups: large, joined: true,
			length: 7 * day, short: 7 * day, maxRatio: 0.7, settings: spare(2, 9, 0, 16)},
		{name: "refusals", title: "Large gangs, with refusals", joined: true, refused: true,
			groups: []group{{"p4d-24xlarge", "a", 1000}, {"p4d-24xlarge", "b", 1000}},
			length: 7 * day, short: 7 * day, maxRatio: 0.7, settings: spare(2, 5, 0, 16)},
		{name: "types", title: "Three node types",
			groups: []group{{"g5-xlarge", "a", 150}, {"g5-12xlarge", "a", 50}, {"g5-48xlarge", "a", 100}},
			length: 100 * time.Hour, short: 2 * day, maxRatio: 1, settings: spare(2, 2, 0)},
		{name: "limit", title: "At most 30 nodes with 8 GPUs", groups: []group{{"p4d-24xlarge", "a", 30}},
			length: 42 * time.Hour, short: 42 * time.Hour, settings: spare(5, 0)},
	}
)

// replay returns the workload with a setting.
func (w workload) replay(trace []replay.Job, s setting) (*replay.Replay, error) {
	text := []byte(`apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {preemptionDelay: 5m}}
nodeGroups:
`)
	for _, g := range w.groups {
		text = fmt.Appendf(text,
			"- {name: %s, provider: aws, aws: {autoScalingGroup: %[1]s}, zone: %s, maxNodes: %d}\n",
			g.instanceType+"-"+g.zone, g.zone, g.maxNodes)
	}
	c, err := config.Decode(text)
	if err != nil {
		return nil, err
	}
	for k := range c.NodeGroups {
		c.NodeGroups[k].ScaleDownAfterIdle = &metav1.Duration{Duration: time.Duration(s.idleMinutes) * time.Minute}
	}
	r := &replay.Replay{Config: c, BootTime: replay.BootTimes(c, 20), SpareFactor: s.spareFactor,
		WithoutForecasts: true}
	r.Groups = func() map[string]*simulate.Group {
		groups, _ := simulate.GroupsOf(c, nil, nil) // Capmgr reports a missing one
		return groups
	}
	if w.joined {
		trace = joinJobs(trace)
	}
	for _, j := range trace {
		if !s.undeclared {
			j.Expected = j.Duration
		}
		if j.Submit < w.length {
			r.Jobs = append(r.Jobs, j)
		}
	}
	if len(r.Jobs) == 0 {
		return nil, fmt.Errorf("the trace has too few jobs in its first %s", w.length)
	}
	if w.refused {
		r.Refusals = w.refusals()
	}
	return r, nil
}

// joinJobs joins the jobs of each queue until they have at least 8, 16, 32 or 64 GPUs, drawn with 50, 30, 15 and 5 %.
// The gang is submitted with its last job, and needs the GPU time of all of them.
func joinJobs(jobs []replay.Job) (gangs []replay.Job) {
	type partial struct {
		size, gpus int
		work       time.Duration
	}
	random, open := seeded(), map[string]partial{}
	for _, j := range jobs {
		p := open[j.Queue]
		if p.size == 0 {
			k, _ := slices.BinarySearch([]float64{0.5, 0.8, 0.95}, random.Float64())
			p.size = 8 << k
		}
		p.gpus, p.work = p.gpus+j.GPUs, p.work+time.Duration(j.GPUs)*j.Duration
		if p.gpus >= p.size {
			j.GPUs, j.Duration = p.gpus, (p.work / time.Duration(p.gpus)).Round(time.Second)
			gangs, p = append(gangs, j), partial{}
		}
		open[j.Queue] = p
	}
	return gangs
}

// refusals lets each zone refuse 30 % of the time, for two hours at once.
func (w workload) refusals() (all []replay.Refusal) {
	random := seeded()
	for from := time.Duration(0); from < w.length; from += 2 * time.Hour {
		for _, g := range w.groups {
			if random.Float64() < 0.3 {
				all = append(all, replay.Refusal{Where: g.zone, From: from, Until: from + 2*time.Hour})
			}
		}
	}
	return all
}

func seeded() *rand.Rand { return rand.New(rand.NewPCG(1, 1)) } //nolint:gosec // every run has the same workload
