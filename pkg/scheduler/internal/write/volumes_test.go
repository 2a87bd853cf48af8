package write_test

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestVolumeStatus: a gang whose pods are being bound does not run before its claims have volumes.
func TestVolumeStatus(t *testing.T) {
	const awaited, problem = "claim data-1 has no volume", "ProvisioningFailed: no permission"
	for name, tc := range map[string]struct {
		change func(g *snapshot.Gang)
		reason plan.Reason
		quotes string
	}{
		"volumes are being created": {
			func(g *snapshot.Gang) { g.AwaitedVolumes = awaited },
			plan.WaitingForVolumes, awaited,
		},
		"the provisioner reports an error": {
			func(g *snapshot.Gang) {
				g.AwaitedVolumes, g.VolumeProblem = awaited, problem
			},
			plan.WaitingForVolumes, problem,
		},
		"elastic pod": {
			func(g *snapshot.Gang) {
				g.AwaitedVolumes, g.Members[0].Started = awaited, decidetest.Noon.Add(-time.Hour)
			},
			plan.Running, awaited,
		},
		"back-off": {
			func(g *snapshot.Gang) {
				g.StartBackoffUntil = decidetest.Noon.Add(time.Minute)
				g.StartFailure = snapshot.StartFailure{Action: snapshot.BindVolume, Message: problem}
				g.Members[0].Node, g.Members[1].Node = "", ""
			},
			plan.BackingOff, problem,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			c.AddNodes(2, 1)
			g := c.AddGang("train", "q", 50, 1, 2, 0, 1)
			for _, p := range g.Members {
				p.Started = time.Time{}
			}
			tc.change(g)
			if got := c.Status("train"); got.Reason != tc.reason || !strings.Contains(got.Message.String(), tc.quotes) {
				t.Errorf("got %q, want %s with %q", got.Sentence(), tc.reason, tc.quotes)
			}
		})
	}
}
