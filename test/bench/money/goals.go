package main

import (
	"fmt"
	"math"
)

// largeGang is the size above which a gang needs more than one node with 8 GPUs.
const largeGang = 8

// check is a figure that must not exceed a limit.
type check struct {
	what      string
	got, most float64
	// where names the workload with the worst figure. It is empty for a mean.
	where string
}

// isMet compares with the precision of the published figures.
func (c check) isMet() bool { return math.Round(c.got*100) <= math.Round(c.most*100) }

// checks returns the goal of an experiment, and its conditions.
func (s series) checks() (all []check) {
	if s.goal == 0 {
		return nil
	}
	what := "waste against the best baseline at equal wait"
	if s.scarce {
		what = "mean wait against the gang scheduler"
	}
	all = append(all, check{what: what, got: s.meanRatio(undeclared), most: s.goal})
	if s.hasConditions {
		all = append(all, s.conditions()...)
	}
	return all
}

// conditions make sure that a good ratio is not bought with lost work, a higher bill or starving gangs, and that users are not
// punished for declaring runtimes.
func (s series) conditions() []check {
	all := []check{
		s.worst("work lost by evictions, in percent", 0.5, func(p, _ point) float64 { return 100 * p.lostShare() }),
		s.worst("bill above the bill of the gang scheduler, in percent", 1, func(p, reference point) float64 {
			return 100 * (p.TraceDollars/reference.TraceDollars - 1)
		}),
		s.worst("mean wait of a workload against the gang scheduler", 1, func(p, reference point) float64 {
			return p.wait / reference.wait
		}),
	}
	if s.scarce {
		what := fmt.Sprintf("longest wait above %d GPUs against the gang scheduler", largeGang)
		all = append(all, s.worst(what, 1.2, func(p, reference point) float64 {
			return p.longestWait(largeGang) / max(1, reference.longestWait(largeGang))
		}))
	}
	none := s.meanRatio(undeclared)
	return append(all,
		check{what: "ratio with exact runtimes against none", got: s.meanRatio(exact) / none, most: 1},
		check{what: "ratio with too long runtimes against none", got: s.meanRatio(tooLong) / none, most: 1.05})
}

// worst returns the check of a figure that every workload has to meet without declared runtimes.
func (s series) worst(what string, most float64, figure func(capmgr, reference point) float64) check {
	c := check{what: what, got: math.Inf(-1), most: most}
	for _, m := range s.cases {
		if got := figure(m.capmgr[undeclared], m.reference); got > c.got {
			c.got, c.where = got, m.name
		}
	}
	return c
}
