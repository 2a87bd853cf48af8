package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// experiment is one set of circumstances under which all systems run each workload.
type experiment struct {
	name, title string
	// groups returns the node groups for a workload, or nil if the experiment leaves it out.
	groups func(workload) []group
	// change changes the jobs or the cloud. It may be nil.
	change func(*replay.Replay)

	// scarce is set if jobs compete for too few nodes. Then the ratio compares waits instead of waste.
	scarce bool
	// goals returns what must hold. It is nil if the results are only published.
	goals func(series) []check
	// variesRuntimes is set if capmgr also runs with declared runtimes.
	variesRuntimes bool
	// defaultsOnly is set if the baselines run only with their default settings.
	defaultsOnly bool
	cache        cache
	// spotLifetime is the mean time until a Spot instance is interrupted. It is zero if there are no Spot instances.
	spotLifetime time.Duration
	// measuresMoves is set if the experiment has the runs of moves.go.
	measuresMoves bool
	// workloads, if there are any, replace the traces.
	workloads []workload
}

// group is a node group, whose name begins with its instance type.
type group struct {
	name, zone string
	maxNodes   int
}

var experiments = []experiment{
	{name: "8-gpu", title: "Nodes with 8 GPUs", groups: largeNodes, goals: series.notDearer, variesRuntimes: true},
	{name: "1-gpu", title: "Nodes with 1 GPU", groups: smallNodes, goals: series.notDearer, variesRuntimes: true},
	{name: "g5-mix", title: "Three node sizes", groups: threeSizes, goals: series.notDearer, variesRuntimes: true},
	{name: "scarce", title: "Scarce nodes with 8 GPUs", groups: scarceNodes, scarce: true, goals: series.shorterWaits, variesRuntimes: true},

	{name: "image-pull", title: "1 GPU and an image pull", groups: smallNodes, change: addImagePull},
	{name: "large-pods", title: "Pods with up to 8 GPUs", groups: largeNodes, change: enlargePods},
	{name: "checkpoints", title: "Jobs with checkpoints", groups: largeNodes, change: addCheckpoints},
	{name: "g5-mix-checkpoints", title: "Checkpoints on three node sizes", groups: threeSizes, change: addCheckpoints},
	{name: "refusals", title: "A cloud that often refuses", groups: twoZones, change: addRefusals},

	{name: "spot", title: "Spot for a day, all jobs with checkpoints",
		groups: bothKinds, spotLifetime: day, change: checkpointsInOneOf(1), goals: series.halfTheBill},
	{name: "spot-1d", title: "Spot for a day, half of the jobs with checkpoints",
		groups: bothKinds, spotLifetime: day, change: checkpointsInOneOf(2), goals: series.asGoodAsCareful},
	{name: "spot-7d", title: "Spot for a week, half of the jobs with checkpoints",
		groups: bothKinds, spotLifetime: 7 * day, change: checkpointsInOneOf(2), goals: series.asGoodAsCareful},
	{name: "long-gang-1d", title: "Spot for a day, a long gang without checkpoints",
		groups: bothKinds, spotLifetime: day, workloads: longGang, goals: series.likeOnDemand},
	{name: "long-gang-7d", title: "Spot for a week, a long gang without checkpoints",
		groups: bothKinds, spotLifetime: 7 * day, workloads: longGang, goals: series.likeOnDemand},

	{name: "empty-pool", title: "A Spot pool that is empty for an hour a day, jobs that save on eviction", measuresMoves: true,
		groups: bothKinds, spotLifetime: day, change: allOf(emptyPools, addCheckpoints), goals: series.returnsToSpot},
	{name: "empty-pool-budget", title: "A Spot pool that is empty for an hour a day, one job may move at a time", measuresMoves: true,
		groups: bothKinds, spotLifetime: day, change: allOf(emptyPools, addCheckpoints, oneJobAtATime)},
	{name: "empty-pool-periodic", title: "A Spot pool that is empty for an hour a day, periodic checkpoints", measuresMoves: true,
		groups: bothKinds, spotLifetime: day, change: allOf(emptyPools, checkpointsInOneOf(1)), goals: series.returnsToSpot},
	{name: "sold-out-sizes", title: "Three on-demand sizes that are often sold out, jobs that save on eviction", measuresMoves: true,
		groups: sizesForSmallTeams, change: allOf(addRefusals, addCheckpoints), goals: series.movesPayOff},
}

// addImagePull lets the first job on each node wait five minutes for its image.
func addImagePull(r *replay.Replay) { r.PullTime = 5 * time.Minute }

func largeNodes(workload) []group { return []group{{name: "p4d-24xlarge", maxNodes: 1000}} }

func smallNodes(w workload) []group {
	if w.skipsSmallNodes {
		return nil
	}
	return []group{{name: "g5-xlarge", maxNodes: 2000}}
}

func threeSizes(w workload) []group {
	if w.isSmall() { // It would use only the smallest size.
		return nil
	}
	return g5Sizes
}

var g5Sizes = []group{{name: "g5-xlarge", maxNodes: 150}, {name: "g5-12xlarge", maxNodes: 50}, {name: "g5-48xlarge", maxNodes: 100}}

func scarceNodes(w workload) []group {
	if w.scarceNodes == 0 {
		return nil
	}
	return []group{{name: "p4d-24xlarge", maxNodes: w.scarceNodes}}
}

func twoZones(workload) []group {
	return []group{{name: "p4d-24xlarge-a", zone: "a", maxNodes: 1000}, {name: "p4d-24xlarge-b", zone: "b", maxNodes: 1000}}
}

// enlargePods gives each job as few equal pods as fit on nodes with 8 GPUs.
func enlargePods(r *replay.Replay) {
	for k := range r.Jobs {
		j := &r.Jobs[k]
		j.GPUsPerPod = 8
		for j.GPUs%j.GPUsPerPod != 0 {
			j.GPUsPerPod--
		}
	}
}

// addCheckpoints lets each job save its work within two minutes when it is evicted.
func addCheckpoints(r *replay.Replay) {
	for k := range r.Jobs {
		r.Jobs[k].CheckpointTime = 2 * time.Minute
	}
}

// addRefusals lets each node group refuse 30 % of the time, for two hours at once.
func addRefusals(r *replay.Replay) {
	const period = 2 * time.Hour
	random := seeded()
	for from := time.Duration(0); from < r.Jobs[len(r.Jobs)-1].Submit; from += period {
		for _, g := range r.Config.NodeGroups {
			if random.Float64() < 0.3 {
				r.Refusals = append(r.Refusals, replay.Refusal{Where: g.Name, From: from, Until: from + period})
			}
		}
	}
}

// declaration is what users say about the runtimes of their jobs.
type declaration int

const (
	undeclared declaration = iota
	exact
	// tooLong is from 2 to 10 times the runtime.
	tooLong
	declarations
)

// declare sets the expected runtimes of jobs.
func (d declaration) declare(jobs []replay.Job) {
	random := seeded()
	for k := range jobs {
		factor := [...]float64{undeclared: 0, exact: 1, tooLong: 2 + 8*random.Float64()}[d]
		jobs[k].Expected = time.Duration(factor * float64(jobs[k].Duration)).Round(time.Second)
	}
}

func seeded() *rand.Rand { return rand.New(rand.NewPCG(1, 1)) } //nolint:gosec // Every run has to draw the same numbers.

// replay returns a workload under the circumstances of the experiment. The configuration only names the node groups and allows
// purchases, so capmgr runs with its defaults.
func (e experiment) replay(w workload) (*replay.Replay, error) {
	text := []byte(`apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {}}
nodeGroups:
`)
	for _, g := range e.groups(w) {
		text = fmt.Appendf(text, "- {name: %s, provider: aws, aws: {autoScalingGroup: %[1]s}, zone: %q, maxNodes: %d}\n",
			g.name, g.zone, g.maxNodes)
	}
	c, err := config.Decode(text)
	if err != nil {
		return nil, err
	}
	if _, err := simulate.GroupsOf(c, nil, nil); err != nil {
		return nil, err
	}
	r := &replay.Replay{Config: c, Jobs: slices.Clone(w.jobs), BootTime: replay.BootTimes(c, 20), WithoutForecasts: true}
	r.Groups = func() map[string]*simulate.Group {
		groups, _ := simulate.GroupsOf(c, nil, nil) // It has succeeded above.
		return groups
	}
	if e.hasSpot() {
		addSpot(r, e.spotLifetime)
	}
	if e.change != nil {
		e.change(r)
	}
	return r, nil
}
