// Package advisor finds the changes with which a waiting workload would start earlier, by simulating each of them.
package advisor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

// Advisor finds changes that would start a waiting workload sooner. It simulates the cluster with each of them.
type Advisor struct {
	Config   *v1alpha1.Config
	Snapshot func(now time.Time) *simulate.ClusterSnapshot
	Now      func() time.Time
}

const (
	// advisorShare is the part of one processor core that the simulations use at most.
	advisorShare = 0.25
	// maxAdviceTime is how long all simulations for one workload compute at most.
	maxAdviceTime = 5 * time.Second
	// minGain is how much sooner a change has to let the workload start.
	minGain = time.Minute
)

// Advise returns what happens without a change, and the changes that would start a gang sooner, the soonest first.
func (a *Advisor) Advise(in overview.Input, id snapshot.GangID) ([]overview.Change, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(float64(maxAdviceTime)/advisorShare))
	defer cancel()
	s := a.Snapshot(a.Now())
	before, err := a.simulate(ctx, s, id)
	if err != nil {
		return nil, err
	}
	none := overview.Change{Start: before.starts[id].At, Hourly: before.hourly, Evicted: before.evicted}
	changes := []overview.Change{}
	for _, c := range candidatesFor(in, id) {
		after, err := a.simulate(ctx, c.apply(s), id)
		if err != nil {
			return nil, err
		}
		change := overview.Change{
			Name:    c.name,
			Setting: c.setting,
			Start:   after.starts[id].At,
			Hourly:  after.hourly,
			Evicted: after.evicted,
			Delayed: delays(in.Snapshot, id, before.starts, after.starts),
			Needs:   c.needs,
		}
		if !change.Start.IsZero() && (none.Start.IsZero() || none.Start.Sub(change.Start) >= minGain) {
			changes = append(changes, change)
		}
	}
	if more, err := a.withoutLimits(ctx, s, id); err != nil {
		return nil, err
	} else if more != nil {
		changes = append(changes, *more)
	}
	slices.SortStableFunc(changes, func(a, b overview.Change) int { return a.Start.Compare(b.Start) })
	return append([]overview.Change{none}, changes...), nil
}

// withoutLimits returns what happens if more nodes may be purchased, nil if that does not help.
func (a *Advisor) withoutLimits(
	ctx context.Context, s *simulate.ClusterSnapshot, id snapshot.GangID,
) (*overview.Change, error) {
	t, err := s.Follow(ctx, a.Config, id)
	if err != nil {
		return nil, fmt.Errorf("simulate the cluster: %w", err)
	}
	if t.WithoutLimits == nil {
		return nil, nil
	}
	t = t.WithoutLimits
	c := &overview.Change{Name: message.Plain("Allow more purchased nodes"), Start: t.Start, Hourly: snapshot.Dollars(t.HourlyCost)}
	var nodes []string
	for _, n := range t.Launches {
		nodes = append(nodes, fmt.Sprintf("%d x %s", n.Count, n.NodeGroup))
	}
	c.Launched = strings.Join(nodes, ", ")
	return c, nil
}

// outcome is what a simulation found out about a gang.
type outcome struct {
	starts  map[snapshot.GangID]snapshot.StartEstimate
	hourly  snapshot.Dollars     // of the gang when it runs
	evicted []snapshot.ObjectRef // for the gang
}

// simulate simulates a cluster until nothing more is known to happen, or ctx is done.
func (a *Advisor) simulate(
	ctx context.Context, s *simulate.ClusterSnapshot, id snapshot.GangID,
) (out outcome, err error) {
	began := a.Now()
	w, err := s.NewWorld(a.Config, nil)
	if err != nil {
		return out, err
	}
	f := simulate.NewForecast(w)
	f.OnlyKnownEnds = true
	f.Applied = func(p *plan.Plan) {
		for _, step := range p.Steps {
			if e, is := step.(plan.Evict); is && e.Beneficiary.GangID() == id {
				if !slices.Contains(out.evicted, e.Gang) {
					out.evicted = append(out.evicted, e.Gang)
				}
			}
		}
	}
	for more := true; more; {
		if more, err = f.Step(); err != nil {
			return out, fmt.Errorf("simulate the cluster: %w", err)
		}
		if out.hourly == 0 && !f.Estimates()[id].At.IsZero() {
			out.hourly = w.Snapshot().GangCost(id)
		}
		if !clock.Sleep(ctx, time.Duration(float64(a.Now().Sub(began))*(1/advisorShare-1))) {
			break // what is not known by now stays unknown
		}
		began = a.Now()
	}
	out.starts = f.Estimates()
	return out, nil
}

// delays returns the other gangs that start later after a change, the longest delay first.
func delays(
	s *snapshot.Snapshot, id snapshot.GangID, before, after map[snapshot.GangID]snapshot.StartEstimate,
) (delayed []overview.Delay) {
	for _, g := range s.Gangs {
		was, is := before[g.ID].At, after[g.ID].At
		switch {
		case g.ID == id || was.IsZero():
		case is.IsZero():
			delayed = append(delayed, overview.Delay{Workload: g.Ref()})
		case is.Sub(was) >= minGain:
			delayed = append(delayed, overview.Delay{Workload: g.Ref(), By: is.Sub(was)})
		}
	}
	slices.SortStableFunc(delayed, func(a, b overview.Delay) int { return cmp.Compare(b.By, a.By) })
	return delayed
}

// candidate is a change to an object of the cluster.
type candidate struct {
	name    message.Text
	setting string
	uid     string // of the object
	change  func(runtime.Object)
	needs   []overview.Permission
}

// apply returns a snapshot with the change.
func (c *candidate) apply(s *simulate.ClusterSnapshot) *simulate.ClusterSnapshot {
	changed := *s
	changed.Objects = slices.Clone(s.Objects)
	for k, o := range changed.Objects {
		if accessor, err := meta.Accessor(o); err == nil && string(accessor.GetUID()) == c.uid {
			changed.Objects[k] = o.DeepCopyObject()
			c.change(changed.Objects[k])
		}
	}
	return &changed
}

// candidatesFor returns the changes that are worth a simulation. Only Ray workloads can be changed while they wait.
func candidatesFor(in overview.Input, id snapshot.GangID) (all []candidate) {
	g := in.Snapshot.Gang(id)
	if g == nil {
		return nil
	}
	isGPULimit := func(r whatif.QueueRaise) bool { return r.Resource == snapshot.GPU && !r.IsQuota }
	raises := whatif.QueueRaises(in.Snapshot, in.Plan, g)
	if k := slices.IndexFunc(raises, isGPULimit); k >= 0 {
		queue, limit := in.Snapshot.Queue(raises[k].Queue), raises[k].To
		all = append(all, candidate{
			name:    message.Format("Raise the limit of %s to %s", message.Queue(queue.Name), snapshot.FormatGPUs(limit)),
			setting: overview.PatchCommand(raises[k]),
			uid:     queue.UID,
			needs:   []overview.Permission{overview.QueuePermission("patch", queue.Name)},
			change: func(o runtime.Object) {
				if q, is := o.(*queuev2.Queue); is {
					q.Spec.Resources.GPU.Limit = float64(limit) / 1000
				}
			},
		})
	}
	owner := g.Ref()
	if g.Ray.Cluster.UID != "" {
		owner = g.Ray.Cluster
	}
	if owner.Kind != "RayCluster" && owner.Kind != "RayJob" {
		return all
	}
	command := func(setting string, verb ...string) string {
		return overview.Command(slices.Concat([]string{"kubectl", "-n", owner.Namespace},
			verb, []string{strings.ToLower(owner.Kind), owner.Name, setting})...)
	}
	patch := overview.WorkloadPermission("patch", owner)
	for _, group := range g.Groups {
		// The annotation cannot name a group that has one of its separators.
		if group.Workers == nil || group.Min < 2 || group.Request.MilliGPU == 0 ||
			strings.ContainsAny(group.Name, ",=") {
			continue
		}
		for _, workers := range slices.Compact([]int{group.Min / 2, 1}) {
			value := fmt.Sprintf("%s=%d", group.Name, workers)
			all = append(all, candidate{
				name:    message.Format("Begin with %s, and grow to %d", plan.Count(workers, "worker"), group.Desired),
				needs:   []overview.Permission{patch},
				setting: command(v1alpha1.MinReplicasAnnotation+"="+value, "annotate"),
				uid:     owner.UID,
				change:  annotate(v1alpha1.MinReplicasAnnotation, value),
			})
		}
	}
	if g.Priority < v1alpha1.PriorityBuildPreemptible {
		all = append(all, candidate{
			name: message.Plain("Give it the priority class " + v1alpha1.PriorityClassBuildPreemptible),
			setting: command(v1alpha1.RayPriorityClassLabel+"="+v1alpha1.PriorityClassBuildPreemptible,
				"label", "--overwrite"),
			uid:    owner.UID,
			needs:  []overview.Permission{patch, overview.UsePriorityClass(v1alpha1.PriorityClassBuildPreemptible)},
			change: label(v1alpha1.RayPriorityClassLabel, v1alpha1.PriorityClassBuildPreemptible),
		})
	}
	for _, queue := range overview.OtherQueues(in, g) {
		all = append(all, candidate{
			name:    message.Format("Move it to %s", message.Queue(queue)),
			setting: command(v1alpha1.QueueLabel+"="+queue, "label", "--overwrite"),
			uid:     owner.UID,
			needs:   []overview.Permission{patch, overview.QueuePermission(overview.UseVerb, queue)},
			change:  label(v1alpha1.QueueLabel, queue),
		})
	}
	return all
}

func annotate(key, value string) func(runtime.Object) {
	return func(o runtime.Object) {
		switch o := o.(type) {
		case *rayv1.RayCluster:
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, key, value)
		case *rayv1.RayJob:
			metav1.SetMetaDataAnnotation(&o.ObjectMeta, key, value)
		}
	}
}

func label(key, value string) func(runtime.Object) {
	return func(o runtime.Object) {
		if accessor, err := meta.Accessor(o); err == nil {
			labels := accessor.GetLabels()
			if labels == nil {
				labels = map[string]string{}
			}
			labels[key] = value
			accessor.SetLabels(labels)
		}
	}
}
