package manager

import (
	"math"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestListPrices(t *testing.T) {
	file := &v1alpha1.Config{Pricing: v1alpha1.Pricing{DiscountFactor: new(0.5), Nodes: []v1alpha1.NodePrice{
		{NodeSelector: map[string]string{"market": "spot"}, HourlyPrice: v1alpha1.Dollar / 4},
	}}}
	listed, _ := catalog.Lookup("g5.xlarge")
	for name, test := range map[string]struct {
		instanceType, market string
		want                 float64
	}{
		"the discount applies to the list price": {"g5.xlarge", "on-demand", listed.PricePerHour / 2},
		"a configured price wins":                {"g5.xlarge", "spot", 0.25},
		"an unknown type has no price":           {"workstation", "on-demand", 0},
	} {
		t.Run(name, func(t *testing.T) {
			cache := state.New(WithListPrices(file))
			labels := map[string]string{corev1.LabelInstanceTypeStable: test.instanceType, "market": test.market}
			cache.Nodes().OnAdd(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n", Labels: labels}}, false)
			cache.Advance(time.Now())
			if got := float64(cache.Snapshot().Node("n").Price) / 1e6; math.Abs(got-test.want) > 1e-6 {
				t.Errorf("got $%g an hour, want $%g", got, test.want)
			}
		})
	}
	if len(file.Pricing.Nodes) != 1 {
		t.Error("the list prices were added to the original configuration")
	}
}
