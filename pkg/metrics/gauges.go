package metrics

import (
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var (
	lastCycleTimestamp = prometheus.NewDesc("capmgr_last_scheduling_cycle_timestamp_seconds",
		"Unix time at which the last completed scheduling cycle started.", nil, nil)
	pendingGangs = prometheus.NewDesc("capmgr_pending_gangs",
		"Gangs that wait to be scheduled, by reason. The queue is empty if it does not exist.",
		[]string{"queue", "reason"}, nil)
	pendingGPUs = prometheus.NewDesc("capmgr_pending_gpus",
		"GPUs that pending gangs need to start, by reason.", []string{"queue", "reason"}, nil)
	unmanagedPods = prometheus.NewDesc("capmgr_unmanaged_pods",
		"Ray pods with a queue that kube-scheduler schedules, "+
			"because the webhook was not available when they were created.", []string{"queue"}, nil)
	unmanagedGPUs = prometheus.NewDesc("capmgr_unmanaged_gpus",
		"GPUs that are used by pods of other schedulers.", []string{"namespace"}, nil)
	unusedGPUs = prometheus.NewDesc("capmgr_unused_gpus",
		"GPUs of running pods that have not used them for ten minutes, as capmgr-agent or dcgm-exporter reports.",
		[]string{"queue"}, nil)
	unhealthyGPUs = prometheus.NewDesc("capmgr_unhealthy_gpus",
		"Unhealthy GPUs of a node group, as capmgr-agent reports.", []string{"node_group"}, nil)
	queueGPUs = prometheus.NewDesc("capmgr_queue_gpus",
		"GPUs of a queue and its descendants by kind: allocated, requested (allocated and pending) or fair_share.",
		[]string{"queue", "kind"}, nil)
	queueModelGPUs = prometheus.NewDesc("capmgr_queue_model_gpus",
		"GPUs of a queue and its descendants for each model that any queue names, by kind: allocated, quota or limit. "+
			"An unlimited amount is missing.", []string{"queue", "model", "kind"}, nil)
	monthlyBudget = prometheus.NewDesc("capmgr_monthly_budget_dollars",
		"Monthly budget of a queue by kind: allowed, spent or forecast. The queue is empty for the budget of the cluster.",
		[]string{"queue", "kind"}, nil)
	nodes = prometheus.NewDesc("capmgr_nodes",
		"Nodes of a node group by state: booting, usable or unusable. "+
			"A node that is not usable by the provision timeout is unusable.", []string{"node_group", "state"}, nil)
	nodesCost = prometheus.NewDesc("capmgr_nodes_cost_dollars_per_hour",
		"Price of the nodes of a node group. Missing if it is unknown.", []string{"node_group"}, nil)
	outage = prometheus.NewDesc("capmgr_node_group_outage",
		"1 while no new node of a node group becomes usable, so that capmgr tries only single nodes. Otherwise 0.", []string{"node_group"}, nil)
	spareCost = prometheus.NewDesc("capmgr_spare_cost_dollars_per_hour",
		"Price of the nodes that run only for spare GPUs and CapacityBuffers.", nil, nil)
)

// cycleGauges exports gauges that describe the last scheduling cycle. It exports nothing before the first cycle, so standbys
// have none of them.
type cycleGauges struct {
	last atomic.Pointer[cycle]
}

type cycle struct {
	snapshot *snapshot.Snapshot
	plan     *plan.Plan
}

// Describe implements prometheus.Collector.
func (*cycleGauges) Describe(descs chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		lastCycleTimestamp, pendingGangs, pendingGPUs, unmanagedPods,
		unmanagedGPUs, unusedGPUs, unhealthyGPUs, queueGPUs, queueModelGPUs, monthlyBudget,
		nodes, nodesCost, outage, spareCost, boundGangs, failingWorkload,
	} {
		descs <- d
	}
}

// Collect implements prometheus.Collector.
func (c *cycleGauges) Collect(metrics chan<- prometheus.Metric) {
	if last := c.last.Load(); last != nil {
		for _, g := range gaugesOf(last.snapshot, last.plan) {
			metrics <- g
		}
	}
}

func gauge(d *prometheus.Desc, value float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
}

// gaugesOf returns the gauges for a snapshot and its plan.
func gaugesOf(s *snapshot.Snapshot, p *plan.Plan) []prometheus.Metric {
	timestamp := gauge(lastCycleTimestamp, float64(s.Now.UnixMilli())/1000)
	var spare snapshot.Dollars
	for _, b := range p.Buffers {
		spare += b.HourlyCost
	}
	return slices.Concat([]prometheus.Metric{timestamp, gauge(spareCost, float64(spare)/1e6)}, pendingGauges(s, p),
		unmanagedGauges(s), deviceGauges(s), queueGauges(p.Queues), budgetGauges("", p.Budget), nodeGauges(s), healthGauges(s, p))
}

// unmanagedGauges returns the gauges for pods and GPUs that went to another scheduler.
func unmanagedGauges(s *snapshot.Snapshot) (gauges []prometheus.Metric) {
	pods := map[string]int{}
	for _, g := range s.Gangs {
		if g.Ray.UnmanagedPods > 0 {
			pods[knownQueue(s, g)] += g.Ray.UnmanagedPods
		}
	}
	for queue, count := range pods {
		gauges = append(gauges, gauge(unmanagedPods, float64(count), queue))
	}
	milliGPUs := map[string]int64{}
	for _, n := range s.Nodes {
		for _, p := range n.Pods {
			if p.IsUnmanaged() {
				milliGPUs[p.Namespace] += p.Request.MilliGPU
			}
		}
	}
	for namespace, used := range milliGPUs {
		gauges = append(gauges, gauge(unmanagedGPUs, float64(used)/1000, namespace))
	}
	return gauges
}

// deviceGauges returns the gauges for the unused and unhealthy GPUs that capmgr-agent reports.
func deviceGauges(s *snapshot.Snapshot) (gauges []prometheus.Metric) {
	unused, unhealthy := map[string]int64{}, map[string]int{}
	for _, g := range s.Gangs {
		for _, p := range g.Members {
			if !p.GPUsUnusedSince.IsZero() {
				unused[knownQueue(s, g)] += p.Request.MilliGPU
			}
		}
	}
	for _, n := range s.Nodes {
		if len(n.UnhealthyGPUs) > 0 {
			unhealthy[n.Group] += len(n.UnhealthyGPUs)
		}
	}
	for queue, milliGPUs := range unused {
		gauges = append(gauges, gauge(unusedGPUs, float64(milliGPUs)/1000, queue))
	}
	for group, count := range unhealthy {
		gauges = append(gauges, gauge(unhealthyGPUs, float64(count), group))
	}
	return gauges
}

// knownQueue returns the queue of a gang, or "" if that queue does not exist. Users can write any queue name, so the number of
// label values would otherwise be unbounded.
func knownQueue(s *snapshot.Snapshot, g *snapshot.Gang) string {
	if s.Queue(g.Queue) == nil {
		return ""
	}
	return g.Queue
}

func pendingGauges(s *snapshot.Snapshot, p *plan.Plan) (gauges []prometheus.Metric) {
	type labels struct {
		queue  string
		reason plan.Reason
	}
	gangs, milliGPUs := map[labels]int{}, map[labels]int64{}
	for k, g := range s.Gangs {
		status := p.Statuses[k] // Both lists are sorted by gang ID.
		if !status.Pending() {
			continue
		}
		l := labels{knownQueue(s, g), status.Reason}
		gangs[l]++
		for _, group := range g.Groups {
			milliGPUs[l] += group.Request.MilliGPU * int64(group.Min)
		}
	}
	for l, count := range gangs {
		gauges = append(gauges,
			gauge(pendingGangs, float64(count), l.queue, string(l.reason)),
			gauge(pendingGPUs, float64(milliGPUs[l])/1000, l.queue, string(l.reason)))
	}
	return gauges
}

func queueGauges(queues []plan.QueueStatus) (gauges []prometheus.Metric) {
	for _, q := range queues {
		gauges = append(gauges,
			gauge(queueGPUs, float64(q.Allocated.MilliGPU)/1000, q.Name, "allocated"),
			gauge(queueGPUs, float64(q.Requested.MilliGPU)/1000, q.Name, "requested"),
			gauge(queueGPUs, float64(q.FairShare.MilliGPU)/1000, q.Name, "fair_share"))
		gauges = append(gauges, budgetGauges(q.Name, q.Budget)...)
		for _, m := range q.GPUModels {
			gauges = append(gauges, modelGauges(q.Name, m)...)
		}
	}
	return gauges
}

func modelGauges(queue string, m plan.ModelStatus) (gauges []prometheus.Metric) {
	for kind, milliGPU := range map[string]int64{"allocated": m.Allocated, "quota": m.Quota, "limit": m.Limit} {
		if milliGPU != snapshot.Unlimited {
			gauges = append(gauges, gauge(queueModelGPUs, float64(milliGPU)/1000, queue, m.Model, kind))
		}
	}
	return gauges
}

func budgetGauges(queue string, b *plan.BudgetStatus) []prometheus.Metric {
	if b == nil {
		return nil
	}
	return []prometheus.Metric{
		gauge(monthlyBudget, float64(b.Allowed)/1e6, queue, "allowed"),
		gauge(monthlyBudget, float64(b.Spent)/1e6, queue, "spent"),
		gauge(monthlyBudget, float64(b.Forecast)/1e6, queue, "forecast"),
	}
}

func nodeGauges(s *snapshot.Snapshot) (gauges []prometheus.Metric) {
	for _, g := range s.NodeGroups {
		count := map[string]int{}
		for _, i := range g.Instances {
			if i.State != snapshot.InstanceTerminating {
				count[stateOf(s, g, i)]++
			}
		}
		for _, state := range []string{"booting", "usable", "unusable"} {
			gauges = append(gauges, gauge(nodes, float64(count[state]), g.Name, state))
		}
		var hasOutage float64
		if g.Outage != nil || g.ZoneOutage != nil {
			hasOutage = 1
		}
		gauges = append(gauges, gauge(outage, hasOutage, g.Name))
		if !g.PriceUnknown {
			gauges = append(gauges, gauge(nodesCost, float64(g.Cost().Billed)/1e6, g.Name))
		}
	}
	return gauges
}

// stateOf returns the state of an instance's node. A node that is not usable counts as booting until its provision timeout,
// unless it is cordoned or about to be terminated.
func stateOf(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) string {
	n := s.Node(i.Node)
	switch {
	case n != nil && n.Usable:
		return "usable"
	case i.IsGoing(), n != nil && (n.Cordoned || n.Draining),
		!i.Launched.IsZero() && s.Now.Sub(i.Launched) > g.ProvisionTimeout:
		return "unusable"
	}
	return "booting"
}
