package scenarios

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/capmgr/capmgr/test/reference"
	"github.com/capmgr/capmgr/test/reference/generate"
)

var (
	generatedRuns = flag.Uint64("generated.runs", 0, "the number of generated clusters that the reference judges")
	generatedFrom = flag.Uint64("generated.from", 1, "the seed of the first generated cluster")
	generatedWith = flag.String("generated.with", "", "a feature; clusters without it are skipped, and do not count as runs")
	shrinkEach    = flag.Int("generated.shrink", 1, "how many of the clusters that break the same rule are shrunk and printed")
)

// clustersWithAllFacts is how many of the first clusters it takes for each kind of fact that the reference knows to occur.
const clustersWithAllFacts = 400

// compared and notCompared add up the fields of the same names of all judges.
var compared, notCompared atomic.Int64

// wasteRates counts the clusters that show each kind of waste that is no violation.
type wasteRates struct {
	mu       sync.Mutex
	clusters map[string]int
}

func (r *wasteRates) add(waste []reference.Violation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	kinds := map[string]bool{}
	for _, v := range waste {
		kinds[string(v.Property)], kinds[v.Name()] = true, true
	}
	for kind := range kinds {
		r.clusters[kind]++
	}
}

// report does not use the test's log, which is hidden if the test passes.
func (r *wasteRates) report(judged int64) {
	for _, kind := range slices.Sorted(maps.Keys(r.clusters)) {
		fmt.Printf("%d of %d clusters (%.1f%%): %s\n", r.clusters[kind], judged, 100*float64(r.clusters[kind])/float64(judged), kind)
	}
}

// TestGeneratedClusters lets the reference judge generated clusters. It prints a failing cluster as a scenario file,
// after making it as small as possible.
//
// A gang must start if it has a permitted way, and no priority may be overtaken. Every eviction must be permitted, necessary and
// sufficient. Limits and budgets must hold, and no permitted purchase may be more than 20% cheaper unless a documented rule prefers the
// chosen one. No billed node may stay empty without a reason. Gangs are served in turn, so waste across gangs and chains of evictions are
// only counted.
//
// Plans that bind or evict, and a sample of the others, get two more checks. The facts of each status must agree with the objects, except
// for times and counts of refused launches. A scheduler without shortcuts must also make the same plan. That is not checked if a search has
// run out of budget, which may happen in at most one plan in twenty.
//
// CI judges the first 400 clusters, and fails if one kind of fact never occurs in them. Changing the generator changes the cluster of a
// seed, so keep a failing cluster as a scenario file.
func TestGeneratedClusters(t *testing.T) {
	if *generatedRuns == 0 {
		t.Skip("-generated.runs is not set: run make test-generated")
	}
	var mu sync.Mutex
	failures := map[string]int{}
	isAmongFirst := func(rule string) bool {
		mu.Lock()
		defer mu.Unlock()
		failures[rule]++
		return failures[rule] <= *shrinkEach
	}
	var judged atomic.Int64
	rates := wasteRates{clusters: map[string]int{string(reference.WasteAcrossGangs): 0, string(reference.EvictionChain): 0}}
	t.Cleanup(func() {
		rates.report(judged.Load())
		t.Logf("%d plans were compared with a decision without shortcuts, and %d had run out of budget", compared.Load(), notCompared.Load())
		if judged.Load() < clustersWithAllFacts || *generatedFrom != 1 || *generatedWith != "" {
			skipCheck(t, fmt.Sprintf("only a run with the first %d clusters checks that each kind of fact occurs", clustersWithAllFacts))
		} else if unseen := reference.UnseenFacts(); len(unseen) > 0 {
			t.Errorf("no status states these facts any more: %q", unseen)
		}
		if judged.Load() >= clustersWithAllFacts && notCompared.Load()*20 > compared.Load() {
			t.Error("too many searches in these small clusters run out of budget")
		}
	})
	rare, err := txtar.ParseFile("statuses/cluster-has-its-most-nodes.txtar")
	if err != nil {
		t.Fatal(err)
	}
	runScenario(t, rare)
	for _, seed := range generatedSeeds(t) {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			cluster := generate.Draw(seed)
			_, found, waste := runJudged(cluster, "")
			rates.add(waste)
			judged.Add(1)
			for _, rule := range slices.Sorted(maps.Keys(found)) {
				if !isAmongFirst(rule) {
					t.Errorf("%s\n%s", rule, found[rule])
					continue
				}
				archive, remaining, _ := runJudged(cluster.Shrink(func(smaller *generate.Cluster) bool {
					_, found, _ := runJudged(smaller, rule)
					return found[rule] != ""
				}), rule)
				t.Errorf("%s\n%s\n\n%s", rule, remaining[rule], txtar.Format(archive))
			}
		})
	}
}

// generatedSeeds returns the seeds that the flags select.
func generatedSeeds(t *testing.T) (seeds []uint64) {
	feature := generate.Feature(*generatedWith)
	if feature != "" && !slices.Contains(generate.AllFeatures(), feature) {
		t.Fatalf("-generated.with is %q, want one of %q", feature, generate.AllFeatures())
	}
	for seed := *generatedFrom; uint64(len(seeds)) < *generatedRuns; seed++ {
		if feature == "" || slices.Contains(generate.Draw(seed).Features(), feature) {
			seeds = append(seeds, seed)
		}
	}
	return seeds
}

// skipCheck reports a check that cannot run. CI sets CAPMGR_REQUIRE_CHECKS, so that it cannot lose the check by judging fewer clusters.
func skipCheck(t *testing.T, reason string) {
	if os.Getenv("CAPMGR_REQUIRE_CHECKS") != "" {
		t.Error(reason)
		return
	}
	fmt.Println("skipped:", reason)
}

// runJudged runs a cluster while the reference judges it. It returns the scenario with its output, and for each broken
// rule the first evidence. If a rule is given, the run ends as soon as it is broken, and slow checks of other rules are left out.
func runJudged(c *generate.Cluster, only string) (archive *txtar.Archive, found map[string]string, waste []reference.Violation) {
	archive, found = c.Scenario(), map[string]string{}
	events := slices.Concat([]byte("judge\n"), eventsOf(archive), []byte("judge-to-the-end\n"))
	archive = withEvents(archive, events)
	defer func() {
		if cause := recover(); cause != nil {
			found["no panic"] = fmt.Sprintf("%v\n%s", cause, debug.Stack())
		}
	}()
	s, err := newScenario(archive)
	if err != nil {
		return archive, map[string]string{"the cluster is valid": err.Error()}, nil
	}
	s.onlyRule = only
	output, err := s.runAll(events)
	if err != nil && !errors.Is(err, reference.ErrNoRest) && !errors.Is(err, reference.ErrFound) {
		found["no event or invariant fails"] = err.Error()
	}
	compared.Add(int64(s.judge.Compared))
	notCompared.Add(int64(s.judge.NotCompared))
	for _, v := range slices.Backward(s.violations()) {
		found[v.Name()] = v.String()
	}
	return withEvents(archive, output), found, s.judge.Waste
}
