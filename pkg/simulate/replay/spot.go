package replay

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// spotNotice is the time from the announcement of a Spot interruption to the end of the instance.
const spotNotice = 2 * time.Minute

// interruptedAt returns when the cloud announces that it will take an instance back, or zero if it never does. Without shortages, the
// lifetimes of instances are independent and exponentially distributed. An instance always completes its boot.
func (r *Replay) interruptedAt(g *simulate.Group, i *simulate.Instance) time.Time {
	mean := r.SpotLifetimes[g.Name]
	if mean == 0 {
		return time.Time{}
	}
	booted := i.Launched.Add(r.BootTime(g, i))
	if r.SpotShortage > 0 {
		return timeline.Latest(booted, traceStart.Add(r.nextShortage(g.Name, i.Launched.Sub(traceStart))))
	}
	return booted.Add(time.Duration(-math.Log(uniform(i.ID)) * float64(mean)))
}

// nextShortage returns when the first shortage of a Spot group after some time begins. The trace is divided into periods as long as the
// group's lifetime, and one shortage begins at a random moment of each. All systems therefore meet the same shortages.
func (r *Replay) nextShortage(group string, after time.Duration) time.Duration {
	length := r.SpotLifetimes[group]
	for period := max(0, int64(after/length)); ; period++ {
		moment := float64(period) + uniform(fmt.Sprint(group, "/", period))
		if at := time.Duration(moment * float64(length)).Truncate(time.Second); at > after {
			return at
		}
	}
}

// isPoolEmpty reports whether a node group is in a shortage of Spot instances.
func (r *Replay) isPoolEmpty(group string, at time.Duration) bool {
	return r.SpotLifetimes[group] > 0 && r.nextShortage(group, at-r.SpotShortage) <= at
}

// uniform returns a number above 0 and up to 1. It is derived from a hash, so that a replay is repeatable.
func uniform(key string) float64 {
	sum := sha256.Sum256([]byte(key))
	return (float64(binary.BigEndian.Uint16(sum[:])) + 1) / (1 << 16)
}
