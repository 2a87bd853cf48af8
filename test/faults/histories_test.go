package faults

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var (
	runs     = flag.Uint64("faults.runs", 0, "number of seeds, instead of the fixed ones")
	from     = flag.Uint64("faults.from", 1, "first seed")
	printLog = flag.Bool("faults.log", false, "print the log of all seeds")
)

// fixedSeeds is how many seeds are played unless the flags say otherwise.
const fixedSeeds = 20

// selectedSeeds returns the seeds that the flags select, or else the first few.
func selectedSeeds(few uint64) (seeds []uint64) {
	switch {
	case *runs > 0:
		few = *runs
	case testing.Short():
		few = 1
	}
	for k := range few {
		seeds = append(seeds, *from+k)
	}
	return seeds
}

// history is a random cluster with random events and faults.
type history struct {
	kind string
	seed uint64
	draw func(seed uint64) *simulation
}

// historiesOf returns a history with RayJobs for each seed, and one with everyday work for each provider. Every third seed also has a
// longer one in which nodes are replaced. A short run has only the first.
func historiesOf(seeds []uint64) (all []history) {
	for _, seed := range seeds {
		all = append(all, history{"jobs", seed, drawJobs})
		if testing.Short() {
			continue
		}
		all = append(all, history{"aws", seed, drawEveryday}, history{"karpenter", seed, drawWithKarpenter})
		if seed%3 == 0 {
			all = append(all, history{"replacements", seed, drawReplacements})
		}
	}
	return all
}

func (h history) String() string { return fmt.Sprintf("%s-%d", h.kind, h.seed) }

func drawEveryday(seed uint64) *simulation {
	h := newEventSource(generateWorld(seed), seed)
	return &simulation{w: h.w, end: 20 * time.Minute, event: func(time.Duration) { h.next() }, stop: h.stop}
}

func drawWithKarpenter(seed uint64) *simulation {
	s := drawEveryday(seed)
	s.w.useKarpenter()
	return s
}

// play plays a history, and reports violated invariants. It logs a digest, by which the runs of different processes can be compared.
func (h history) play(t *testing.T) *world {
	t.Helper()
	var s *simulation
	withVirtualTime(t, int64(h.seed), func(t *testing.T) {
		s = h.draw(h.seed)
		s.run(t)
	})
	t.Logf("%s has %d turns and the digest %.8x", h, s.w.faults.given, sha256.Sum256([]byte(s.w.logText())))
	if len(s.w.violations) > 0 {
		t.Errorf("%s:\n%s\nlog:\n%s", h, strings.Join(s.w.violations, "\n"), s.w.logText())
	}
	return s.w
}

func TestHistories(t *testing.T) {
	makeCheckers(t)
	all, played, reached := historiesOf(selectedSeeds(fixedSeeds)), 0, map[situation]int{}
	for _, h := range all {
		t.Run(h.String(), func(t *testing.T) {
			played++
			for s, times := range h.play(t).reached {
				reached[s] += times
			}
		})
	}
	hasEnoughSeeds := played == len(all) && len(selectedSeeds(fixedSeeds)) >= fixedSeeds
	for _, s := range situations {
		t.Logf("%d times: %s", reached[s], s)
		if hasEnoughSeeds && reached[s] == 0 {
			t.Errorf("no history reaches this situation any more: %s", s)
		}
	}
}

// TestHistoriesRepeat plays seeds twice. If they differ, look for a goroutine that is woken together with another one and takes no turn,
// or for the order of a map.
func TestHistoriesRepeat(t *testing.T) {
	makeCheckers(t)
	for _, h := range historiesOf(selectedSeeds(3)) {
		t.Run(h.String(), func(t *testing.T) {
			first, second := h.play(t), h.play(t)
			if diff := cmp.Diff(first.log, second.log); diff != "" || first.faults.given != second.faults.given {
				t.Errorf("the first run has %d turns, and the second has %d:\n%s", first.faults.given, second.faults.given, diff)
			}
		})
	}
}

// A preemption takes workers of a minimum while the group has pending ones. The executor would refuse to do that with a resize.
func TestMinimumIsTakenBesidePendingWorkers(t *testing.T) {
	makeCheckers(t)
	history{"aws", 205, drawEveryday}.play(t)
}
