package memory

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

func TestTimesAfterTakeover(t *testing.T) {
	earlier := takeover.Add(-24 * time.Hour)
	for name, test := range map[string]struct{ stoppedAt, want time.Time }{
		"restart":     {takeover.Add(-maxOutage), earlier},
		"long outage": {takeover.Add(-maxOutage - time.Second), takeover},
		"crash":       {time.Time{}, takeover},
		"wrong clock": {takeover.Add(time.Hour), takeover},
	} {
		saved := Memory{
			Gangs:         map[snapshot.GangID]*Gang{"g": {WaitingSince: earlier, BelowMinimumSince: earlier, GPUsUsedUntil: earlier}},
			MissingQueues: map[string]time.Time{"q": earlier},
			Observations: Observations{
				StoppedAt:  test.stoppedAt,
				IdleNodes:  map[string]time.Time{"n": earlier},
				UnusedGPUs: map[types.UID]time.Time{"p": earlier},
				BusyHeads:  map[snapshot.GangID]time.Time{"g": earlier},
			},
		}
		saved.TakeOver(takeover)
		m, n := Open(saved, &v1alpha1.Config{}), &snapshot.Node{Name: "n", Usable: true}
		m.UsableSince(takeover, n)
		p := &snapshot.Pod{UID: "p", Group: ray.HeadGroup, Started: earlier, RayNode: &snapshot.RayNode{}, Request: snapshot.Resources{MilliGPU: 1000}}
		g := &snapshot.Gang{ID: "g", Members: []*snapshot.Pod{p}}
		g.Ray.Status = &snapshot.RayStatus{Fresh: true}
		m.setHeadBusySince(g)
		for what, got := range map[string]time.Time{
			"the node is idle":              m.ObserveIdle(takeover, n),
			"the GPU is unused":             m.ObserveGPUUse(p, snapshot.NotInUse, false, takeover),
			"the head is busy":              g.Ray.Status.HeadBusySince,
			"the gang is idle":              m.Watched(m.Gangs["g"].GPUsUsedUntil),
			"the gang is below its minimum": m.Gangs["g"].BelowMinimumSince,
			"the queue is missing":          m.MissingQueues["q"],
		} {
			if !got.Equal(test.want) {
				t.Errorf("%s: %s since %s, want %s", name, what, got, test.want)
			}
		}
		if got := m.Gangs["g"].WaitingSince; !got.Equal(earlier) {
			t.Errorf("%s: the gang has lost its place, and waits since %s", name, got)
		}
	}
}

// Unlike the agent, dcgm-exporter is read only after the takeover, and does not say when a GPU last worked.
func TestFirstReadingsOfExporter(t *testing.T) {
	earlier := takeover.Add(-time.Hour)
	for name, test := range map[string]struct {
		unusedSince time.Time
		silence     time.Duration
		want        time.Time
	}{
		"unused before":           {earlier, time.Minute, earlier},
		"used before":             {time.Time{}, time.Minute, takeover.Add(snapshot.InUseFor)},
		"gap in the measurements": {earlier, time.Hour, takeover.Add(time.Hour)},
	} {
		m := Open(Memory{Observations: Observations{TakenOverAt: takeover}}, &v1alpha1.Config{})
		m.UnusedGPUs["p"] = test.unusedSince
		p, now := &snapshot.Pod{UID: "p", Started: earlier, Request: snapshot.Resources{MilliGPU: 1000}}, takeover.Add(test.silence)
		if got := m.ObserveGPUUse(p, snapshot.UseUnknown, false, now); !got.IsZero() {
			t.Errorf("%s: an unmeasured GPU is unused since %s", name, got)
		}
		if got := m.ObserveGPUUse(p, snapshot.NotInUse, true, now); !got.Equal(test.want) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
