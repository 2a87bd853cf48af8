package replay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

// Comparison describes how capmgr and the baselines ran the jobs of a trace.
type Comparison struct {
	// Jobs and GPUHours are the size of the trace.
	Jobs     int     `json:"jobs"`
	GPUHours float64 `json:"gpuHours"`

	// LowerBound and Surcharge are the results of the methods of Replay with these names.
	LowerBound float64 `json:"lowerBoundDollars"`
	Surcharge  float64 `json:"surchargeDollars"`

	// Systems has the results of Capmgr, GangsOnly, PodByPod and Consolidating. Scripts rely on this order.
	Systems       []*Result     `json:"systems"`
	Announcements Announcements `json:"announcements"`

	// Restrictions names the settings that only capmgr obeys, and Unrestricted is its result without any. Both are empty if such settings
	// made no difference.
	Restrictions []string `json:"restrictions,omitempty"`
	Unrestricted *Result  `json:"unrestricted,omitempty"`
}

// Compare runs the jobs with capmgr and, concurrently, with the baselines. It stops with an error when ctx is done.
func (r *Replay) Compare(ctx context.Context) (*Comparison, error) {
	if err := r.checkSize(); err != nil {
		return nil, err
	}
	c := &Comparison{Jobs: len(r.Jobs), GPUHours: r.gpuHours(), LowerBound: r.LowerBound(), Systems: make([]*Result, 4)}
	_, c.Surcharge = r.Surcharge()
	var unrestricted *Result
	runs, running := errgroup.WithContext(ctx)
	runs.Go(func() (err error) {
		c.Systems[0], c.Announcements, err = r.Capmgr(running)
		return err
	})
	runs.Go(func() (err error) {
		others := *r
		others.isCanceled = func() bool { return running.Err() != nil }
		c.Systems[1], c.Systems[2], c.Systems[3] = others.GangsOnly(), others.PodByPod(), others.Consolidating()
		unrestricted, err = r.unrestricted(running)
		return cmp.Or(running.Err(), err)
	})
	err := runs.Wait()
	if err == nil && unrestricted != nil && unrestricted.differsFrom(c.Systems[0]) {
		c.Unrestricted = unrestricted
		c.Restrictions, err = r.blame(ctx, unrestricted)
	}
	return c, err
}

// ForDisplay returns a copy in which the unrestricted result, if there is one, follows capmgr's among the systems.
func (c *Comparison) ForDisplay() *Comparison {
	out := *c
	if c.Unrestricted != nil {
		out.Systems = slices.Insert(slices.Clone(c.Systems), 1, c.Unrestricted)
	}
	return &out
}

// Conditions says in which ways the systems did not have the same conditions.
func (c *Comparison) Conditions() (sentences []string) {
	if len(c.Restrictions) > 0 {
		sentences = append(sentences, "Only capmgr obeys these settings, which changed its result: "+someOf(c.Restrictions)+".",
			"Compare the other systems with the second column.")
	}
	return append(sentences, c.spotConditions()...)
}

func (c *Comparison) spotConditions() (sentences []string) {
	capmgr, others := c.Systems[0], c.Systems[1:]
	if !capmgr.UsesSpot && slices.ContainsFunc(others, func(r *Result) bool { return r.UsesSpot }) {
		sentences = append(sentences, "The other systems use Spot nodes, and capmgr uses none.",
			"By default, it avoids them for work that an interruption would destroy.")
	}
	var groups []string
	for _, s := range others {
		groups = append(groups, s.UninterruptedSpot...)
	}
	gain := "The other systems gain"
	if len(groups) == 0 {
		gain, groups = "capmgr gains", capmgr.UninterruptedSpot
	}
	if groups = slices.Compact(slices.Sorted(slices.Values(groups))); len(groups) > 0 {
		sentences = append(sentences, gain+" from Spot nodes that this simulation never interrupts: "+someOf(groups)+".",
			"To simulate interruptions, add --spot "+groups[0]+"=1d.")
	}
	return sentences
}

// someOf lists names, as far as a sentence has room for them.
func someOf(names []string) string {
	const room = 8
	if len(names) > room {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:room], ", "), len(names)-room)
	}
	return strings.Join(names, ", ")
}

// Caveat says why the costs cannot be compared, or returns "" if they can.
func (c *Comparison) Caveat() string {
	if !slices.ContainsFunc(c.Systems, func(r *Result) bool { return r.Unfinished > 0 }) {
		return ""
	}
	return "Costs are not compared, because some jobs never finished. " +
		cmp.Or(c.Systems[0].Obstacle, "Raise the limits, or remove the largest jobs.")
}
