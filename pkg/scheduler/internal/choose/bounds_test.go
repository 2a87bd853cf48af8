package choose_test

import (
	"fmt"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestBoundsAreExactAtTheLimit checks that a gang of four GPUs gets its nodes if a limit has just enough room, and that no combinations
// of offers are tried if it has a little less. The details of the status still look at each offer.
func TestBoundsAreExactAtTheLimit(t *testing.T) {
	const groups = 50
	cases := map[string]func(c *decidetest.Cluster, gpus int){
		"maxGPUs": func(c *decidetest.Cluster, gpus int) {
			c.SetPurchaseLimits("team-a", func(l *snapshot.PurchaseLimits) { l.MaxGPUs = new(int64(gpus)) })
		},
		"maxGPUs, with two empty nodes": func(c *decidetest.Cluster, gpus int) {
			c.SetPurchaseLimits("team-a", func(l *snapshot.PurchaseLimits) { l.MaxGPUs = new(int64(gpus)) })
			c.AddIdleNodes(c.NodeGroups[0], 2, 0)
		},
		"maxHourlyCost": func(c *decidetest.Cluster, gpus int) {
			c.SetPurchaseLimits("team-a", func(l *snapshot.PurchaseLimits) { l.MaxHourlyCost = new(snapshot.Dollars(gpus) * 1_000_000) })
		},
		"maxNodes of the cluster": func(c *decidetest.Cluster, gpus int) { c.Limits.MaxNodes = &gpus },
		"limit of the provider": func(c *decidetest.Cluster, gpus int) {
			for _, g := range c.NodeGroups {
				g.ProviderLimits = []snapshot.ProviderLimit{{Name: "gpus", Max: int64(gpus), PerNode: 1}}
			}
		},
	}
	for name, limit := range cases {
		t.Run(name, func(t *testing.T) {
			withRoomFor := func(gpus int) *decidetest.Cluster {
				c := decidetest.New(t)
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.SetPurchaseLimits("team-a", nil)
				for k := range groups {
					c.AddNodeGroup(fmt.Sprintf("g%02d", k), "a", 1, snapshot.Dollars(1_000_000+k))
				}
				c.AddGang("train", "team-a", 50, 4, 4)
				limit(c, gpus)
				return c
			}
			if s := withRoomFor(4).Status("train"); s.Reason != plan.WaitingForNodes {
				t.Errorf("with enough room, got the reason %s, want %s", s.Reason, plan.WaitingForNodes)
			}
			if p := withRoomFor(3).Decide(); p.Statuses[0].Reason == plan.WaitingForNodes || p.Evaluated >= 4*groups {
				t.Errorf("with too little room, got the reason %s after %d evaluations, want a refusal after fewer than %d",
					p.Statuses[0].Reason, p.Evaluated, 4*groups)
			}
		})
	}
}
