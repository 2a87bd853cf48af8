package explain

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

func TestMissingNodePoolIsNoLimit(t *testing.T) {
	const name = "NodePool gpu, which does not exist"
	g := &snapshot.NodeGroup{Name: "g5", ProviderLimits: []snapshot.ProviderLimit{{Name: name, PerNode: 1, IsFault: true}}}
	r := &facts.Result{Reason: plan.ScalingLimitReached, Unavailable: &scaling.Unavailable{Limit: &limits.Exceeded{Group: g, ProviderLimit: name}}}
	if got := brokenGroupTexts(r); got == nil || got.reason != plan.CapacityUnavailable || !got.needsAction || !strings.Contains(got.message.String(), name) {
		t.Errorf("got %+v", got)
	}
}
