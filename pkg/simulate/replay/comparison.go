package replay

import (
	"cmp"
	"context"
	"slices"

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
}

// Compare runs the jobs with capmgr and, concurrently, with the baselines. It stops with an error when ctx is done.
func (r *Replay) Compare(ctx context.Context) (*Comparison, error) {
	if err := r.checkSize(); err != nil {
		return nil, err
	}
	c := &Comparison{Jobs: len(r.Jobs), GPUHours: r.gpuHours(), LowerBound: r.LowerBound(), Systems: make([]*Result, 4)}
	_, c.Surcharge = r.Surcharge()
	runs, ctx := errgroup.WithContext(ctx)
	runs.Go(func() (err error) {
		c.Systems[0], c.Announcements, err = r.Capmgr(ctx)
		return err
	})
	runs.Go(func() error {
		others := *r
		others.isCanceled = func() bool { return ctx.Err() != nil }
		c.Systems[1], c.Systems[2], c.Systems[3] = others.GangsOnly(), others.PodByPod(), others.Consolidating()
		return ctx.Err()
	})
	return c, runs.Wait()
}

// Caveat says why the costs cannot be compared, or returns "" if they can.
func (c *Comparison) Caveat() string {
	if !slices.ContainsFunc(c.Systems, func(r *Result) bool { return r.Unfinished > 0 }) {
		return ""
	}
	return "Costs are not compared, because some jobs never finished. " +
		cmp.Or(c.Systems[0].Obstacle, "Raise the limits, or remove the largest jobs.")
}
