package metrics

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/capmgr/capmgr/pkg/ledger"
)

var (
	cost = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_cost_dollars_total",
		Help: "Cost of nodes by category: used, idle, booting, scale_down, spare or lost. " +
			"A queue does not include its descendants. Queue and namespace are empty for the cost that has no such owner.",
	}, []string{"queue", "namespace", "category"}))

	gpuTime = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_gpu_seconds_total",
		Help: "GPU time of all nodes, with the same labels as the cost. Divide it by 3600 for GPU-hours.",
	}, []string{"queue", "namespace", "category"}))

	destroyedCost = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_destroyed_cost_dollars_total",
		Help: "Cost that was counted as used, and whose work an eviction or the loss of a node has destroyed later.",
	}, []string{"queue", "namespace"}))

	destroyedGPUTime = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_destroyed_gpu_seconds_total",
		Help: "GPU time that was counted as used, and whose work was destroyed later.",
	}, []string{"queue", "namespace"}))

	reclaimableCost = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_reclaimable_cost_dollars_total",
		Help: "Cost that was counted as idle, and that the idle policy Reclaim would have saved.",
	}, []string{"queue", "namespace"}))

	reclaimableGPUTime = register(prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "capmgr_reclaimable_gpu_seconds_total",
		Help: "GPU time that was counted as idle, and that the idle policy Reclaim would have taken back.",
	}, []string{"queue", "namespace"}))

	ledgerErrors = register(prometheus.NewCounter(prometheus.CounterOpts{
		Name: "capmgr_ledger_errors_total",
		Help: "Attempts to read or save the ledger that have failed.",
	}))

	ledgerDamage = register(prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "capmgr_ledger_damaged_objects",
		Help: "ConfigMaps of the ledger that have damaged data.",
	}))
)

// maxLedgerAccounts limits the number of time series, because the pods of other schedulers can name any queue, and namespaces come and go.
const maxLedgerAccounts = 1000

var ledgerAccounts = struct {
	sync.Mutex
	known map[ledger.Account]bool
}{known: map[ledger.Account]bool{}}

// RecordLedger records an attempt to save the ledger. Only saved amounts are counted, so that the next leader's counters
// continue where this leader's counters end.
func RecordLedger(counts map[ledger.Account]*ledger.Counts, damage []ledger.Damage, err error) {
	if err != nil {
		ledgerErrors.Inc()
	}
	ledgerDamage.Set(float64(len(damage)))
	for account, c := range counts {
		a := labeled(account)
		for category := range ledger.NumCategories {
			addAmount(c.Parts[category], cost, gpuTime, a.Queue, a.Namespace, category.String())
		}
		addAmount(c.Destroyed, destroyedCost, destroyedGPUTime, a.Queue, a.Namespace)
		addAmount(c.Reclaimable, reclaimableCost, reclaimableGPUTime, a.Queue, a.Namespace)
	}
}

func addAmount(a ledger.Amount, dollars, seconds *prometheus.CounterVec, labels ...string) {
	dollars.WithLabelValues(labels...).Add(float64(a.Cost) / 1e6)
	seconds.WithLabelValues(labels...).Add(float64(a.MilliGPUSeconds) / 1000)
}

// labeled returns the label values under which an account is counted. Once there are maxLedgerAccounts accounts, new namespaces
// are counted as ledger.Other. Queues keep their names up to twice that limit, because budgets are set per queue.
func labeled(a ledger.Account) ledger.Account {
	ledgerAccounts.Lock()
	defer ledgerAccounts.Unlock()
	for k, choice := range []ledger.Account{a, {Queue: a.Queue, Namespace: ledger.Other}} {
		if ledgerAccounts.known[choice] || len(ledgerAccounts.known) < (k+1)*maxLedgerAccounts {
			ledgerAccounts.known[choice] = true
			return choice
		}
	}
	return ledger.Account{Queue: ledger.Other, Namespace: ledger.Other}
}
