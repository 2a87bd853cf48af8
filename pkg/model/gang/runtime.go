package gang

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// guessedRuntime stands in for the runtime of new work about which nothing is known.
const guessedRuntime = time.Hour

// RuntimeOrGuess returns the expected runtime of a gang, or an hour if that is unknown.
func (i *Info) RuntimeOrGuess() time.Duration { return cmp.Or(i.ExpectedRuntime, guessedRuntime) }

// Remaining returns how much longer a running pod of a gang will probably run. If the runtime is unknown or has been exceeded, it
// assumes that the longer work has gone on, the longer it will continue.
func Remaining(g *snapshot.Gang, p *snapshot.Pod, now time.Time) time.Duration {
	runtime, ran := g.ExpectedRuntime, now.Sub(cmp.Or(p.Started, now))
	switch {
	case runtime == 0:
		return max(guessedRuntime, ran)
	case !g.ExpectedEnd.IsZero(): // The pod may have joined the gang later, so its own start is misleading.
		ran = g.ExpectedRuntime - g.ExpectedEnd.Sub(now)
	}
	return (runtime - ran).Abs()
}
