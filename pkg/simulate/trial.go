package simulate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/trial"
	"github.com/capmgr/capmgr/pkg/workload/lint"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// maxTriedObjects limits the time that it takes to create the objects of a trial, because that step cannot be interrupted.
const maxTriedObjects = 1000

// Try creates workloads, and simulates until they run, nothing more can happen, or ctx is done.
func (s *ClusterSnapshot) Try(
	ctx context.Context, config *v1alpha1.Config, objects []runtime.Object,
) (*trial.Trial, error) {
	if len(objects) > maxTriedObjects {
		return nil, fmt.Errorf("at most %d workloads can be simulated at once; got %d", maxTriedObjects, len(objects))
	}
	objects, others := withoutOtherKinds(config, objects)
	if len(objects) == 0 && len(others) > 0 {
		return nil, fmt.Errorf("%s cannot be simulated: describe its kind in workloadKinds of the configuration",
			others[0])
	}
	cluster, warnings := s.withoutReplaced(objects)
	warnings = append(warnings, s.warningsAbout(config, objects)...)
	t, err := cluster.follow(ctx, config, func(w *World) (map[snapshot.GangID]bool, error) {
		before, gangs := map[snapshot.GangID]bool{}, map[snapshot.GangID]bool{}
		for _, g := range w.Snapshot().Gangs {
			before[g.ID] = true
		}
		for _, o := range objects {
			if err := errors.Join(w.Create(o.DeepCopyObject()), w.Overload()); err != nil {
				return nil, err
			}
		}
		for _, g := range w.Snapshot().Gangs {
			if !before[g.ID] {
				gangs[g.ID] = true
			}
		}
		if len(gangs) == 0 {
			return nil, fmt.Errorf("capmgr does not schedule these pods: set spec.schedulerName of the pods to %s, "+
				"or use a queue label with the setting webhook.scheduleByQueueLabel", config.SchedulerNames[0])
		}
		return gangs, nil
	})
	if err != nil { // A misspelled label may be the cause.
		for _, warning := range warnings {
			err = fmt.Errorf("%w\nWarning: %s", err, warning)
		}
		return nil, err
	}
	t.LeftOut, t.Warnings = append(ofOtherSchedulers(config, objects), others...), append(warnings, t.Warnings...)
	nameOtherSchedulers(t, config, objects)
	return t, nil
}

// warningsAbout returns the mistakes in the labels, annotations, scheduler names and namespaces of new workloads.
func (s *ClusterSnapshot) warningsAbout(config *v1alpha1.Config, objects []runtime.Object) (warnings []string) {
	classes := lint.PriorityClassesIn(s.Objects)
	for _, o := range objects {
		if named, is := o.(store.Object); is {
			mistakes := slices.Concat(lint.Workload(o, classes), ray.Risks(o), ray.Mistakes(o), lint.MisspelledSchedulers(o, config.SchedulerNames),
				namespaceWarnings(config, named))
			for _, warning := range mistakes {
				name := cmp.Or(named.GetName(), named.GetGenerateName())
				warnings = append(warnings, strings.ToLower(store.Kind(named))+"/"+name+": "+warning)
			}
		}
	}
	return warnings
}

// follow simulates until the gangs that prepare returns run. If limits on purchases delay these gangs, it also simulates the
// cluster without those limits.
func (s *ClusterSnapshot) follow(
	ctx context.Context, config *v1alpha1.Config, prepare func(*World) (map[snapshot.GangID]bool, error),
) (*trial.Trial, error) {
	run := func(s *ClusterSnapshot, config *v1alpha1.Config) (*trial.Trial, error) {
		w, err := s.NewWorld(config, nil)
		if err != nil {
			return nil, err
		}
		gangs, err := prepare(w)
		if err != nil {
			return nil, err
		}
		return w.follow(ctx, gangs)
	}
	t, err := run(s, config)
	if err != nil || !slices.ContainsFunc(t.Workloads, reachesLimit) {
		return t, err
	}
	more, err := run(s.WithoutLimits(config))
	if err != nil {
		return nil, err
	}
	if !more.Start.IsZero() && (t.Start.IsZero() || more.Start.Before(t.Start)) {
		t.WithoutLimits = more
	}
	return t, nil
}

// reachesLimit reports whether a limit on purchases is in the way of a workload.
func reachesLimit(w trial.Workload) bool {
	return w.Reason == plan.ScalingLimitReached || w.Reason == plan.BudgetExceeded || w.Reason == plan.PurchasesDisabled
}

// WithoutLimits returns the cluster and its configuration without any limits on the number and cost of nodes. A reservation keeps its
// size, because the cloud would refuse every further node.
func (s *ClusterSnapshot) WithoutLimits(config *v1alpha1.Config) (*ClusterSnapshot, *v1alpha1.Config) {
	const nodes = 10_000 // This is the size of each node group.
	cluster := *s
	cluster.NodeGroups = slices.Clone(s.NodeGroups)
	isReserved := map[string]bool{}
	for k := range cluster.NodeGroups {
		if g := &cluster.NodeGroups[k]; g.CapacityType == v1alpha1.CapacityTypeReserved {
			isReserved[g.Name] = true
		} else {
			g.Max = nodes
		}
	}
	cluster.Objects = slices.Clone(s.Objects)
	for k, o := range cluster.Objects {
		if q, is := o.(*queuev2.Queue); is {
			q = q.DeepCopy()
			delete(q.Annotations, v1alpha1.ScalingAnnotation)
			delete(q.Annotations, v1alpha1.MaxMonthlyCostAnnotation)
			cluster.Objects[k] = q
		}
	}
	config = config.DeepCopy()
	config.Limits = v1alpha1.ClusterLimits{}
	for k := range config.NodeGroups {
		if g := &config.NodeGroups[k]; !isReserved[g.Name] {
			g.MaxNodes = ptr.To[int32](nodes)
		}
	}
	unlimited := func(s *v1alpha1.Scaling) *v1alpha1.Scaling {
		// An empty section would also lift the default list of node groups.
		return &v1alpha1.Scaling{MinGPUs: new(ptr.Deref(s.MinGPUs, 0)), NodeGroups: s.NodeGroups, PreemptionDelay: s.PreemptionDelay}
	}
	if config.Defaults.Scaling == nil {
		config.Defaults.Scaling = &v1alpha1.Scaling{}
	}
	config.Defaults.Scaling = unlimited(config.Defaults.Scaling)
	for name, q := range config.Queues {
		if q.Scaling != nil && !q.Scaling.IsEmpty() {
			q.Scaling = unlimited(q.Scaling)
			config.Queues[name] = q
		}
	}
	return &cluster, config
}

// follow simulates until some gangs run, nothing more can happen, or ctx is done.
func (w *World) follow(ctx context.Context, gangs map[snapshot.GangID]bool) (*trial.Trial, error) {
	t := &observed{began: w.Now, forecast: NewForecast(w), gangs: gangs, out: &trial.Trial{Time: w.Now}}
	t.costs = map[snapshot.GangID]snapshot.Dollars{}
	t.forecast.Applied = func(p *plan.Plan) {
		t.applied(p)
		t.warnOfSelectors(w.Decided(), p)
	}
	for more := true; more && !t.started() && ctx.Err() == nil; {
		var err error
		if more, err = t.forecast.Step(); err != nil {
			return nil, err
		}
		t.notePartialStart()
	}
	if t.started() {
		t.finish()
		if err := t.followWorkers(ctx); err != nil {
			return nil, err
		}
	} else if ctx.Err() != nil || !w.Now.Before(t.forecast.limit) {
		t.out.LookedUntil = w.Now
	}
	if t.needsAutoscaler {
		t.out.Warnings = append(t.out.Warnings, fmt.Sprintf("this assumes that %s adds suitable nodes within %.0f minutes. "+
			"Their price is unknown, and is not included", w.Decided().Autoscaler.Name, w.Autoscaler.BootTime.Minutes()))
	}
	return t.out, nil
}

// observed collects what happens for some gangs.
type observed struct {
	began    time.Time
	forecast *Forecast
	gangs    map[snapshot.GangID]bool
	out      *trial.Trial

	losses          []Loss
	needsAutoscaler bool
	// startedGangs is how many of the gangs have started without waiting for an unknown end.
	startedGangs int
	// costs has what each gang costs in its declared runtime. lacksRuntime is true if one of them declares none.
	costs        map[snapshot.GangID]snapshot.Dollars
	lacksRuntime bool
	// statuses come from the last plan.
	statuses []*plan.Status
}

func (t *observed) applied(p *plan.Plan) {
	t.statuses = p.Statuses
	if t.out.Workloads == nil {
		for _, s := range p.Statuses {
			if t.gangs[s.Gang.GangID()] {
				t.addWorkload(s)
			}
		}
	}
	for _, w := range p.AutoscalerWaits {
		t.needsAutoscaler = t.needsAutoscaler || t.gangs[w.Gang]
	}
	if t.forecast.unknownEnd != "" { // What happens after an unknown end depends on what else is submitted.
		return
	}
	t.losses, t.out.Stops = AddLosses(t.losses, t.forecast.World.Decided(), p, t.gangs), nil
	for _, l := range t.losses {
		t.out.Stops = append(t.out.Stops, trial.Stopped{Workload: l.Victim.Mention(), Whole: l.Whole})
	}
	for _, step := range p.Steps {
		if s, is := step.(plan.CreateCapacityRequest); is && t.gangs[s.Gang.GangID()] {
			t.launch(s)
		}
	}
}

// addWorkload adds the status of a gang. The pods of a Deployment or StatefulSet are gangs of their own, and equal statuses
// of these pods are listed once.
func (t *observed) addWorkload(s *plan.Status) {
	workload := s.Gang
	if s.Controller.UID != "" {
		workload = s.Controller
	}
	if owner := s.OtherObjects[1]; owner.Kind == "RayService" {
		workload = owner
	}
	added := trial.Workload{
		Workload: workload.String(),
		Queue:    s.Queue,
		Reason:   s.Reason,
		Message:  s.Message,
		Advice:   lint.AdviceAmong(t.forecast.World.Decided().QueueNames(), s),

		Background: s.Background,
	}
	if g := t.forecast.World.Decided().Gang(s.Gang.GangID()); g != nil {
		added.Priority, added.NonPreemptible = g.Priority, g.NonPreemptible
	}
	if !slices.ContainsFunc(t.out.Workloads, added.Equal) {
		t.out.Workloads = append(t.out.Workloads, added)
	}
}

func (t *observed) launch(s plan.CreateCapacityRequest) {
	t.out.HourlyCostOfNewNodes += v1alpha1.Dollars(s.HourlyCost)
	for _, p := range s.Purchases {
		k := slices.IndexFunc(t.out.Launches, func(n trial.NewNodes) bool { return n.NodeGroup == p.Group })
		if k < 0 {
			t.out.Launches = append(t.out.Launches, trial.NewNodes{NodeGroup: p.Group, Count: p.Count})
			continue
		}
		t.out.Launches[k].Count += p.Count
	}
}

func (t *observed) started() bool {
	for id := range t.gangs {
		if s := t.forecast.Starts[id]; s == nil || !s.started {
			return false
		}
	}
	return true
}

// notePartialStart prices the gangs that have started, because the others may never do so. For example, each replica of a Deployment is
// a gang of its own.
func (t *observed) notePartialStart() {
	started := 0
	for id := range t.gangs {
		if s := t.forecast.Starts[id]; s != nil && s.started && s.UnknownEnd == "" {
			started++
		}
	}
	if started > t.startedGangs {
		t.startedGangs, t.out.StartsInPart = started, started < len(t.gangs)
		t.setCost(t.forecast.World.Snapshot())
	}
}

// finish adds when the last gang has started, and what all of them cost.
func (t *observed) finish() {
	for _, id := range slices.Sorted(maps.Keys(t.gangs)) {
		s := t.forecast.Starts[id]
		if s.UnknownEnd != "" {
			t.out.Start, t.out.After, t.out.UnknownEnd = time.Time{}, message.Text{}, snapshot.Mention(s.UnknownEnd)
			return
		}
		if s.At.After(t.out.Start) {
			t.out.Start, t.out.After = s.At, s.After
		}
	}
	t.out.RunsNow = t.out.Start.Equal(t.began)
	s := t.forecast.World.Snapshot()
	for _, id := range slices.Sorted(maps.Keys(t.gangs)) {
		if g := s.Gang(id); g != nil {
			t.addShortStart(g)
		}
	}
	t.setCost(s)
}

// setCost sets what the gangs cost with the pods that they have now. The total includes those that have ended in the meantime.
func (t *observed) setCost(s *snapshot.Snapshot) {
	t.out.HourlyCost = 0
	var total snapshot.Dollars
	tariff, commitments := billing.NewTariff(s), limits.NewCommitments(s, nil)
	for _, id := range slices.Sorted(maps.Keys(t.gangs)) {
		if g := s.Gang(id); g != nil {
			for _, p := range g.Members {
				t.out.HourlyCost += v1alpha1.Dollars(tariff.HourlyCharge(p))
			}
			t.costs[id] = max(t.costs[id], commitments.CostOf(g))
			t.lacksRuntime = t.lacksRuntime || g.ExpectedRuntime == 0
		}
		total += t.costs[id]
	}
	if !t.lacksRuntime && !t.out.StartsInPart {
		const cent = v1alpha1.Dollar / 100
		t.out.TotalCost = (v1alpha1.Dollars(total) + cent/2) / cent * cent
	}
}

// addShortStart notes if capmgr has lowered the size of a gang's worker groups. Workers whose nodes are still booting are not missing.
func (t *observed) addShortStart(g *snapshot.Gang) {
	start := trial.ShortStart{Workload: cmp.Or(g.RootOwner, g.Ref()).String()}
	for _, grp := range g.Groups {
		if w := grp.Workers; w != nil {
			start.Workers += min(w.AskedReplicas(), w.DesiredReplicas) * w.Hosts
			start.DesiredWorkers += w.DesiredReplicas * w.Hosts
		}
	}
	if start.Workers < start.DesiredWorkers {
		t.out.ShortStarts = append(t.out.ShortStarts, start)
	}
}
