package metrics

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var now = time.Unix(1_800_000_000, 0)

// exampleCycle returns the snapshot and the plan of a cycle in which one of three gangs runs.
func exampleCycle() (*snapshot.Snapshot, *plan.Plan) {
	workers := func(count int) []snapshot.Subgroup {
		return []snapshot.Subgroup{
			{Name: "head", Min: 1},
			{Name: "workers", Min: count, Request: snapshot.Resources{MilliGPU: 1000}},
		}
	}
	s := &snapshot.Snapshot{
		Now: now,
		Gangs: []*snapshot.Gang{
			{ID: "a", Queue: "team", Groups: workers(2), Members: []*snapshot.Pod{
				{Request: snapshot.Resources{MilliGPU: 1000}, GPUsUnusedSince: now.Add(-time.Hour)},
				{Request: snapshot.Resources{MilliGPU: 1000}}}},
			{ID: "b", Queue: "team", Groups: workers(4), Ray: snapshot.RayWorkload{UnmanagedPods: 2}},
			{ID: "c", Queue: "typo", Groups: workers(1)},
		},
		Queues: []*snapshot.Queue{{Name: "team"}},
		Nodes: []*snapshot.Node{
			{Name: "cordoned", Group: "g5", Cordoned: true, UnhealthyGPUs: make([]snapshot.UnhealthyGPU, 2)},
			{Name: "starting"},
			{Name: "usable", Usable: true, Pods: []*snapshot.Pod{
				{Namespace: "ml", Gang: "a", Request: snapshot.Resources{MilliGPU: 1000}},
				{Namespace: "notebooks", Request: snapshot.Resources{MilliGPU: 2000}},
				{Namespace: "kube-system", Request: snapshot.Resources{MilliGPU: 1000}, BelongsToNode: true},
			}},
		},
		NodeGroups: []*snapshot.NodeGroup{
			{Name: "g5", Price: 1_500_000, Outage: &snapshot.Outage{}, ProvisionTimeout: 15 * time.Minute, Instances: []snapshot.Instance{
				{ID: "i-1", Node: "usable", Launched: now.Add(-time.Hour)},
				{ID: "i-2", Node: "cordoned", Launched: now.Add(-time.Minute)},
				{ID: "i-3", Node: "starting", Launched: now.Add(-time.Minute)},
				{ID: "i-4", Launched: now.Add(-time.Minute)},
				{ID: "i-5", Launched: now.Add(-time.Hour)},
				{ID: "i-6", State: snapshot.InstanceTerminating},
			}},
			{Name: "onprem", PriceUnknown: true},
		},
	}
	p := &plan.Plan{
		Statuses: []*plan.Status{{Reason: plan.Running}, {Reason: plan.NoNodeFits}, {Reason: plan.QueueNotFound}},
		Queues: []plan.QueueStatus{{Name: "team", Allocated: snapshot.Resources{MilliGPU: 2000},
			Requested: snapshot.Resources{MilliGPU: 6000}, FairShare: snapshot.Resources{MilliGPU: 2500}}},
		Steps: []plan.Step{
			plan.Bind{},
			plan.Evict{Pods: make([]plan.PodRef, 2), Beneficiary: snapshot.ObjectRef{UID: "b"}},
			plan.Evict{Pods: make([]plan.PodRef, 3), Beneficiary: snapshot.ObjectRef{UID: "b"}, Relocates: true},
			plan.Evict{Pods: make([]plan.PodRef, 1)},
		},
	}
	return s, p
}

func TestGauges(t *testing.T) {
	c := &cycleGauges{}
	if n := testutil.CollectAndCount(c); n != 0 {
		t.Errorf("%d gauges before the first cycle, as on a replica that is not the leader", n)
	}
	s, p := exampleCycle()
	c.last.Store(&cycle{s, p})
	const want = `
# HELP capmgr_last_scheduling_cycle_timestamp_seconds Unix time at which the last completed scheduling cycle started.
# TYPE capmgr_last_scheduling_cycle_timestamp_seconds gauge
capmgr_last_scheduling_cycle_timestamp_seconds 1.8e+09
# HELP capmgr_node_group_outage 1 while no new node of a node group becomes usable, so that capmgr tries only single nodes. Otherwise 0.
# TYPE capmgr_node_group_outage gauge
capmgr_node_group_outage{node_group="g5"} 1
capmgr_node_group_outage{node_group="onprem"} 0
# HELP capmgr_nodes Nodes of a node group by state: booting, usable or unusable. A node that is not usable by the provision timeout is unusable.
# TYPE capmgr_nodes gauge
capmgr_nodes{node_group="g5",state="booting"} 2
capmgr_nodes{node_group="g5",state="unusable"} 2
capmgr_nodes{node_group="g5",state="usable"} 1
capmgr_nodes{node_group="onprem",state="booting"} 0
capmgr_nodes{node_group="onprem",state="unusable"} 0
capmgr_nodes{node_group="onprem",state="usable"} 0
# HELP capmgr_nodes_cost_dollars_per_hour Price of the nodes of a node group. Missing if it is unknown.
# TYPE capmgr_nodes_cost_dollars_per_hour gauge
capmgr_nodes_cost_dollars_per_hour{node_group="g5"} 7.5
# HELP capmgr_pending_gangs Gangs that wait to be scheduled, by reason. The queue is empty if it does not exist.
# TYPE capmgr_pending_gangs gauge
capmgr_pending_gangs{queue="",reason="QueueNotFound"} 1
capmgr_pending_gangs{queue="team",reason="NoNodeFits"} 1
# HELP capmgr_pending_gpus GPUs that pending gangs need to start, by reason.
# TYPE capmgr_pending_gpus gauge
capmgr_pending_gpus{queue="",reason="QueueNotFound"} 1
capmgr_pending_gpus{queue="team",reason="NoNodeFits"} 4
# HELP capmgr_queue_gpus GPUs of a queue and its descendants by kind: allocated, requested (allocated and pending) or fair_share.
# TYPE capmgr_queue_gpus gauge
capmgr_queue_gpus{kind="allocated",queue="team"} 2
capmgr_queue_gpus{kind="fair_share",queue="team"} 2.5
capmgr_queue_gpus{kind="requested",queue="team"} 6
# HELP capmgr_spare_cost_dollars_per_hour Price of the nodes that run only for spare GPUs and CapacityBuffers.
# TYPE capmgr_spare_cost_dollars_per_hour gauge
capmgr_spare_cost_dollars_per_hour 0
# HELP capmgr_unhealthy_gpus Unhealthy GPUs of a node group, as capmgr-agent reports.
# TYPE capmgr_unhealthy_gpus gauge
capmgr_unhealthy_gpus{node_group="g5"} 2
# HELP capmgr_unmanaged_gpus GPUs that are used by pods of other schedulers.
# TYPE capmgr_unmanaged_gpus gauge
capmgr_unmanaged_gpus{namespace="notebooks"} 2
# HELP capmgr_unmanaged_pods Ray pods with a queue that kube-scheduler schedules, because the webhook was not available when they were created.
# TYPE capmgr_unmanaged_pods gauge
capmgr_unmanaged_pods{queue="team"} 2
# HELP capmgr_unused_gpus GPUs of running pods that have not used them for ten minutes, as capmgr-agent or dcgm-exporter reports.
# TYPE capmgr_unused_gpus gauge
capmgr_unused_gpus{queue="team"} 1
`
	if err := testutil.CollectAndCompare(c, strings.NewReader(want)); err != nil {
		t.Error(err)
	}

	p.Statuses[1] = &plan.Status{Reason: plan.Running}
	c.last.Store(&cycle{s, p})
	if n := testutil.CollectAndCount(c, "capmgr_pending_gangs"); n != 1 {
		t.Errorf("%d combinations of queue and reason after a gang was scheduled, want 1", n)
	}
}

func TestCounters(t *testing.T) {
	counters := []struct {
		name    string
		counter prometheus.Counter
		want    float64
	}{
		{"Bind steps", planSteps.WithLabelValues("Bind"), 1},
		{"Evict steps", planSteps.WithLabelValues("Evict"), 3},
		{"preempted pods", evictedPods.WithLabelValues("preemption"), 2},
		{"relocated pods", evictedPods.WithLabelValues("relocation"), 3},
		{"other evicted pods", evictedPods.WithLabelValues("other"), 1},
		{"execution errors", executionErrors, 1},
		{"launches", nodeLaunches.WithLabelValues("g5", "Launched"), 1},
		{"refused launches", nodeLaunches.WithLabelValues("g5", "QuotaExceeded"), 1},
		{"cloud requests", cloudRequests.WithLabelValues("LaunchInstances", "ok"), 1},
		{"throttled cloud requests", cloudRequests.WithLabelValues("LaunchInstances", "throttled"), 1},
		{"failed polls", rayHeadPolls.WithLabelValues("error"), 1},
	}
	before := make([]float64, len(counters))
	for k, c := range counters {
		before[k] = testutil.ToFloat64(c.counter)
	}
	s, p := exampleCycle()
	RecordCycle(s, p, time.Second, time.Second, errors.New("example"))
	RecordLaunches([]v1alpha1.NodeStatus{
		{NodeGroup: "g5"},
		{
			NodeGroup: "g5", Message: "quota",
			LaunchFailure: &v1alpha1.LaunchFailure{Reason: v1alpha1.ReasonQuotaExceeded},
		},
		{NodeGroup: "g5", Message: "canceled"},
	})
	RecordCloudRequest("LaunchInstances", nil)
	RecordCloudRequest("LaunchInstances", fmt.Errorf("%w: example", cloud.ErrThrottled))
	RecordRayHeadPoll(errors.New("example"))
	for k, c := range counters {
		if got := testutil.ToFloat64(c.counter) - before[k]; got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

// TestNames checks that the exported metrics match the metrics in the documentation, the alerts and the dashboard.
func TestNames(t *testing.T) {
	s, p := exampleCycle()
	s.Gangs[0].GangHealth = failing
	p.Budget, p.Queues[0].GPUModels = &plan.BudgetStatus{}, []plan.ModelStatus{{Model: "H100"}}
	RecordCycle(s, p, 0, 0, nil)
	RecordLaunches([]v1alpha1.NodeStatus{{NodeGroup: "g5"}})
	RecordScheduledGang("team", time.Minute)
	RecordCloudRequest("LaunchInstances", nil)
	RecordRayHeadPoll(nil)
	RecordDCGMPoll(nil)
	RecordLedger(map[ledger.Account]*ledger.Counts{{Queue: "team"}: {}}, nil, nil)
	RecordInterruption(cloud.SpotInterruption)
	RecordNodeStartups([]plan.Boot{{Group: "g5", Duration: time.Minute}})
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	series := map[string]bool{}
	for _, f := range families {
		name := f.GetName()
		if !strings.HasPrefix(name, "capmgr_") {
			continue
		}
		names = append(names, name)
		if f.GetType().String() == "HISTOGRAM" {
			series[name+"_bucket"], series[name+"_sum"], series[name+"_count"] = true, true, true
		} else {
			series[name] = true
		}
	}
	problems, err := testutil.GatherAndLint(metrics.Registry, names...)
	if err != nil || len(problems) > 0 {
		t.Errorf("lint: %v, %v", problems, err)
	}
	if diff := cmp.Diff(names, namesIn(t, "../../docs/reference/metrics.md")); diff != "" {
		t.Errorf("docs/reference/metrics.md (-exported +documented):\n%s", diff)
	}
	for _, path := range []string{"../../deploy/chart/files/alerts.yaml", "../../deploy/chart/files/dashboard.json"} {
		for _, name := range namesIn(t, path) {
			if !series[name] {
				t.Errorf("%s uses %s, which is not exported", path, name)
			}
		}
	}
}

// namesIn returns the names of capmgr's metrics in a file, sorted.
func namesIn(t *testing.T, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	names := regexp.MustCompile(`\bcapmgr_[a-z_]+`).FindAllString(string(text), -1)
	slices.Sort(names)
	return slices.Compact(names)
}

func TestSeriesOfDeletedQueuesAreRemoved(t *testing.T) {
	t.Cleanup(func() { lastCycle.last.Store(nil) })
	RecordCycle(&snapshot.Snapshot{Queues: []*snapshot.Queue{{Name: "goes"}, {Name: "stays"}}}, &plan.Plan{}, 0, 0, nil)
	RecordScheduledGang("goes", time.Second)
	RecordScheduledGang("stays", time.Second)
	RecordCycle(&snapshot.Snapshot{Queues: []*snapshot.Queue{{Name: "stays"}}}, &plan.Plan{}, 0, 0, nil)
	if schedulingDuration.DeleteLabelValues("goes") || !schedulingDuration.DeleteLabelValues("stays") {
		t.Error("want only the series of the queue that stays")
	}
}

func TestRecordLedger(t *testing.T) {
	dollars, seconds := cost.WithLabelValues("ledger", "ml", "idle"), gpuTime.WithLabelValues("ledger", "ml", "idle")
	before := [2]float64{testutil.ToFloat64(dollars), testutil.ToFloat64(seconds)}
	counts := &ledger.Counts{}
	counts.Parts[ledger.Idle] = ledger.Amount{MilliGPUSeconds: 60_000, Cost: 2_500_000}
	RecordLedger(map[ledger.Account]*ledger.Counts{{Queue: "ledger", Namespace: "ml"}: counts}, nil, nil)
	if d, s := testutil.ToFloat64(dollars)-before[0], testutil.ToFloat64(seconds)-before[1]; d != 2.5 || s != 60 {
		t.Errorf("got $%g and %g GPU-seconds, want $2.5 and 60", d, s)
	}
}

func TestLedgerSeriesAreLimited(t *testing.T) {
	t.Cleanup(func() { clear(ledgerAccounts.known) })
	for _, want := range []ledger.Account{{Queue: "new", Namespace: ledger.Other}, {Queue: ledger.Other, Namespace: ledger.Other}} {
		clear(ledgerAccounts.known)
		accounts := maxLedgerAccounts
		if want.Queue == ledger.Other {
			accounts *= 2
		}
		for k := range accounts {
			labeled(ledger.Account{Queue: fmt.Sprint(k)})
		}
		if got := labeled(ledger.Account{Queue: "new", Namespace: "ml"}); got != want {
			t.Errorf("after %d accounts, a new one is counted as %v, want %v", accounts, got, want)
		}
		if first := (ledger.Account{Queue: "0"}); labeled(first) != first {
			t.Errorf("after %d accounts, the first one has lost its names", accounts)
		}
	}
}
