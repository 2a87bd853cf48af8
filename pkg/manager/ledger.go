package manager

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/metrics"
)

// newRecorder returns the part of the leader that keeps the ledger.
func (r replica) newRecorder(cluster *clusterState) *ledger.Recorder {
	return &ledger.Recorder{
		Store:      ledger.InConfigMaps(cluster.kube.CoreV1(), r.config.LeaderElection),
		Prices:     r.config.Pricing.Nodes,
		IdlePolicy: r.config.Defaults.IdlePolicy,
		Log:        r.mgr.GetLogger().WithName("ledger"),
		Updated:    func(l *ledger.Ledger) { cluster.setLedger(l, r.config) },
		Saved:      metrics.RecordLedger,
	}
}

// readLedger reads the ledger once. A user who may not read it gets a plan without past usage.
func (c *clusterState) readLedger(ctx context.Context, config *v1alpha1.Config) error {
	l, err := ledger.Load(ctx, ledger.InConfigMaps(c.kube.CoreV1(), config.LeaderElection))
	if apierrors.IsForbidden(err) {
		return nil
	}
	if err == nil && !l.AsOf.IsZero() {
		c.setLedger(l, config)
	}
	return err
}

// setLedger passes the past usage in a ledger to future decisions, and to simulations that start from this cluster.
func (c *clusterState) setLedger(l *ledger.Ledger, config *v1alpha1.Config) {
	usage := l.PastUsage(config.Scheduling.TimeBasedFairShare)
	c.pastUsage.Store(usage)
	c.cache.SetPastUsage(usage)
}
