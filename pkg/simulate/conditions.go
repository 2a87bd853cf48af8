package simulate

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/fnv"
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Refusal is a time in which the cloud has no capacity other than reserved instances.
type Refusal struct {
	Where       string        // a zone or a node group
	From, Until time.Duration // since the start of the trace
}

// refuses reports whether the cloud has no capacity for the group in a zone.
func (g *Group) refuses(zone string, now time.Time) bool {
	at := now.Sub(traceStart)
	return slices.ContainsFunc(g.refusals, func(r Refusal) bool {
		return (r.Where == zone || r.Where == g.Name) && r.From <= at && at < r.Until
	})
}

// spotNotice is the time from the announcement of a Spot interruption to the end of the instance.
const spotNotice = 2 * time.Minute

// interruptedAt returns when the cloud announces that it takes an instance back; zero: never. Lifetimes are
// exponentially distributed.
func (r *Replay) interruptedAt(g *Group, i *Instance) time.Time {
	mean := r.SpotLifetimes[g.Name]
	if mean == 0 {
		return time.Time{}
	}
	sum := sha256.Sum256([]byte(i.ID))
	uniform := (float64(binary.BigEndian.Uint16(sum[:])) + 1) / (1 << 16)
	return i.Launched.Add(r.BootTime(g, i) + time.Duration(-math.Log(uniform)*float64(mean)))
}

// groups returns the node groups for the run of one system.
func (r *Replay) groups() map[string]*Group {
	groups := r.Groups()
	for name, g := range groups {
		g.serial, g.refusals = firstSerial, r.Refusals
		if r.SpotLifetimes[name] > 0 {
			g.CapacityType = "spot"
		}
	}
	return groups
}

// BootTimes returns the boot times of instances: those of the configuration with a variation that depends on the name
// of the instance.
func BootTimes(config *v1alpha1.Config, percent int) func(*Group, *Instance) time.Duration {
	expected := map[string]time.Duration{}
	for _, g := range config.NodeGroups {
		expected[g.Name] = g.ExpectedBootTime.Duration
	}
	return func(g *Group, i *Instance) time.Duration {
		h := fnv.New32a()
		_, _ = h.Write([]byte(i.ID)) // never fails
		deviation := (float64(h.Sum32()%2001)/1000 - 1) * float64(percent) / 100
		return time.Duration(float64(expected[g.Name]) * (1 + deviation)).Round(time.Second)
	}
}
