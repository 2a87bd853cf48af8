package scaling

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Nodes of unknown price are not purchased if there is a limit on cost.
func TestUnknownPrice(t *testing.T) {
	limit := snapshot.Dollars(1)
	cases := map[string]struct {
		unknown bool
		limit   func(*snapshot.Snapshot)
		want    bool
	}{
		"price known":          {false, func(s *snapshot.Snapshot) { s.Limits.MaxHourlyCost = new(limit) }, true},
		"no limit":             {true, func(*snapshot.Snapshot) {}, true},
		"limit of the cluster": {true, func(s *snapshot.Snapshot) { s.Limits.MaxHourlyCost = new(limit) }, false},
		"limit of the queue": {true, func(s *snapshot.Snapshot) {
			s.PurchaseLimits = map[string]snapshot.PurchaseLimits{"q": {MaxHourlyCost: &limit}}
		}, false},
		"default limit of queues": {true, func(s *snapshot.Snapshot) {
			s.DefaultPurchaseLimits = &snapshot.PurchaseLimits{MaxHourlyCost: &limit}
		}, false},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			s := &snapshot.Snapshot{
				NodeGroups: []*snapshot.NodeGroup{{Name: "g", Template: &snapshot.Node{}, PriceUnknown: tc.unknown}},
			}
			tc.limit(s)
			if got := Offers(s)[0].Unavailable; (got == Available) != tc.want {
				t.Errorf("got unavailable %v, want available: %t", got, tc.want)
			}
		})
	}
}
