package main

import (
	"fmt"
	"math"
	"slices"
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

// checks returns the goals of an experiment.
func (s series) checks() []check {
	if s.goals == nil {
		return nil
	}
	return s.goals(s)
}

// isSample reports whether a short run has too few workloads for the goals with scarce nodes.
func (s series) isSample() bool { return s.defaultsOnly && len(s.cases) < 3 }

// notDearer compares capmgr with the gang scheduler and Cluster Autoscaler, each with its defaults.
func (s series) notDearer() []check {
	above := 100 * (s.mean((*measurement).billRatio) - 1)
	all := append(s.conditions(), s.highestBill(3), check{what: "mean bill above the gang scheduler, in percent", got: above, most: 1})
	if s.small {
		longer := 0.0
		for _, m := range s.cases {
			longer += (m.capmgr[undeclared].wait - m.reference.wait) / float64(len(s.cases))
		}
		return append(all, check{what: "mean wait above the gang scheduler, in seconds", got: longer, most: 30})
	}
	if slices.ContainsFunc(s.cases, func(m *measurement) bool { return m.formerWaits[s.name] == 0 }) {
		return all
	}
	ratio := s.mean(func(m *measurement) float64 { return m.capmgr[undeclared].wait / m.formerWaits[s.name] })
	return append(all, check{what: "mean wait against the former spare GPUs", got: ratio, most: 1.1})
}

// shorterWaits applies when nodes are scarce. A small team has too few waiting jobs for their order to matter.
func (s series) shorterWaits() []check {
	if s.small {
		return s.conditions()
	}
	if s.isSample() {
		return []check{s.lostWork(), {what: "mean wait against the gang scheduler", got: s.meanRatio(undeclared), most: 1}}
	}
	all := append(s.conditions(), s.highestBill(1))
	what := fmt.Sprintf("longest wait above %d GPUs against the gang scheduler", largeGang)
	return append(all,
		check{what: "mean wait against the gang scheduler", got: s.meanRatio(undeclared), most: 0.55},
		s.worst(what, 1.2, func(m *measurement) float64 {
			return m.capmgr[undeclared].longestWait(largeGang) / max(1, m.reference.longestWait(largeGang))
		}))
}

func (s series) halfTheBill() []check {
	return []check{s.worst("bill against never Spot", 0.55, (*measurement).spotBill)}
}

func (s series) returnsToSpot() []check {
	return append(s.gentleMoves(), s.worst("bill against never Spot", 0.6, (*measurement).billWithMoves))
}

func (s series) movesPayOff() []check {
	above := func(m *measurement) float64 { return 100 * (m.billWithMoves() - 1) }
	return append(s.gentleMoves(), s.worst("bill above no replacements, in percent", 1, above))
}

func (s series) gentleMoves() []check {
	return []check{s.worst("work lost by moves, in percent", 2, func(m *measurement) float64 { return 100 * m.moves.capmgr.movedShare() })}
}

func (s series) likeOnDemand() []check {
	return []check{s.worst("bill against never Spot", 1.05, (*measurement).spotBill)}
}

func (s series) asGoodAsCareful() []check {
	return []check{s.worst("cost with delays against Spot for the jobs with checkpoints", 1.05, func(m *measurement) float64 {
		return m.relativeCost(m.spot[""])
	})}
}

// conditions make sure that a goal is not reached at the expense of lost work or longer waits, and that users are not punished for
// declaring runtimes.
func (s series) conditions() []check {
	all := []check{s.lostWork()}
	if s.small {
		return all
	}
	all = append(all, s.worst("mean wait of a workload against the gang scheduler", 1, func(m *measurement) float64 {
		return m.capmgr[undeclared].wait / m.reference.wait
	}))
	if !s.variesRuntimes {
		return all
	}
	none := s.meanRatio(undeclared)
	return append(all,
		check{what: "ratio with exact runtimes against none", got: s.meanRatio(exact) / none, most: 1},
		check{what: "ratio with too long runtimes against none", got: s.meanRatio(tooLong) / none, most: 1.05})
}

func (s series) lostWork() check {
	return s.worst("work lost by evictions, in percent", 0.5, func(m *measurement) float64 { return 100 * m.capmgr[undeclared].lostShare() })
}

func (s series) highestBill(most float64) check {
	return s.worst("bill above the gang scheduler, in percent", most, func(m *measurement) float64 { return 100 * (m.billRatio() - 1) })
}

// worst returns the check of a figure that every workload has to meet.
func (s series) worst(what string, most float64, figure func(*measurement) float64) check {
	c := check{what: what, got: math.Inf(-1), most: most}
	for _, m := range s.cases {
		if got := figure(m); got > c.got {
			c.got, c.where = got, m.name
		}
	}
	return c
}
