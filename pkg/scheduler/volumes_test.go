package scheduler_test

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestVolumeStatus: a gang whose pods are being bound does not run before its claims have volumes.
func TestVolumeStatus(t *testing.T) {
	const failed = "claim data-1 has no volume: ProvisioningFailed: no permission"
	for name, tc := range map[string]struct {
		change func(g *snapshot.Gang)
		want   string
	}{
		"volumes are being created": {
			func(g *snapshot.Gang) { g.AwaitedVolumes = "claim data-1 has no volume" },
			"WaitingForVolumes: claim data-1 has no volume. Starts when all of its claims have volumes.",
		},
		"the provisioner reports an error": {
			func(g *snapshot.Gang) {
				g.AwaitedVolumes, g.VolumeProblem = "claim data-1 has no volume", "ProvisioningFailed: no permission"
			},
			"WaitingForVolumes: claim data-1 has no volume: ProvisioningFailed: no permission. " +
				"Starts when all of its claims have volumes. Check the StorageClass and the events of the claim.",
		},
		"elastic pod": {
			func(g *snapshot.Gang) {
				g.AwaitedVolumes, g.Members[0].Started = "claim data-1 has no volume", noon.Add(-time.Hour)
			},
			"Running: its 2 pods are scheduled; some are not bound yet: claim data-1 has no volume.",
		},
		"back-off": {
			func(g *snapshot.Gang) {
				g.StartBackoffUntil = noon.Add(time.Minute)
				g.StartFailure = snapshot.StartFailure{Action: snapshot.BindVolume, Message: failed}
				g.Members[0].Node, g.Members[1].Node = "", ""
			},
			"BackingOff: " + failed + ". Retrying with back-off. Check the StorageClass and the events of the claim.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.addQueue("q", "", unlimited, unlimited)
			c.addNodes(2, 1)
			g := c.addGang("train", "q", 50, 1, 2, 0, 1)
			for _, p := range g.Members {
				p.Started = time.Time{}
			}
			tc.change(g)
			if got := c.status("train").Sentence(); got != tc.want {
				t.Errorf("got  %q\nwant %q", got, tc.want)
			}
		})
	}
}
