package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/spelling"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/lint"
	"github.com/capmgr/capmgr/pkg/workload/owners"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// addSnapshotFlag lets the explain command read a snapshot file. The flag is added here because the kubectl plugin has no scheduler.
func addSnapshotFlag(explain *cobra.Command) {
	var file string
	explain.Flags().StringVar(&file, "snapshot", "", "read the cluster from this file of capmgr snapshot")
	ofCluster := explain.RunE
	explain.RunE = func(cmd *cobra.Command, args []string) error {
		if file == "" {
			return ofCluster(cmd, args)
		}
		logging.Set(logging.ErrorsOnly)
		target, err := cli.ParseTarget(args...)
		if err != nil {
			return err
		}
		s, config, err := localPlan{snapshot: file, config: cmd.Flag("config").Value.String()}.read(cmd.Context())
		if err != nil {
			return err
		}
		s.Config = config
		namespace := cmp.Or(cmd.Flag("namespace").Value.String(), "default")
		if target.Kind == "" {
			if target, err = cli.ResolveName(cmd, namespace, target.Name, objectsNamed(s, target.Name)); err != nil {
				return err
			}
			namespace = target.Namespace
		}
		defer cli.Warn(cmd, mistakesInSnapshot(s, namespace, target)...)
		return explainSnapshot(cmd.Context(), cli.PrinterOf(cmd, s.Time), s, namespace, target, estimateStarts)
	}
}

func objectsNamed(s *simulate.ClusterSnapshot, name string) (all []cli.Candidate) {
	for _, object := range s.Objects {
		if o, is := object.(store.Object); is && o.GetName() == name {
			all = append(all, cli.Candidate{Object: o, Kind: store.Kind(o)})
		}
	}
	return all
}

// mistakesInSnapshot returns warnings about the labels, annotations and scheduler names of a workload.
func mistakesInSnapshot(s *simulate.ClusterSnapshot, namespace string, t cli.Target) []string {
	kind, _, _ := strings.Cut(t.Kind, ".")
	for _, object := range s.Objects {
		o, is := object.(store.Object)
		if is && o.GetName() == t.Name && o.GetNamespace() == namespace && strings.EqualFold(store.Kind(o), kind) {
			return slices.Concat(lint.Workload(o, lint.PriorityClassesIn(s.Objects)), ray.Risks(o), ray.Mistakes(o),
				lint.MisspelledSchedulers(o, s.Config.SchedulerNames))
		}
	}
	return nil
}

// estimator forecasts when the waiting gangs of a cluster start.
type estimator func(context.Context, *simulate.ClusterSnapshot, *v1alpha1.Config, ...snapshot.GangID) map[snapshot.GangID]snapshot.StartEstimate

// explainSnapshot prints the status that the next decision would give to a workload in a snapshot. Its forecast gets as much time as that
// of the manager, and ends when the workload has started.
func explainSnapshot(
	ctx context.Context, p cli.Printer, s *simulate.ClusterSnapshot, namespace string, t cli.Target, estimate estimator,
) error {
	w, err := s.NewWorld(s.Config, nil)
	if err != nil {
		return err
	}
	switch t.Kind {
	case "nodegroup":
		return explainNodeGroup(p.Out, w.Snapshot(), t.Name)
	case "queue":
		return explainQueue(p, s, w.Decide(), t.Name)
	}
	kind, _, _ := strings.Cut(t.Kind, ".")
	wanted := gangOf(w.Snapshot(), kind+"/"+namespace+"/"+t.Name)
	next := w.Decide()
	var waiting []snapshot.GangID
	for _, status := range statusesIn(w.Decided(), next, s.Objects, wanted, false) {
		if status.Pending() {
			waiting = append(waiting, status.Gang.GangID())
		}
	}
	if len(waiting) > 0 {
		if w, err = s.NewWorld(s.Config, nil); err != nil { // The first world remembers its decision.
			return err
		}
		limited, cancel := context.WithTimeout(ctx, simulate.MaxForecastTime)
		defer cancel()
		w.SetStartEstimates(estimate(limited, s, s.Config, waiting...))
		next = w.Decide()
	}
	statuses := statusesIn(w.Decided(), next, s.Objects, wanted, !p.JSON) // The JSON of released versions lists each pod.
	if len(statuses) == 0 {
		return fmt.Errorf("%s does not exist, has finished, or is for another scheduler. %s%s",
			wanted, cli.PastCostHint, suggestNamesake(next.Statuses, t.Name))
	}
	var requests []v1alpha1.CapacityRequest
	for _, r := range w.Requests() {
		requests = append(requests, *r)
	}
	return p.Statuses(statuses, requests)
}

// statusesIn returns the statuses of a workload. Some workloads, such as Deployments, have no status of their own, so the statuses of their
// pods' gangs are returned instead. If summarize is true, the pods that are scheduled one by one share a single status, as they do for a
// live cluster.
func statusesIn(
	s *snapshot.Snapshot, p *plan.Plan, objects []runtime.Object, workload string, summarize bool,
) (statuses []plan.Status) {
	all, withPlace := p.Statuses, overview.WithPlaces(p)
	advised := func(status *plan.Status) plan.Status {
		out := *withPlace(status)
		out.Advice, out.Message = overview.FullAdvice(s, p, status), overview.FullMessage(s, &out)
		return out
	}
	for _, status := range all {
		if concerns(status, workload) {
			statuses = append(statuses, advised(status))
		}
	}
	if len(statuses) > 0 {
		return statuses
	}
	var pods []*plan.Status
	var owner snapshot.ObjectRef
	ownersOf := ownersAmong(objects)
	for k, g := range s.Gangs { // The gangs and their statuses are in the same order.
		above := ownersOf(g)
		switch at := slices.IndexFunc(above, func(o snapshot.ObjectRef) bool { return o.String() == workload }); {
		case at < 0:
		case g.Kind == "Pod" && summarize:
			owner, pods = above[at], append(pods, new(advised(all[k])))
		default:
			statuses = append(statuses, advised(all[k]))
		}
	}
	if len(pods) > 0 {
		statuses = append(statuses, plan.ForController(owner, pods))
	}
	return statuses
}

// ownersAmong returns a function that lists the owners of a gang's pods. It reads the owner references, so that it also finds a top
// owner that is not among the objects.
func ownersAmong(objects []runtime.Object) func(*snapshot.Gang) []snapshot.ObjectRef {
	byUID := map[types.UID]store.Object{}
	for _, object := range objects {
		if o, is := object.(store.Object); is {
			byUID[o.GetUID()] = o
		}
	}
	return func(g *snapshot.Gang) []snapshot.ObjectRef {
		above := []snapshot.ObjectRef{g.RootOwner}
		if len(g.Members) > 0 {
			_, _ = owners.Walk(g.Members[0].Object, func(ref *metav1.OwnerReference) (store.Object, error) { // This lookup cannot fail.
				above = append(above, snapshot.ObjectRef{
					APIVersion: ref.APIVersion, Kind: ref.Kind, Namespace: g.Namespace, Name: ref.Name, UID: string(ref.UID),
				})
				return byUID[ref.UID], nil
			})
		}
		return above
	}
}

// suggestNamesake returns a sentence that points to a workload with the same or a similar name, of any kind and in any namespace.
// It returns "" if there is none. The wrong kind is an easy mistake, because people also call a RayJob a job.
func suggestNamesake(statuses []*plan.Status, name string) string {
	var names []string
	for _, s := range statuses {
		names = append(names, s.Gang.Name)
	}
	if k := slices.Index(names, spelling.Nearest(name, names)); k >= 0 {
		return ". Did you mean " + statuses[k].Gang.String() + "?"
	}
	return ""
}

// explainQueue prints a queue of a snapshot, with the status that the manager would write after a plan.
func explainQueue(p cli.Printer, s *simulate.ClusterSnapshot, next *plan.Plan, name string) error {
	queues := map[string]*queuev2.Queue{}
	for _, q := range s.Queues() {
		queues[q.Name] = q.DeepCopy()
	}
	if queues[name] == nil {
		return fmt.Errorf("queue %s does not exist%s", name, spelling.Suggestion(name, slices.Sorted(maps.Keys(queues))))
	}
	for _, status := range next.Queues {
		if q := queues[status.Name]; q != nil {
			q.Status = execute.QueueStatus(q.Status, status, s.Time)
		}
	}
	if status := next.Queue(name); status != nil {
		p.ModelUses = func(string) []overview.ModelUse { return overview.ModelUsesOf(status) }
	}
	return p.Queue(name, queues, s.Config, func() []usage.Budget { return budgetsOf(s, next) })
}

// budgetsOf returns the monthly budgets in a plan. It returns nil if the snapshot does not say what has been spent.
func budgetsOf(s *simulate.ClusterSnapshot, p *plan.Plan) (all []usage.Budget) {
	add := func(queue string, b *plan.BudgetStatus) {
		if b != nil && s.PastUsage != nil {
			all = append(all, usage.Budget{Queue: queue, Allowed: b.Allowed, Spent: b.Spent, Forecast: b.Forecast})
		}
	}
	for _, q := range p.Queues {
		add(q.Name, q.Budget)
	}
	add("", p.Budget)
	return all
}

// gangOf returns the gang that a pod or TrainJob belongs to. Any other workload is returned unchanged. The argument and the
// result have the form "kind/namespace/name".
func gangOf(s *snapshot.Snapshot, workload string) string {
	for _, g := range s.Gangs {
		if g.Kind != "Pod" && g.Ray.Cluster.UID == "" && !g.ReportsForRootOwner && g.RootOwner.String() == workload {
			return g.Ref().String()
		}
		for _, p := range g.Members {
			if "pod/"+p.Namespace+"/"+p.Name == workload {
				return g.Ref().String()
			}
		}
	}
	return workload
}

// concerns reports whether a status belongs to a workload, which is given as "kind/namespace/name".
func concerns(s *plan.Status, workload string) bool {
	return slices.ContainsFunc(s.Objects(), func(o snapshot.ObjectRef) bool {
		return o.String() == workload
	})
}
