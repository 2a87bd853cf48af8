package scheduler_test

import (
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

var (
	recordFile   = flag.String("plans.record", "", "write digests of the plans for random clusters to this file")
	compareFile  = flag.String("plans.compare", "", "compare the plans for random clusters with the digests in this file")
	shownCluster = flag.String("plans.show", "", "log the steps and reasons for one random cluster, such as random-7")
)

// TestPlansAreUnchanged shows whether a refactoring has changed any decision. It makes six consecutive plans for each
// of 4,000 random clusters, and records or compares digests of their steps and reasons. Wording is not part of them.
//
// It is a tool and not a gate, because many good changes alter some plan, and nobody can review a changed digest. It
// runs only with one of the flags above. `make plans-unchanged BASE=main` records the digests of another commit and
// compares the working tree with them. Both must generate the same random clusters.
func TestPlansAreUnchanged(t *testing.T) {
	if *recordFile == "" && *compareFile == "" && *shownCluster == "" {
		t.Skip("a tool for refactoring: run make plans-unchanged")
	}
	digests := map[string]planDigest{}
	add := func(name string, r *rand.Rand, s *snapshot.Snapshot, fit placement.Fitter) {
		history := decideRepeatedly(r, s, fit)
		digests[name] = history.digest()
		if name == *shownCluster {
			t.Logf("steps:\n%s\nreasons:\n%s", &history.steps, &history.reasons)
		}
	}
	const clustersPerGenerator = 2000
	drawn := rapid.Custom(drawSnapshot)
	for seed := range clustersPerGenerator {
		r := rand.New(rand.NewPCG(uint64(seed), 9))
		add(fmt.Sprintf("random-%d", seed), r, randomCluster(r), classFitter{})
		add(fmt.Sprintf("drawn-%d", seed), rand.New(rand.NewPCG(uint64(seed), 10)), drawn.Example(seed), taintFitter{})
	}
	if *compareFile != "" {
		compareDigests(t, readDigests(t, *compareFile), digests)
	}
	if *recordFile != "" {
		writeDigests(t, *recordFile, digests)
	}
}

// planHistory has the facts in the consecutive plans for one cluster.
type planHistory struct {
	steps, reasons strings.Builder
	effect         planEffect
}

// decideRepeatedly makes plans for a cluster. After each one, it applies the plan and changes the cluster at random.
func decideRepeatedly(r *rand.Rand, s *snapshot.Snapshot, fit placement.Fitter) *planHistory {
	const decisions = 6
	h, sched := &planHistory{}, scheduler.New(fit)
	for k := range decisions {
		p := sched.Decide(s)
		for _, step := range p.Steps {
			fmt.Fprint(&h.steps, k, " ", step.Kind(), " ", fmt.Sprintln(stepFacts(step)...))
			h.effect.add(stepEffect(step))
		}
		for _, status := range p.Statuses {
			fmt.Fprintln(&h.reasons, k, status.Gang.UID, status.Reason)
		}
		s = randomChanges(r, apply(s, p))
	}
	return h
}

func (h *planHistory) digest() planDigest {
	hash := func(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }
	return planDigest{Steps: hash(h.steps.String()), Reasons: hash(h.reasons.String()), Effect: h.effect}
}

// planDigest is what is recorded for one cluster.
type planDigest struct {
	Steps, Reasons string
	Effect         planEffect
}

// planEffect counts pods and nodes, to give an idea whether changed plans are better or worse.
type planEffect struct{ Bound, Evicted, Bought int }

func (e *planEffect) add(other planEffect) {
	e.Bound += other.Bound
	e.Evicted += other.Evicted
	e.Bought += other.Bought
}

func stepEffect(step plan.Step) (e planEffect) {
	switch s := step.(type) {
	case plan.Bind:
		e.Bound = len(s.Assignments)
	case plan.Evict:
		e.Evicted = len(s.Pods)
	case plan.CreateCapacityRequest:
		for _, p := range s.Purchases {
			e.Bought += p.Count
		}
	}
	return e
}

// stepFacts returns the fields that say what a step does, without its messages.
func stepFacts(step plan.Step) []any {
	podUID := func(p plan.PodRef) string { return p.UID }
	switch s := step.(type) {
	case plan.CreateCapacityRequest:
		facts := []any{s.Gang.UID, s.Attempt}
		for _, p := range s.Purchases {
			facts = append(facts, p.Count, p.Group, p.Zone)
		}
		return facts
	case plan.UpdateCapacityRequest:
		return []any{s.Request, s.State, s.Reason}
	case plan.Evict:
		return []any{s.Gang.UID, s.Beneficiary.UID, s.Whole, s.Relocates, s.IgnoresBudgets, sortedKeys(s.Pods, podUID)}
	case plan.Bind:
		return []any{s.Gang.UID, sortedKeys(s.Assignments, func(a plan.Assignment) string { return a.UID + ":" + a.Node })}
	case plan.ResizeWorkerGroup:
		removed := sortedKeys(s.RemovedWorkers, func(w plan.RemovedWorker) string { return w.UID })
		return []any{s.Gang.UID, s.Name, s.From, s.To, removed}
	case plan.SetMaxReplicas:
		return []any{s.Gang.UID, s.Name, s.From, s.To, s.ScaleGate}
	case plan.Suspend:
		return []any{s.Object.UID, s.Beneficiary.UID}
	case plan.Resume:
		return []any{s.Object.UID}
	case plan.TerminateNode:
		return []any{s.Instance}
	}
	panic(fmt.Sprintf("stepFacts has no case for %T", step))
}

func sortedKeys[T any](items []T, key func(T) string) []string {
	keys := make([]string, len(items))
	for k, item := range items {
		keys[k] = key(item)
	}
	slices.Sort(keys)
	return keys
}

func writeDigests(t *testing.T, file string, digests map[string]planDigest) {
	t.Helper()
	data, err := json.Marshal(digests)
	if err == nil {
		err = os.WriteFile(file, data, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func readDigests(t *testing.T, file string) (digests map[string]planDigest) {
	t.Helper()
	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &digests)
	}
	if err != nil {
		t.Fatal(err)
	}
	return digests
}

// compareDigests names the first clusters whose plans have changed, and sums up the effect over all of them.
func compareDigests(t *testing.T, before, after map[string]planDigest) {
	t.Helper()
	const maxNamed = 10
	var sumBefore, sumAfter planEffect
	changed := 0
	for _, name := range slices.Sorted(maps.Keys(after)) {
		was, is := before[name], after[name]
		if was == is {
			continue
		}
		changed++
		sumBefore.add(was.Effect)
		sumAfter.add(is.Effect)
		switch {
		case changed > maxNamed:
		case was.Steps == is.Steps:
			t.Errorf("%s: the steps are the same, but reasons have changed", name)
		default:
			t.Errorf("%s: steps have changed, with the effect %+v instead of %+v", name, is.Effect, was.Effect)
		}
	}
	if changed > 0 {
		t.Errorf("The plans for %d of %d clusters have changed, with the effect %+v instead of %+v. To see how, run this in both versions:\n"+
			"go test ./pkg/scheduler -v -run TestPlansAreUnchanged -plans.show NAME", changed, len(after), sumAfter, sumBefore)
	}
}
