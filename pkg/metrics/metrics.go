// Package metrics has capmgr's Prometheus metrics. `make generate` lists them in docs/reference/metrics.md.
package metrics

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var (
	cycleDuration = register(prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "capmgr_scheduling_cycle_duration_seconds",
		Help:    "Duration of a scheduling cycle by phase: plan or execute.",
		Buckets: prometheus.ExponentialBuckets(0.001, 2, 16), // 1 ms to 33 s
	}, []string{"phase"}))

	planSteps = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_plan_steps_total",
		Help: "Steps of plans by kind, such as Bind, Evict or LaunchNodes. " +
			"A step that is not finished may be planned again.",
	}, []string{"kind"}))

	evictedPods = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_evicted_pods_total",
		Help: "Pods that plans evict by cause: " +
			"preemption for another gang, relocation if they fit on another node, or other if their queue " +
			"exceeds its limit or their gang is below its minimum. " +
			"Ray workers that are removed by a resize are not included.",
	}, []string{"cause"}))

	executionErrors = register(prometheus.NewCounter(prometheus.CounterOpts{
		Name: "capmgr_execution_errors_total",
		Help: "Scheduling cycles in which the execution of the plan had errors.",
	}))

	schedulingPanics = register(prometheus.NewCounter(prometheus.CounterOpts{
		Name: "capmgr_scheduling_panics_total",
		Help: "Decisions and background steps that failed with an internal error. The log has the stack. " +
			"The gang or step is left out for some time.",
	}))

	nodeLaunches = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_node_launches_total",
		Help: "Launches of nodes, one for each node group of a CapacityRequest, by outcome: " +
			"Launched, InsufficientCapacity, QuotaExceeded, " +
			"Throttled or ProviderRefused.",
	}, []string{"node_group", "outcome"}))

	schedulingDuration = register(prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "capmgr_gang_scheduling_duration_seconds",
		Help: "Time from the creation of the pods of a gang until its minimum is bound, " +
			"without the time in which a RayJob is suspended.",
		Buckets: prometheus.ExponentialBuckets(1, 2, 16), // 1 s to 9 h
	}, []string{"queue"}))

	nodeStartupDuration = register(prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "capmgr_node_startup_duration_seconds",
		Help:    "Time from the launch of the nodes of a CapacityRequest until all of a node group are usable.",
		Buckets: []float64{30, 60, 90, 120, 150, 180, 240, 300, 450, 600, 900, 1800},
	}, []string{"node_group"}))

	cloudRequests = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_cloud_requests_total",
		Help: "Requests to the API of the cloud provider, including retries, by outcome: ok, throttled or error.",
	}, []string{"operation", "outcome"}))

	interruptions = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_interruption_notices_total",
		Help: "Handled notices of interrupted instances by kind: " +
			"spot-interruption, rebalance-recommendation, scheduled-change or unknown.",
	}, []string{"kind"}))

	rayHeadPolls = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_ray_head_polls_total",
		Help: "Polls of the heads of RayClusters by outcome: ok or error.",
	}, []string{"outcome"}))

	dcgmPolls = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_dcgm_exporter_polls_total",
		Help: "Polls of the pods of dcgm-exporter by outcome: ok or error.",
	}, []string{"outcome"}))

	lastCycle = register(&cycleGauges{})
)

func register[C prometheus.Collector](c C) C {
	metrics.Registry.MustRegister(c)
	return c
}

// RecordCycle records a scheduling cycle: its snapshot and plan, how long it took to make and to execute the plan, and
// the error of the execution.
func RecordCycle(s *snapshot.Snapshot, p *plan.Plan, planning, execution time.Duration, err error) {
	cycleDuration.WithLabelValues("plan").Observe(planning.Seconds())
	cycleDuration.WithLabelValues("execute").Observe(execution.Seconds())
	for _, step := range p.ReportedSteps() {
		planSteps.WithLabelValues(step.Kind()).Inc()
		if e, ok := step.(plan.Evict); ok {
			evictedPods.WithLabelValues(causeOf(e)).Add(float64(len(e.Pods)))
		}
	}
	if err != nil {
		executionErrors.Inc()
	}
	last := lastCycle.last.Swap(&cycle{s, p})
	if last == nil || slices.Equal(last.snapshot.Queues, s.Queues) {
		return
	}
	for _, q := range last.snapshot.Queues {
		if s.Queue(q.Name) == nil { // The series of a deleted queue would otherwise stay until a restart.
			schedulingDuration.DeleteLabelValues(q.Name)
		}
	}
}

func causeOf(e plan.Evict) string {
	switch {
	case e.Relocates:
		return "relocation"
	case e.Beneficiary.UID != "":
		return "preemption"
	}
	return "other"
}

// RecordSchedulingPanic records that a decision or a background step failed with an internal error.
func RecordSchedulingPanic() { schedulingPanics.Inc() }

// RecordLaunches records the outcomes of the launches for a CapacityRequest. Canceled launches, which have a message but no
// failure, are not counted.
func RecordLaunches(nodes []v1alpha1.NodeStatus) {
	for _, n := range nodes {
		switch {
		case n.LaunchFailure != nil:
			nodeLaunches.WithLabelValues(n.NodeGroup, n.LaunchFailure.Reason).Inc()
		case n.Message == "":
			nodeLaunches.WithLabelValues(n.NodeGroup, v1alpha1.ReasonLaunched).Inc()
		}
	}
}

// RecordScheduledGang records how long a gang of a queue waited until its minimum was bound.
func RecordScheduledGang(queue string, waited time.Duration) {
	schedulingDuration.WithLabelValues(queue).Observe(waited.Seconds())
}

// RecordNodeStartups records how long the nodes of a CapacityRequest took to become usable.
func RecordNodeStartups(boots []plan.Boot) {
	for _, b := range boots {
		nodeStartupDuration.WithLabelValues(b.Group).Observe(b.Duration.Seconds())
	}
}

// RecordCloudRequest records a request to the API of the cloud provider.
func RecordCloudRequest(operation string, err error) {
	cloudRequests.WithLabelValues(operation, outcomeOf(err)).Inc()
}

// RecordInterruption records an interruption notice. See cloud.Interruption for the kinds.
func RecordInterruption(kind string) {
	interruptions.WithLabelValues(cmp.Or(kind, "unknown")).Inc()
}

// RecordRayHeadPoll records a poll of the head of a RayCluster.
func RecordRayHeadPoll(err error) {
	rayHeadPolls.WithLabelValues(outcomeOf(err)).Inc()
}

// RecordDCGMPoll records a poll of a pod of dcgm-exporter.
func RecordDCGMPoll(err error) {
	dcgmPolls.WithLabelValues(outcomeOf(err)).Inc()
}

func outcomeOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, cloud.ErrThrottled):
		return "throttled"
	}
	return "error"
}
