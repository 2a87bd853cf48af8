package usage

import (
	"fmt"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// sentences collects the notes that go with a report.
type sentences []string

func (s *sentences) addIf(applies bool, format string, args ...any) {
	if applies {
		*s = append(*s, fmt.Sprintf(format, args...))
	}
}

// notes says what was or could have been saved, and why the amounts may be incomplete.
func (c Caveats) notes(estimated snapshot.Dollars, total Amounts) []string {
	var s sentences
	if u := total.Utilization; u != nil {
		s = append(s, fmt.Sprintf("The GPU utilization was %s in the %s that were held and measured.", u, gpuHours(u.GPUHours)))
	}
	s.addReclaimable(total)
	s.addSpot(total.Spot)
	u := total.Uncertain
	s.addIf(u.NoPrice > 0, "The cost leaves out %s on nodes without a price.", gpuHours(u.NoPrice))
	s.addIf(u.AssumedPrice > 0, "The price of %s is assumed, and may differ from your bill.", gpuHours(u.AssumedPrice))
	s.addIf(u.Unmeasured > 0, "The use of %s was not measured, so they count as used.", gpuHours(u.Unmeasured))
	s.addIf(u.Unclassified > 0, "For %s, the ledger does not say whether price and use were known.", gpuHours(u.Unclassified))
	s.addIf(!c.ExpiredBefore.IsZero(), "The data before %s has expired.", c.ExpiredBefore.Format(time.DateOnly))
	s.addIf(!c.WorkloadsExpiredBefore.IsZero(), "The names of workloads before %s have expired, including their users.",
		c.WorkloadsExpiredBefore.Format(time.DateOnly))
	s.addIf(len(c.Damaged) > 0, "The ledger has damaged data, so some amounts may be missing: %s.", strings.Join(c.Damaged, ", "))
	s.addIf(estimated > 0, "%s of the total is an estimate for times when capmgr was not running.", overview.Hourly(estimated))
	s.addIf(c.Partial, "You see only the costs of your namespaces and their queues.")
	return s
}

func (s *sentences) addReclaimable(total Amounts) {
	freed := gpuHours(total.Reclaimable.GPUHours)
	if total.Reclaimable.Cost > 0 {
		freed += ", worth " + overview.Hourly(total.Reclaimable.Cost)
	}
	s.addIf(total.Reclaimable != Amount{}, "Taking idle GPUs back, as the idle policy Reclaim does, would have freed %s.", freed)
	s.addIf(total.ReclaimableIsUpperBound, "That is an upper bound, because some of these workloads may have been busy without using their GPUs.")
}

func (s *sentences) addSpot(spot *Spot) {
	if spot == nil {
		return
	}
	if saved, destroyed := spot.Saved, overview.Hourly(spot.Destroyed); saved != nil {
		s.addIf(*saved >= 0, "Spot instances saved %s, after %s for the work that interruptions destroyed.", overview.Hourly(*saved), destroyed)
		s.addIf(*saved < 0, "Spot instances cost %s more than they saved, because interruptions destroyed work worth %s.",
			overview.Hourly(-*saved), destroyed)
	}
	s.addIf(spot.UncomparedGPUHours > 0, "The discount for %s on Spot instances is unknown.", gpuHours(spot.UncomparedGPUHours))
}

// gpuHours formats a positive amount so that it never looks like zero.
func gpuHours(hours float64) string {
	if hours < 0.05 {
		return "less than 0.1 GPU-hours"
	}
	return fmt.Sprintf("%.1f GPU-hours", hours)
}
