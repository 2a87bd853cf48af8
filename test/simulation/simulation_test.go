// Seeds math/rand, which is used for the jitter of repeated calls.
//
//go:debug randseednop=0

package simulation

import (
	"context"
	_ "embed"
	"flag"
	"fmt"
	oldrand "math/rand"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/capmgr/capmgr/pkg/util/guard"
)

var (
	//go:embed testdata/seeds
	failedSeeds string
	//go:embed testdata/sharing-seeds
	sharingSeeds string
	//go:embed testdata/trouble-seeds
	troubleSeeds string
	//go:embed testdata/karpenter-seeds
	karpenterSeeds string
	//go:embed testdata/basic-seeds
	basicSeeds string
	//go:embed testdata/slip-seeds
	slipSeeds string

	runs     = flag.Int("simulation.runs", 5, "number of seeds, besides those that failed before")
	from     = flag.Uint64("simulation.from", 1, "first seed")
	printLog = flag.Bool("simulation.log", false, "print the log of all seeds")
)

// TestMain runs one goroutine at a time. Otherwise, the order of two goroutines that wake up at the same virtual time
// would be random.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	// The manager survives a panic and tries again, which would hide the bug from a simulation.
	guard.SetReporter(func(step string, err error, stack string) {
		fmt.Fprintf(os.Stderr, "FAIL: %s: %v\n%s", step, err, stack)
		os.Exit(1)
	})
	os.Exit(m.Run())
}

// TestSimulation runs the seeds that failed before, and a number of others.
func TestSimulation(t *testing.T) {
	makeCheckers(t)
	seeds := seedsIn(t, "slip-seeds", slipSeeds)
	for k := range *runs {
		seeds = append(seeds, *from+uint64(k)) //nolint:gosec // not negative
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runSeed(t, seed, allEvents) })
		t.Run(fmt.Sprintf("karpenter-%d", seed), func(t *testing.T) { runSeed(t, seed, withKarpenter) })
	}
	for _, seed := range seedsIn(t, "trouble-seeds", troubleSeeds) {
		t.Run(fmt.Sprintf("without-slips-%d", seed), func(t *testing.T) { runSeed(t, seed, withoutSlips) })
	}
	for _, seed := range seedsIn(t, "karpenter-seeds", karpenterSeeds) {
		t.Run(fmt.Sprintf("karpenter-without-slips-%d", seed), func(t *testing.T) { runSeed(t, seed, karpenterWithoutSlips) })
	}
	for _, seed := range seedsIn(t, "sharing-seeds", sharingSeeds) {
		t.Run(fmt.Sprintf("without-trouble-%d", seed), func(t *testing.T) { runSeed(t, seed, withoutTrouble) })
	}
	for _, seed := range seedsIn(t, "seeds", failedSeeds) {
		t.Run(fmt.Sprintf("without-sharing-%d", seed), func(t *testing.T) { runSeed(t, seed, withoutSharing) })
	}
	for _, seed := range seedsIn(t, "basic-seeds", basicSeeds) {
		t.Run(fmt.Sprintf("basic-%d", seed), func(t *testing.T) { runSeed(t, seed, onlyBasic) })
	}
}

// seedsIn returns the seeds in a testdata file. A short run skips them, and uses only the seeds that the flags select.
func seedsIn(t *testing.T, file, text string) (seeds []uint64) {
	t.Helper()
	if testing.Short() {
		return nil
	}
	for _, line := range strings.Split(text, "\n") {
		word, _, _ := strings.Cut(line, " ")
		if word == "" || word == "#" {
			continue
		}
		n, err := strconv.ParseUint(word, 10, 64)
		if err != nil {
			t.Fatalf("testdata/%s: %v", file, err)
		}
		seeds = append(seeds, n)
	}
	return seeds
}

// eventSet is a set of events and faults. New kinds of events go into a new set, so that seeds that failed in the past
// still behave the same.
type eventSet int

const (
	withKarpenter         eventSet = iota // all events, and the provider karpenter
	allEvents                             // for testdata/slip-seeds, and those that have not failed
	karpenterWithoutSlips                 // for testdata/karpenter-seeds
	withoutSlips                          // for testdata/trouble-seeds
	withoutTrouble                        // for testdata/sharing-seeds
	withoutSharing                        // for testdata/seeds
	onlyBasic                             // for testdata/basic-seeds
)

// runSeed runs the simulation of one seed, and reports violated invariants.
func runSeed(t *testing.T, seed uint64, events eventSet) {
	t.Helper()
	var s *simulation
	withVirtualTime(t, int64(seed), func(t *testing.T) { //nolint:gosec // only a seed
		w := generateWorld(seed)
		w.faults.basic = events == onlyBasic
		h := &eventSource{w: w, base: newRand(seed, 1), more: newRand(seed, 3)}
		if events != onlyBasic {
			h.latest = newRand(seed, 4)
		}
		if events == withKarpenter || events == karpenterWithoutSlips {
			w.useKarpenter()
		}
		if events <= allEvents {
			h.slips = newRand(seed, 7)
			w.putOwnClass(ownPriority)
		}
		if events <= withoutSlips {
			h.trouble = newRand(seed, 6)
			w.labelLate(time.Duration(1+h.trouble.IntN(45)) * time.Second)
		}
		if events <= withoutTrouble {
			h.sharing = newRand(seed, 5)
		}
		s = &simulation{w: w, end: 20 * time.Minute, event: func(time.Duration) { h.next() }, stop: h.stop}
		s.run(t)
	})
	if len(s.w.violations) > 0 {
		t.Errorf("seed %d (add it to testdata/slip-seeds):\n%s\nlog:\n%s",
			seed, strings.Join(s.w.violations, "\n"), s.w.logText())
	}
}

func withVirtualTime(t *testing.T, seed int64, f func(*testing.T)) {
	t.Helper()
	oldrand.Seed(seed) //nolint:staticcheck // see randseednop above
	synctest.Test(t, f)
}

// newRand returns one of several independent random sources of a seed.
func newRand(seed, n uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed, n)) //nolint:gosec // reproducible, not secret
}

// simulation is a cluster and the events in it.
type simulation struct {
	w     *world
	end   time.Duration          // when faults and events end
	event func(at time.Duration) // called every second until then, with the lock held
	stop  func()                 // reverts what would prevent a stable state
}

// settleTimeout is how long the cluster may take to reach a stable state after the last fault. Limits on growth apply
// for an hour, and idle timeouts grow up to an hour.
const settleTimeout = 150 * time.Minute

// run runs the manager until the state is stable or an invariant is violated.
func (s *simulation) run(t *testing.T) {
	t.Helper()
	w := s.w
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		w.runManager(ctx)
	}()
	quiet := 0
	for tick := 1; quiet < 2 && !w.hasViolations(); tick++ {
		_ = sleep(ctx, time.Second)
		at := time.Since(epoch)
		w.locked(func() {
			w.chargeSecond()
			if at < s.end {
				s.event(at)
			}
			w.advanceNodes()
			w.startHolders()
			w.collectGarbage()
			w.reconcile()
			w.checkDurations(w.uptime())
			if at >= s.end && !w.faultsEnded {
				w.logLocked("faults end")
				w.faultsEnded = true
				s.stop()
			}
		})
		if at >= s.end {
			w.faults.turnOff()
		}
		if at < s.end+2*time.Minute || tick%30 != 0 {
			continue
		}
		left := w.unfinished(t)
		quiet++
		if left != "" {
			quiet = 0
		}
		if left != "" && at > s.end+settleTimeout {
			w.locked(func() { w.violation("no stable state: %s", left) })
		}
	}
	stop()
	<-ended
	w.recorders.Wait()
	if !w.hasViolations() {
		w.checkLedger(t.Context())
	}
	if *printLog {
		t.Logf("log:\n%s", w.logText())
	}
}
