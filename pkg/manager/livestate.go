package manager

import (
	"time"

	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

// LiveStatePath is where the leader gives its LiveState to `capmgr snapshot` and `capmgr plan`.
const LiveStatePath = "/doctor/state"

// LiveState is what decisions depend on, and only the running leader knows.
type LiveState struct {
	Time time.Time `json:"time"`
	// Memory includes the observations, such as idle times, which a running leader does not save.
	Memory  memory.Memory `json:"memory"`
	Reports state.Reports `json:"reports"`
}

func (c *clusterState) liveState(now time.Time) LiveState {
	return LiveState{Time: now, Memory: c.cache.SavedState(now), Reports: c.cache.Reports()}
}
