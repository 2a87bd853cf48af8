package replay

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
)

// Comparison is how capmgr and the baselines ran the jobs of a trace.
type Comparison struct {
	Jobs       int       `json:"jobs"`
	GPUHours   float64   `json:"gpuHours"`          // that the jobs need
	LowerBound float64   `json:"lowerBoundDollars"` // see Replay.LowerBound
	Systems    []*Result `json:"systems"`           // capmgr first

	Announcements Announcements `json:"announcements"`
}

// Compare runs the jobs with capmgr and the baselines, at the same time. It returns an error if ctx is done before.
func (r *Replay) Compare(ctx context.Context) (*Comparison, error) {
	c := &Comparison{Jobs: len(r.Jobs), LowerBound: r.LowerBound(), Systems: make([]*Result, 3)}
	for _, j := range r.Jobs {
		c.GPUHours += float64(j.GPUs) * j.Duration.Hours()
	}
	var runs errgroup.Group
	runs.Go(func() (err error) {
		c.Systems[0], c.Announcements, err = r.Capmgr(ctx)
		return err
	})
	runs.Go(func() error {
		c.Systems[1], c.Systems[2] = r.GangsOnly(), r.PodByPod()
		return nil
	})
	return c, runs.Wait()
}

// Caveat says why the costs cannot be compared, "" if they can.
func (c *Comparison) Caveat() string {
	if !slices.ContainsFunc(c.Systems, func(r *Result) bool { return r.Unfinished > 0 }) {
		return ""
	}
	return "Costs are not compared, because some jobs never finished. Raise the limits, or remove the largest jobs."
}
