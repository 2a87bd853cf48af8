package karpenter

import (
	"fmt"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// reserve gives the node class some reservations for two g5.xlarge each, whose IDs are cr-0, cr-1 and so on.
func (c *cluster) reserve(capacityTypes string, fields ...string) {
	var all []string
	for k, f := range fields {
		all = append(all, fmt.Sprintf("{id: cr-%d, instanceType: g5.xlarge, availabilityZone: us-east-1b, %s}", k, f))
		c.karpenter.SetReservationSize(fmt.Sprint("cr-", k), 2)
	}
	c.change("  subnets:", "  capacityReservations: ["+strings.Join(all, ", ")+"]\n  subnets:",
		"requirements:", "requirements:\n      - {key: karpenter.sh/capacity-type, operator: In, values: ["+capacityTypes+"]}")
}

func TestReservationsGoFirst(t *testing.T) {
	const both, ordinary, block = "reserved, on-demand", "reservationType: default", "reservationType: capacity-block"
	for name, tc := range map[string]struct {
		allowed, capacityType string
		reservations, selects []string
		want                  string
	}{
		"on-demand group":           {both, "on-demand", []string{ordinary}, nil, "cr-0,cr-0,"},
		"reserved group never pays": {both, "reserved", []string{block, ordinary}, nil, "cr-1,cr-1"},
		"NodePool forbids them":     {"on-demand", "on-demand", []string{ordinary}, nil, ",,"},
		"pods select on-demand":     {both, "on-demand", []string{ordinary}, []string{capacityTypeLabel}, ",,"},
		"unsafe kinds":              {both, "on-demand", []string{block, "interruptible: true", ordinary}, nil, "cr-2,cr-2,"},
	} {
		inCluster(t, name, func(c *cluster) {
			c.reserve(tc.allowed, tc.reservations...)
			g := group("g5.xlarge")
			g.Pool.CapacityType = tc.capacityType
			_, err := c.provider.Launch(c.Context(), cloud.LaunchRequest{Group: g, Count: 3, Zone: "us-east-1b", Needs: cloud.Needs{Labels: tc.selects}})
			var got []string
			for _, i := range c.observe(g)[0].Instances {
				got = append(got, i.Reservation)
			}
			if strings.Join(got, ",") != tc.want {
				c.Errorf("the instances are in the reservations %q (%v), want %q", got, err, tc.want)
			}
		})
	}
}

func TestReservedMarket(t *testing.T) {
	inCluster(t, "follows the node class", func(c *cluster) {
		c.reserve("reserved", "state: active", "state: active")
		if got, err := c.provider.Markets(c.Context(), "gpu", ""); fmt.Sprint(got) != "[{g5.xlarge reserved}]" {
			c.Errorf("got the markets %v, %v", got, err)
		}
		g := group("g5.xlarge")
		g.Pool.CapacityType = cloud.Reserved
		if got := c.observe(g)[0].Reservations; len(got) != 2 || got[0] != (cloud.Reservation{ID: "cr-0", Zone: "us-east-1b", Uncounted: true}) {
			c.Errorf("got the reservations %v", got)
		}
		c.reserve("reserved")
		if got := c.observe(g)[0]; got.Err != nil || len(got.Reservations) > 0 {
			c.Errorf("after the end of the reservations, the group is %+v", got)
		}
	})
}
