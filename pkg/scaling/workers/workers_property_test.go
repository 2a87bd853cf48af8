package workers_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
)

var now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// drawRayCluster draws a gang in any state in which KubeRay, its head and other clients may leave it.
func drawRayCluster(t *rapid.T) rayCluster {
	number := func(name string, from, to int) int { return rapid.IntRange(from, to).Draw(t, name) }
	yes := func(name string) bool { return rapid.Bool().Draw(t, name) }
	c := newRayCluster(number("replicas", 0, 6), number("minReplicas", 0, 3), number("maxReplicas", 3, 8))
	c.workers.Hosts = number("hosts", 1, 3)
	c.workers.UserMaxReplicas = c.workers.MaxReplicas + number("maxReplicas lowered by", 0, 3)
	c.workers.DesiredReplicas = min(max(number("desired", 0, 8), c.workers.MinReplicas), c.workers.UserMaxReplicas)
	c.Groups[1].Min = number("minimum", 0, c.workers.DesiredReplicas*c.workers.Hosts)
	c.Ray.Opportunistic, c.workers.ChangedByOthers = yes("opportunistic"), yes("changed by others")
	if yes("Ray's autoscaler") {
		c.Ray.ReplicasOwner = snapshot.ReplicasOwnerRay
	}
	if yes("demand is known") {
		c.workers.RayDemand = new(c.workers.Replicas + number("demand", 0, 3))
	}
	c.Ray.IdleTimeout = time.Duration(number("idle timeout", 0, 5)) * time.Minute
	c.Ray.Status.Fresh, c.Ray.Status.HasPendingDemand = yes("fresh"), yes("pending demand")
	for _, at := range []*time.Time{&c.workers.LastScaleUp, &c.workers.LastScaleDown} {
		*at = now.Add(-time.Duration(number("seconds since scaling", 0, 90)) * time.Second)
	}
	if yes("field conflict") {
		c.Ray.FieldConflictUntil = now.Add(time.Duration(number("minutes of conflict", -1, 1)) * time.Minute)
	}
	for k := range number("existing replicas", 0, 7) {
		state := rapid.SampledFrom([]string{
			"", "pending", "idle", "terminating", "draining", "unknown",
		}).Draw(t, "state")
		for h := range c.workers.Hosts {
			name := fmt.Sprintf("p%d-%d", k, h)
			if c.workers.Hosts > 1 {
				name += fmt.Sprintf("@r%d", k)
			}
			c.pods(name + " " + state)
		}
	}
	c.pods("head idle")
	c.Members[len(c.Members)-1].Group = "headgroup"
	if yes("workersToDelete") {
		c.workers.WorkersToDelete = []string{"other", "p0-0", "gone"}
		c.workers.DeletedByCapmgr = rapid.SampledFrom([][]string{nil, {"gone"}, {"p0-0", "gone"}}).Draw(t,
			"deleted by capmgr")
	}
	return c
}

func drawGrant(t *rapid.T, c rayCluster) workers.Grant {
	g := workers.Grant{Gang: c.ID, Group: "w", Replicas: rapid.IntRange(-1, 9).Draw(t, "granted")}
	for _, p := range c.Members {
		if p.Group == "w" && rapid.IntRange(0, 9).Draw(t, "evicted") == 0 {
			g.Evicted = append(g.Evicted, p.UID)
		}
	}
	return g
}

// least counts the fewest replicas of the worker group.
func (c rayCluster) least() (n int) {
	for n < c.workers.MinReplicas || n*c.workers.Hosts < c.Groups[1].Min {
		n++
	}
	return n
}

// replicas returns the workers by replica.
func (c rayCluster) replicas() map[string][]*snapshot.Pod {
	replicas := map[string][]*snapshot.Pod{}
	for _, p := range c.Members {
		if p.Group == "w" {
			name := cmp.Or(p.Replica, p.Name)
			replicas[name] = append(replicas[name], p)
		}
	}
	return replicas
}

func TestWorkerStepLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawRayCluster(t)
		grant := drawGrant(t, c)
		steps, next := workers.Steps(&snapshot.Snapshot{Now: now, Gangs: []*snapshot.Gang{c.Gang}},
			[]workers.Grant{grant})
		switch {
		case len(steps) > 1:
			t.Fatalf("%d steps for one group", len(steps))
		case !next.IsZero() && !next.After(now):
			t.Fatalf("the next change is due at %s, in the past", next)
		case len(steps) == 0:
			return
		case now.Before(c.Ray.FieldConflictUntil):
			t.Fatal("a step during a field conflict")
		}
		if s, ok := steps[0].(plan.SetMaxReplicas); ok {
			if s.To < c.least() || s.To > max(c.workers.UserMaxReplicas, c.least()) ||
				s.From != c.workers.MaxReplicas || s.To == s.From && s.ScaleGate == c.workers.ScaleGate {
				t.Fatalf("wrong maxReplicas for %+v: %s", *c.workers, s)
			}
			return
		}
		r := steps[0].(plan.ResizeWorkerGroup)
		checkReplicas(t, c, r, grant)
		checkRemovedWorkers(t, c, r, grant)
	})
}

func checkReplicas(t *rapid.T, c rayCluster, r plan.ResizeWorkerGroup, grant workers.Grant) {
	most := c.workers.DesiredReplicas
	if c.Ray.Opportunistic {
		most = c.workers.UserMaxReplicas // or fewer, by the demand of the program
	}
	switch {
	case r.To < r.From && r.To < c.least():
		t.Fatalf("below the minimum of %d: %s", c.least(), r)
	case r.To > r.From && r.To > max(most, c.least()):
		t.Fatalf("more than %d wanted replicas: %s", most, r)
	case r.To > r.From && r.To > max(grant.Replicas, c.least()):
		t.Fatalf("more than %d granted replicas: %s", grant.Replicas, r)
	case r.To >= r.From && len(r.RemovedWorkers) > 0:
		t.Fatalf("workers are removed without a scale-down: %s", r)
	}
}

// checkRemovedWorkers requires whole replicas, and no busy one while an idle or pending one stays, unless it is evicted
// or draining.
func checkRemovedWorkers(t *rapid.T, c rayCluster, r plan.ResizeWorkerGroup, grant workers.Grant) {
	removed := func(p *snapshot.Pod) bool {
		return slices.ContainsFunc(r.RemovedWorkers, func(w plan.RemovedWorker) bool { return w.UID == p.UID })
	}
	pods, replicas, busyRemoved, spareKept := 0, 0, "", ""
	for name, hosts := range c.replicas() {
		gone, evicted, draining, spare := 0, false, false, true
		for _, p := range hosts {
			if removed(p) {
				gone++
			}
			reported := c.Ray.Status.Fresh && p.RayNode != nil
			evicted = evicted || slices.Contains(grant.Evicted, p.UID)
			draining = draining || reported && p.RayNode.Draining
			spare = spare && (p.Node == "" || p.Terminating || reported && !p.RayNode.IdleSince.IsZero())
		}
		switch {
		case gone != 0 && gone != len(hosts):
			t.Fatalf("%d of %d hosts of replica %s are removed: %s", gone, len(hosts), name, r)
		case gone > 0 && !spare && !evicted && !draining:
			busyRemoved = name
		case gone == 0 && spare:
			spareKept = name
		}
		pods += gone
		if gone > 0 {
			replicas++
		}
	}
	switch {
	case pods != len(r.RemovedWorkers):
		t.Fatalf("%d of %d removed workers are pods of the group: %s", pods, len(r.RemovedWorkers), r)
	case r.To < r.From && replicas != r.From-r.To:
		t.Fatalf("%d replicas are removed: %s", replicas, r)
	case busyRemoved != "" && spareKept != "":
		t.Fatalf("the busy replica %s is removed, and %s is not: %s", busyRemoved, spareKept, r)
	}
}

// TestWorkerStepsConverge applies steps as the executor and KubeRay do until there are none.
func TestWorkerStepsConverge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := drawRayCluster(t)
		c.Ray.FieldConflictUntil, c.workers.WorkersToDelete, c.workers.DeletedByCapmgr = time.Time{}, nil, nil
		if c.Ray.Status.Fresh && c.workers.RayDemand == nil { // a head that reports idle nodes reports demand
			c.workers.RayDemand = &c.workers.Replicas
		}
		grant, at := drawGrant(t, c), now
		grant.Evicted = nil
		for round := range 12 {
			steps, next := workers.Steps(&snapshot.Snapshot{Now: at, Gangs: []*snapshot.Gang{c.Gang}},
				[]workers.Grant{grant})
			switch {
			case len(steps) > 0:
				at = at.Add(time.Second)
				c.apply(steps[0], at, round)
			case next.IsZero():
				return
			default:
				at = next
			}
		}
		t.Fatal("there are still steps after 12 rounds")
	})
}

func (c rayCluster) apply(step plan.Step, at time.Time, round int) {
	from, to := 0, 0
	switch s := step.(type) {
	case plan.SetMaxReplicas:
		from, to, c.workers.MaxReplicas, c.workers.ScaleGate = s.From, s.To, s.To, s.ScaleGate
	case plan.ResizeWorkerGroup:
		from, to = s.From, s.To
		c.workers.Replicas, c.workers.ChangedByOthers = s.To, false
		if c.workers.RayDemand != nil {
			c.workers.RayDemand = &c.workers.Replicas
		}
		c.workers.WorkersToDelete = nil
		for _, w := range s.RemovedWorkers {
			c.workers.WorkersToDelete = append(c.workers.WorkersToDelete, w.Name)
		}
		c.workers.DeletedByCapmgr = c.workers.WorkersToDelete
		c.Members = slices.DeleteFunc(c.Members, func(p *snapshot.Pod) bool {
			return slices.Contains(c.workers.WorkersToDelete, p.Name)
		})
		c.createWorkers(at, round)
	}
	switch {
	case to > from:
		c.workers.LastScaleUp = at
	case to < from:
		c.workers.LastScaleDown = at
	}
}

// createWorkers creates the missing replicas as KubeRay does.
func (c rayCluster) createWorkers(at time.Time, round int) {
	for k := len(c.replicas()); k < c.workers.Replicas; k++ {
		for h := range c.workers.Hosts {
			name := fmt.Sprintf("new-%d-%d-%d", round, k, h)
			p := &snapshot.Pod{UID: name, Name: name, Group: "w", Created: at}
			if c.workers.Hosts > 1 {
				p.Replica = fmt.Sprintf("new-%d-%d", round, k)
			}
			c.Members = append(c.Members, p)
		}
	}
}
