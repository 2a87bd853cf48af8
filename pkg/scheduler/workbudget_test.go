package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestWorkBudgetLeavesFreeCapacity: 100 gangs that do not fit use up the work budget. A small gang after them starts
// all the same.
func TestWorkBudgetLeavesFreeCapacity(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(20, 1)
	for k := range 100 {
		g := c.AddGang(fmt.Sprintf("large%03d", k), "q", 75, 1, 1)
		g.Members[0].Request.MilliGPU = 2000 + int64(k)
		g.PodSetHash = fmt.Sprint("large", k) // so that no result is reused
		g.Members[0].Class = g.PodSetHash
	}
	c.AddGang("small", "q", 50, 1, 1)
	c.WorkBudget = 100
	p := c.Decide()
	if !p.Truncated {
		t.Errorf("the plan is not truncated after %d evaluations", p.Evaluated)
	}
	if len(p.Steps) != 1 || p.Steps[0].(plan.Bind).Gang.Name != "small" {
		t.Errorf("got steps %v, want the small gang to be bound", p.Steps)
	}
}

// TestWorkIsLinear: with ten times the nodes, a decision on the same pending gangs needs at most about ten times the
// evaluations.
func TestWorkIsLinear(t *testing.T) {
	evaluated := func(nodes int) int64 {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(nodes, 1)
		for k := range nodes {
			c.AddGang(fmt.Sprintf("running%04d", k), "q", 50, 1, 1, k)
		}
		for k := range 5 {
			g := c.AddGang(fmt.Sprintf("pending%d", k), "q", 50, 1, 1)
			g.Members[0].Request.MilliGPU = int64(1+k%3) * 1000
			g.PodSetHash = fmt.Sprint(g.Members[0].Request)
		}
		return c.Decide().Evaluated
	}
	if few, many := evaluated(50), evaluated(500); many > 11*few {
		t.Errorf("got %d evaluations for 500 nodes and %d for 50", many, few)
	}
}
