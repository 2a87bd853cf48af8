package preempt

import "github.com/capmgr/capmgr/pkg/model/gang"

// MostInOwnQueue returns an upper bound for the thousandths of GPUs that a gang may evict in its own queue, without moving them.
func (x *Index) MostInOwnQueue(g *gang.Info) (milliGPU int64) {
	q := x.byQueue[g.Queue]
	if q == nil || (q.unused == 0 && !x.outranksAny(g)) {
		return 0
	}
	for _, v := range q.victims {
		if v.IsUnused() || v.Gang.Priority < g.Priority {
			milliGPU += v.Request.MilliGPU
		}
	}
	return milliGPU
}
