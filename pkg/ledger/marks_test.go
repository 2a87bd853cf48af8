package ledger

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestMarks(t *testing.T) {
	const all = 4000 * 3600
	listed := map[string]string{corev1.LabelInstanceTypeStable: "listed"}
	outside := func(labels map[string]string) func(*cluster) {
		return func(c *cluster) {
			c.group.Instances, c.nodes["n"].Group, c.nodes["n"].Object = nil, "", &corev1.Node{}
			c.nodes["n"].Object.Labels = labels
		}
	}
	onSpot := func(c *cluster) {
		c.group.CapacityType, c.group.InstanceType, c.gangs["job"].CheckpointInterval = "spot", "listed", 45*time.Minute
	}
	for name, test := range map[string]struct {
		before, after func(*cluster)
		want          Marks
	}{
		"group without a price": {before: func(c *cluster) { c.group.Price, c.group.PriceUnknown = 0, true }, want: Marks{Unpriced: all}},
		"free group":            {before: func(c *cluster) { c.group.Price = 0 }},
		"node without a price":  {before: outside(nil), want: Marks{Unpriced: all}},
		"list price":            {before: outside(listed), want: Marks{AssumedPrice: all}},
		"no measurement":        {before: func(c *cluster) { c.gangs["job"].Members[0].GPUsInUse = false }, want: Marks{Unmeasured: all}},
		"unknown discount":      {before: func(c *cluster) { c.group.CapacityType = "spot" }, want: Marks{Spot: all, SpotUncompared: all}},
		"Spot interruption":     {onSpot, func(c *cluster) { c.removeNode("n") }, Marks{Spot: all, SpotDiscount: 6e6, SpotLoss: 2.5e6}},
		"assumed for a group":   {before: func(c *cluster) { c.group.PriceAssumed = true }, want: Marks{AssumedPrice: all}},
		"published price": {before: func(c *cluster) {
			outside(listed)(c)
			c.nodes["n"].Price = dollar
		}},
		"Spot price of the zone": {
			before: func(c *cluster) {
				c.group.CapacityType, c.group.OnDemandPrice, c.nodes["n"].Price = "spot", 8*dollar, 3*dollar
			},
			want: Marks{Spot: all, SpotDiscount: 5e6},
		},
		"utilization": {
			before: func(c *cluster) {
				c.gangs["job"].Members[0].GPUUtilization = snapshot.Utilization{Measured: true, Percent: 25}
			},
			want: Marks{Sampled: all, Utilized: all / 4},
		},
		"preemption on Spot": {
			onSpot, func(c *cluster) { c.pass(0, plan.Evict{Gang: c.gangs["job"].Ref(), Whole: true}) }, Marks{Spot: all, SpotDiscount: 6e6},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := busyCluster(t)
			c.Accountant = NewAccountant(&Ledger{}, []v1alpha1.NodePrice{{NodeSelector: listed, HourlyPrice: 10 * v1alpha1.Dollar, Assumed: true}})
			c.gangs["job"].Members[0].GPUsInUse = true
			test.before(c)
			c.pass(time.Hour)
			if test.after != nil {
				test.after(c)
			}
			c.bind("job", "")
			c.pass(0)
			c.save()
			test.want[Marked] = all
			if got := sum(c.stored().Rows(Query{}, ByWorkload)).Marks; got != test.want {
				t.Errorf("got %v, want %v", got, test.want)
			}
		})
	}
}
