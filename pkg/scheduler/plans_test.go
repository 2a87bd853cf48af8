package scheduler_test

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

var updateDigests = flag.Bool("update", false, "write testdata/plans.txt from the plans of this version")

var shown = flag.String("cluster", "", "log the steps for one cluster of TestPlansAreUnchanged, such as random-7")

// TestPlansAreUnchanged compares six consecutive plans for each of 4,000 random clusters with the digests in
// testdata/plans.txt. A commit that changes decisions updates the file with -update and says so.
//
// Each line has digests of the steps and of the reasons, and their effect. The snapshots share no objects, because
// comparing them takes longer than deciding; TestIncrementalDecisionMatchesFull tests that the plans are the same if
// they do.
func TestPlansAreUnchanged(t *testing.T) {
	const clusters, decisions = 2000, 6
	var got []string
	record := func(name string, r *rand.Rand, s *snapshot.Snapshot, fit cluster.Fitter) {
		steps, reasons, sched := sha256.New(), sha256.New(), scheduler.New(fit)
		var sum effect
		for range decisions {
			p := sched.Decide(s)
			for _, step := range p.ReportedSteps() {
				fmt.Fprintln(steps, digestOf(step))
				sum.add(step)
				if name == *shown {
					t.Log(step)
				}
			}
			for _, v := range p.Statuses {
				fmt.Fprintln(reasons, v.Gang.UID, v.Reason)
			}
			s = randomChanges(r, apply(s, p))
		}
		got = append(got, fmt.Sprintf("%s %x %x %d %d %d", name, steps.Sum(nil)[:4], reasons.Sum(nil)[:4],
			sum.bound, sum.evicted, sum.bought))
	}
	for seed := range uint64(clusters) {
		r := rand.New(rand.NewPCG(seed, 9)) //nolint:gosec // repeatable, not secret
		record(fmt.Sprintf("random-%d", seed), r, randomCluster(r), classFitter{})
	}
	drawn := rapid.Custom(drawSnapshot)
	for seed := range clusters {
		//nolint:gosec // as above
		record(fmt.Sprintf("drawn-%d", seed), rand.New(rand.NewPCG(uint64(seed), 10)),
			drawn.Example(seed), taintFitter{})
	}
	compareDigests(t, filepath.Join("testdata", "plans.txt"), got)
}

func compareDigests(t *testing.T, file string, got []string) {
	t.Helper()
	if *updateDigests {
		if err := os.WriteFile(file, []byte(strings.Join(got, "\n")+"\n"), 0o644); err != nil { //nolint:gosec // test data
			t.Fatal(err)
		}
		return
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Split(strings.TrimSpace(string(text)), "\n")
	if len(want) != len(got) {
		t.Fatalf("%s has %d lines, want %d", file, len(want), len(got))
	}
	var before, after effect
	changed := 0
	for k := range got {
		if got[k] == want[k] {
			continue
		}
		changed++
		was, is := before.addLine(t, want[k]), after.addLine(t, got[k])
		switch fields := strings.Fields(got[k]); {
		case changed > 10:
		case fields[1] == strings.Fields(want[k])[1]:
			t.Errorf("%s: the same steps with other reasons", fields[0])
		default:
			t.Errorf("%s: other steps: %+v, before %+v", fields[0], is, was)
		}
	}
	if changed > 0 {
		t.Errorf("%d of %d clusters changed, in sum from %+v to %+v; "+
			"-cluster NAME shows steps, and -update accepts them",
			changed, len(got), before, after)
	}
}

// effect counts pods and nodes. It shows whether changed plans are better or worse.
type effect struct{ bound, evicted, bought int }

func (e *effect) add(step plan.Step) {
	switch s := step.(type) {
	case plan.Bind:
		e.bound += len(s.Assignments)
	case plan.Evict:
		e.evicted += len(s.Pods)
	case plan.CreateCapacityRequest:
		for _, p := range s.Purchases {
			e.bought += p.Count
		}
	}
}

// addLine adds the effect in a line of plans.txt, and returns it.
func (e *effect) addLine(t *testing.T, line string) (one effect) {
	_, err := fmt.Sscan(line, new(string), new(string), new(string), &one.bound, &one.evicted, &one.bought)
	if err != nil {
		t.Fatalf("line %q: %v", line, err)
	}
	*e = effect{e.bound + one.bound, e.evicted + one.evicted, e.bought + one.bought}
	return one
}

// digestOf returns the effect of a step without its messages. The first words are part of the stored digests.
func digestOf(step plan.Step) string {
	switch st := step.(type) {
	case plan.CreateCapacityRequest:
		return fmt.Sprint("book ", st.Gang.UID, st.Attempt, purchases(st.Purchases))
	case plan.LaunchNodes:
		return fmt.Sprint("grow ", purchases([]plan.RequestedNodes{st.Purchase}))
	case plan.UpdateCapacityRequest:
		return fmt.Sprint("settle ", st.Request, st.State)
	case plan.Evict:
		return fmt.Sprint("evict ", st.Gang.UID, st.Beneficiary.UID, st.Whole, uids(st.Pods))
	case plan.Bind:
		var out []string
		for _, a := range st.Assignments {
			out = append(out, a.UID+" "+a.Node)
		}
		slices.Sort(out)
		return fmt.Sprint("bind ", st.Gang.UID, out)
	case plan.ResizeWorkerGroup:
		var out []plan.PodRef
		for _, l := range st.RemovedWorkers {
			out = append(out, l.PodRef)
		}
		return fmt.Sprint("resize ", st.Gang.UID, st.Name, st.From, st.To, uids(out))
	case plan.SetMaxReplicas:
		return fmt.Sprint("maxReplicas ", st.Gang.UID, st.Name, st.From, st.To)
	case plan.Suspend:
		return fmt.Sprint("suspend ", st.Object.UID, st.Beneficiary.UID)
	case plan.Resume:
		return fmt.Sprint("resume ", st.Object.UID)
	case plan.TerminateNode:
		return fmt.Sprint("terminate ", st.Instance)
	}
	panic(fmt.Sprintf("no digest of %T", step))
}

func purchases(list []plan.RequestedNodes) string {
	var out []string
	for _, p := range list {
		out = append(out, fmt.Sprint(p.Group, p.Count))
	}
	return strings.Join(out, ",")
}

func uids(pods []plan.PodRef) string {
	var out []string
	for _, p := range pods {
		out = append(out, p.UID)
	}
	slices.Sort(out)
	return strings.Join(out, ",")
}
