package metrics

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var (
	boundGangs = prometheus.NewDesc("capmgr_bound_gangs",
		"Gangs with pods on nodes, by health: starting, running or failing.", []string{"queue", "health"}, nil)
	failingWorkload = prometheus.NewDesc("capmgr_failing_workload",
		"1 for each workload that is failing, waits for a retry, is stuck or could not get a lost pod back, with the reason and one pod if any. At most 20 for each namespace.",
		[]string{"queue", "workload", "workload_namespace", "workload_pod", "reason"}, nil)
)

// maxFailingWorkloads limits the series that the users of one namespace can cause.
const maxFailingWorkloads = 20

var podlessWorkloads atomic.Pointer[func(time.Time) []*snapshot.Gang]

// WatchPodless sets the source of the workloads that no snapshot has, because their pods are not being created.
func WatchPodless(list func(now time.Time) []*snapshot.Gang) { podlessWorkloads.Store(&list) }

// healthGauges avoids the label names namespace and pod, which Prometheus uses to identify the manager.
func healthGauges(s *snapshot.Snapshot, p *plan.Plan) (gauges []prometheus.Metric) {
	if podless := podlessWorkloads.Load(); podless != nil {
		s, p = health.WithPodless(s, p, (*podless)(s.Now))
	}
	type labels struct {
		queue  string
		health snapshot.Health
	}
	bound, listed, inNamespace := map[labels]int{}, map[string]bool{}, map[string]int{}
	for k, g := range s.Gangs {
		if g.Health != "" {
			bound[labels{knownQueue(s, g), g.Health}]++
		}
		v := health.Of(s, g, p.Statuses[k])
		if !v.Alerts {
			continue
		}
		if name := g.Workload().String(); !listed[name] && inNamespace[g.Namespace] < maxFailingWorkloads {
			listed[name] = true
			inNamespace[g.Namespace]++
			gauges = append(gauges, gauge(failingWorkload, 1, knownQueue(s, g), name, g.Namespace, v.Pod, v.Reason))
		}
	}
	for l, count := range bound {
		gauges = append(gauges, gauge(boundGangs, float64(count), l.queue, strings.ToLower(string(l.health))))
	}
	return gauges
}
