package write_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestWorkerGroups: capmgr sets the replicas of RayClusters to what fits, and the maxReplicas of those that Ray scales.
func TestWorkerGroups(t *testing.T) {
	const train, inference, xlarge = 50, 125, 1_006_000
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  []string
	}{
		"start with the workers that fit": {
			func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				c.AddRayCluster("g", "q", train, 2, 4, 4)
			},
			[]string{"bind gang/default/g: g-0 to node-00, g-1 to node-01",
				"scale group w of raycluster/default/g from 4 to 2, removing g-2, g-3: because of NoNodeFits"},
		},
		"scale up to the desired replicas": {
			func(c *decidetest.Cluster) {
				c.AddNodes(5, 1)
				c.AddRayCluster("g", "q", train, 2, 2, 4, 0, 1)
			},
			[]string{"scale group w of raycluster/default/g from 2 to 4"},
		},
		"scale up to the limit of the queue": {
			func(c *decidetest.Cluster) {
				c.Queue("q").Limit.MilliGPU = 3000
				c.AddNodes(5, 1)
				c.AddRayCluster("g", "q", train, 2, 2, 4, 0, 1)
			},
			[]string{"scale group w of raycluster/default/g from 2 to 3"},
		},
		"replica with one of two pods": {
			func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				decidetest.UseTwoHosts(c.AddRayCluster("g", "q", train, 2, 3, 2, 0, 1))
			},
			nil,
		},
		"replica with both pods": {
			func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				decidetest.UseTwoHosts(c.AddRayCluster("g", "q", train, 2, 4, 2, 0, 1))
			},
			[]string{"bind gang/default/g: g-2 to node-02, g-3 to node-03"},
		},
		"replica with one of two pods bound": {
			func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				decidetest.UseTwoHosts(c.AddRayCluster("g", "q", train, 2, 4, 2, 0, 1, 2))
			},
			[]string{"bind gang/default/g: g-3 to node-03"},
		},
		"capacity reserved until KubeRay creates the pods": {
			func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				g := c.AddRayCluster("g", "q", train, 2, 2, 4, 0, 1)
				g.Groups[0].Workers.Replicas, g.Groups[0].Workers.LastScaleUp = 4, decidetest.Noon.Add(-time.Second)
				c.AddGang("late", "q", train, 1, 1)
			},
			nil,
		},
		"reservation expires if KubeRay creates no pods": {
			func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				g := c.AddRayCluster("g", "q", train, 2, 2, 4, 0, 1)
				g.Groups[0].Workers.Replicas, g.Groups[0].Workers.LastScaleUp = 4, decidetest.Noon.Add(-2*time.Minute)
				c.AddGang("late", "q", train, 1, 1)
			},
			[]string{"bind gang/default/late: late-0 to node-02"},
		},
		"purchase for the desired replicas": {
			func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				c.AddNodeGroup("g5", "a", 1, xlarge)
				c.SetPurchaseLimits("q", nil)
				c.AddRayCluster("g", "q", train, 2, 2, 4, 0, 1)
			},
			[]string{"launch 2 nodes of g5 for default/g",
				"scale group w of raycluster/default/g from 2 to 4"},
		},
		"opportunistic workers on free nodes only": {
			func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				c.AddNodeGroup("g5", "a", 1, xlarge)
				c.SetPurchaseLimits("q", nil)
				c.AddRayCluster("g", "q", train, 2, 2, 2, 0, 1).Ray.Opportunistic = true
				c.AddGang("late", "q", train, 1, 1)
			},
			[]string{"bind gang/default/late: late-0 to node-02",
				"scale group w of raycluster/default/g from 2 to 3"},
		},
		"placement group that does not fit": {
			func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				g := c.AddRayCluster("g", "q", train, 2, 2, 2, 0, 1)
				demand := 5
				g.Ray.Opportunistic, g.Groups[0].Workers.RayDemand, g.Groups[0].Workers.DemandBatches =
					true, &demand, []snapshot.Batch{{To: 5}}
			},
			nil,
		},
		"placement group that fits": {
			func(c *decidetest.Cluster) {
				c.AddNodes(5, 1)
				g := c.AddRayCluster("g", "q", train, 2, 2, 2, 0, 1)
				demand := 5
				g.Ray.Opportunistic, g.Groups[0].Workers.RayDemand, g.Groups[0].Workers.DemandBatches =
					true, &demand, []snapshot.Batch{{To: 5}}
			},
			[]string{"scale group w of raycluster/default/g from 2 to 5"},
		},
		"reclaimed workers are named in the scale down": {
			func(c *decidetest.Cluster) {
				c.Queue("q").Quota.MilliGPU = 1000
				c.AddQueue("z", "", 3, decidetest.Unlimited)
				c.AddNodes(4, 1)
				c.AddRayCluster("g", "q", train, 1, 4, 4, 0, 1, 2, 3)
				c.AddGang("entitled", "z", train, 2, 2)
			},
			[]string{
				"scale group w of raycluster/default/g from 4 to 2, removing g-3, g-2: for gang/default/entitled",
			},
		},
		"replicas managed by another client": {
			func(c *decidetest.Cluster) {
				c.Queue("q").Quota.MilliGPU = 1000
				c.AddQueue("z", "", 3, decidetest.Unlimited)
				c.AddNodes(4, 1)
				c.AddRayCluster("g", "q", train, 1, 4, 4, 0, 1, 2, 3).Ray.FieldConflictUntil = decidetest.Noon.Add(time.Minute)
				c.AddGang("entitled", "z", train, 2, 2)
			},
			[]string{"evict 2 pods of gang/default/g (queue q) for gang/default/entitled: g-3, g-2"},
		},
		"RayCluster suspended for a higher priority": {
			func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				g := c.AddRayCluster("g", "q", train, 2, 2, 2, 0, 1)
				g.Ray.Suspendable = g.Ray.Cluster
				c.AddGang("serve", "q", inference, 1, 1)
			},
			[]string{"suspend raycluster/default/g: for gang/default/serve",
				"evict all pods of gang/default/g (queue q) for gang/default/serve: g-0, g-1"},
		},
		"suspended RayCluster that fits": {
			func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				decidetest.Suspended(c.AddRayCluster("g", "q", train, 2, 0, 2))
			},
			[]string{"resume raycluster/default/g"},
		},
		"suspended RayCluster that does not fit": {
			func(c *decidetest.Cluster) {
				c.AddNodes(1, 1)
				decidetest.Suspended(c.AddRayCluster("g", "q", train, 2, 0, 2))
			},
			nil,
		},
		"purchase for a suspended RayCluster": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("g5", "a", 1, xlarge)
				c.SetPurchaseLimits("q", nil)
				decidetest.Suspended(c.AddRayCluster("g", "q", train, 2, 0, 2))
			},
			[]string{"launch 2 nodes of g5 for default/g"},
		},
		"RayCluster suspended by its user": {
			func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				decidetest.Suspended(c.AddRayCluster("g", "q", train, 2, 0, 2)).Ray.SuspendedByCapmgr = false
			},
			nil,
		},
		"capacity reserved for a resumed RayCluster": {
			func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				g := c.AddRayCluster("g", "q", train, 2, 1, 2)
				g.Groups[0].Workers.Replicas, g.Ray.ResumedAt = 2, decidetest.Noon.Add(-time.Second)
				c.AddGang("late", "q", train, 1, 1)
			},
			nil,
		},
		"maxReplicas limited by free capacity": {
			func(c *decidetest.Cluster) {
				c.AddNodes(3, 1)
				c.AddRayCluster("g", "q", train, 1, 2, 2, 0, 1).Ray.ReplicasOwner = snapshot.ReplicasOwnerRay
			},
			[]string{
				"set maxReplicas of group w of raycluster/default/g from 16 to 3: because of NoNodeFits",
			},
		},
		"maxReplicas limited by the node group": {
			func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				c.AddNodeGroup("g5", "a", 1, xlarge).Max = 2
				c.SetPurchaseLimits("q", nil)
				c.AddRayCluster("g", "q", train, 1, 2, 2, 0, 1).Ray.ReplicasOwner = snapshot.ReplicasOwnerRay
			},
			[]string{
				"set maxReplicas of group w of raycluster/default/g from 16 to 4: because of ScalingLimitReached",
			},
		},
		"maxReplicas limited by the queue": {
			func(c *decidetest.Cluster) {
				c.Queue("q").Limit.MilliGPU = 3000
				c.AddNodes(9, 1)
				c.AddRayCluster("g", "q", train, 1, 2, 2, 0, 1).Ray.ReplicasOwner = snapshot.ReplicasOwnerRay
			},
			[]string{
				"set maxReplicas of group w of raycluster/default/g from 16 to 3: because of WaitingForQuota, q",
			},
		},
		"upgrade of a RayService does not preempt the active RayCluster": {
			func(c *decidetest.Cluster) {
				c.AddNodes(1, 1)
				service := snapshot.ObjectRef{Kind: "RayService", UID: "s"}
				c.AddGang("old", "q", train, 1, 1, 0).RootOwner = service
				c.Gangs[0].Ray.ServesTraffic = true
				surge := c.AddGang("new", "q", train+1, 1, 1)
				surge.RootOwner, surge.Ray.Surge = service, true
			},
			nil,
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			test.setup(c)
			if diff := cmp.Diff(test.want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// TestWorkerGroupStatus: the status counts capacity that is reserved for pods that do not exist yet.
func TestWorkerGroupStatus(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(5, 1)
	c.AddRayCluster("g", "q", 50, 2, 2, 4, 0, 1)
	decidetest.Suspended(c.AddRayCluster("h", "q", 50, 1, 0, 1))
	var got []string
	for _, v := range c.Decide().Statuses {
		got = append(got, fmt.Sprintf("%s %s [%s]", v.Gang.Name, v.Reason, decidetest.FactsIn(v.Message)))
	}
	want := []string{"g Running []", "h GangIncomplete []"} // No pod of g waits for any other reason.
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("unexpected statuses (-want +got):\n%s", diff)
	}
}

// TestTenThousandSuspendedRayClusters: the three that fit are resumed, and the others get a reason.
func TestTenThousandSuspendedRayClusters(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(3, 1)
	for k := range 10_000 {
		decidetest.Suspended(c.AddEmptyRayCluster(fmt.Sprintf("j%05d", k)))
	}
	p := c.Decide()
	resumed := 0
	for _, step := range p.ReportedSteps() {
		if _, ok := step.(plan.Resume); ok {
			resumed++
		}
	}
	pending := 0
	for _, v := range p.Statuses {
		if v.Reason == plan.NoNodeFits {
			pending++
		}
	}
	if resumed != 3 || pending != 9997 {
		t.Errorf("got %d resumed and %d pending RayClusters, want 3 and 9997", resumed, pending)
	}
}

// A RayCluster that Ray's autoscaler has suspended because it was idle is not resumed, although it would fit.
func TestRayClusterSuspendedWhenIdle(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(1, 4)
	g := c.AddRayCluster("rc", "q", 50, 1, 0, 1)
	g.Suspended, g.Ray.SuspendedWhenIdle = true, true
	if steps := c.Steps(); len(steps) > 0 {
		t.Errorf("got steps %v, want none", steps)
	}
	if got := c.Status("rc"); got.Reason != plan.Suspended || !strings.Contains(got.Advice.String(), "spec.idleSuspend") {
		t.Errorf("got %q, want %s and the field that resumes it", got.Sentence(), plan.Suspended)
	}
}

// The status names others that change a RayCluster: Ray's autoscaler, which suspends and deletes idle ones, and clients
// that write the same fields as capmgr. None of them makes capmgr act.
func TestStatusNamesOtherWriters(t *testing.T) {
	for fact, change := range map[string]func(*snapshot.RayWorkload){
		"10m": func(r *snapshot.RayWorkload) { r.IdleTermination.After = 10 * time.Minute },
		"argocd-controller": func(r *snapshot.RayWorkload) {
			r.FieldConflictUntil, r.FieldConflictManager = decidetest.Noon.Add(time.Minute), "argocd-controller"
		},
		"no token": func(r *snapshot.RayWorkload) { r.Status = &snapshot.RayStatus{Obstacle: "no token"} },
	} {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(1, 4)
		change(&c.AddRayCluster("rc", "q", 50, 1, 1, 1, 0).Ray)
		steps, got := c.Steps(), c.Status("rc")
		if len(steps) > 0 || got.Reason != plan.Running || !strings.Contains(got.Sentence(), fact) {
			t.Errorf("got steps %v and status %q, want no steps, and %s with %q", steps, got.Sentence(), plan.Running, fact)
		}
	}
}

// Ray's autoscaler deletes workers beyond maxReplicas at once, and chooses them itself.
func TestPreemptedWorkersOfRayAutoscaler(t *testing.T) {
	for name, urgent := range map[string]bool{"are drained": false, "not for a non-preemptible gang": true} {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			c.AddNodes(2, 1)
			g := c.AddRayCluster("rc", "q", 50, 1, 2, 2, 0, 1)
			g.Ray.ReplicasOwner, g.Groups[0].Workers.MaxReplicas = snapshot.ReplicasOwnerRay, 2
			for _, p := range g.Members {
				p.RayNode = &snapshot.RayNode{ID: p.Name}
			}
			c.AddGang("new", "q", 75, 1, 1).NonPreemptible = urgent
			evicted := 0
			for _, step := range c.Decide().Steps {
				switch s := step.(type) {
				case plan.Evict:
					evicted += len(s.Pods)
					if drained := len(s.Drained) == 1 && s.Deadline.Equal(decidetest.Noon.Add(30*time.Second)); drained == urgent {
						t.Errorf("drains %v until %s", s.Drained, s.Deadline)
					}
				case plan.SetMaxReplicas:
					if s.To < 2 {
						t.Errorf("before the eviction: %s", s)
					}
				}
			}
			if evicted != 1 {
				t.Errorf("evicts %d pods, want 1", evicted)
			}
		})
	}
}

// A worker may have been given work since Ray called it idle. A RayJob must therefore get its safety net, or Ray must be able to refuse.
func TestPreemptedWorkerOfRayJob(t *testing.T) {
	for name, tt := range map[string]struct {
		idleSince time.Time
		drain     plan.Drain
		guesses   int
	}{
		"busy": {drain: plan.DrainPreempt, guesses: 1},
		"idle": {idleSince: decidetest.Noon.Add(-time.Second), drain: plan.DrainIdle},
	} {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			c.AddNodes(2, 1)
			g := c.AddRayCluster("job", "q", 50, 1, 2, 2, 0, 1)
			g.Kind, g.Ray.Status = "RayJob", &snapshot.RayStatus{Fresh: true}
			g.ID = g.Ref().GangID()
			g.Groups[0].Template.Gang = g.ID
			g.Ray.ReplicasOwner, g.Groups[0].Workers.MaxReplicas = snapshot.ReplicasOwnerRay, 2
			for _, p := range g.Members {
				p.Gang, p.RayNode = g.ID, &snapshot.RayNode{ID: p.Name, IdleSince: tt.idleSince}
			}
			c.AddGang("new", "q", 75, 1, 1)
			decided := c.Decide()
			var drained []plan.RemovedWorker
			for _, step := range decided.Steps {
				if s, ok := step.(plan.Evict); ok {
					drained = append(drained, s.Drained...)
				}
			}
			if len(drained) != 1 || drained[0].Drain != tt.drain || len(decided.Guesses) != tt.guesses {
				t.Errorf("got the drains %+v and the guesses %v, want one drain of the kind %q and %d guesses",
					drained, decided.Guesses, tt.drain, tt.guesses)
			}
		})
	}
}
