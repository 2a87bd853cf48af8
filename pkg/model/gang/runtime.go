package gang

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// guessedRuntime stands in for the runtime of new work about which nothing is known.
const guessedRuntime = time.Hour

// RuntimeOrGuess returns the likely runtime of a gang, or an hour if that is unknown.
func (i *Info) RuntimeOrGuess() time.Duration { return cmp.Or(i.Runtime, guessedRuntime) }

// LikelyRuntime returns how long a gang will probably run, or 0 if that is unknown. Earlier runs are used only if they agree within a
// factor of 1.5. Unlike ExpectedRuntime, the result is not a promise, so it must not be relied on as a deadline.
func LikelyRuntime(g *snapshot.Gang) time.Duration {
	shortest, longest := slices.Min(g.EarlierRuntimes[:]), slices.Max(g.EarlierRuntimes[:])
	if shortest <= 0 || longest > shortest+shortest/2 || (g.ExpectedRuntime > 0 && !g.EndsByDeadline) {
		return g.ExpectedRuntime
	}
	return min(longest, cmp.Or(g.ExpectedRuntime, longest))
}

// Remaining returns how much longer a running pod of a gang will probably run. If the runtime is unknown or has been exceeded, it
// assumes that the longer work has gone on, the longer it will continue.
func Remaining(g *snapshot.Gang, p *snapshot.Pod, now time.Time) time.Duration {
	runtime, ran := LikelyRuntime(g), now.Sub(cmp.Or(p.Started, now))
	switch {
	case runtime == 0:
		return max(guessedRuntime, ran)
	case !g.ExpectedEnd.IsZero(): // The pod may have joined the gang later, so its own start is misleading.
		ran = g.ExpectedRuntime - g.ExpectedEnd.Sub(now)
	}
	return (runtime - ran).Abs()
}
