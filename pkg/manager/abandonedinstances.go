package manager

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrlmanager "sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/capmgr/capmgr/pkg/manager/abandoned"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

// abandonedInterval is the time between two searches for instances that capmgr no longer manages.
const abandonedInterval = time.Minute

// watchAbandoned returns the part of the leader that tells the pages about instances that capmgr no longer manages.
func (r replica) watchAbandoned(cluster *clusterState, pages *uiServer) ctrlmanager.RunnableFunc {
	options := AWSOptions(r.config)
	options.OnRequest = metrics.RecordCloudRequest
	finder := abandoned.NewFinder(r.config, options)
	return func(ctx context.Context) error {
		if !cluster.waitForSync(ctx) {
			return nil
		}
		for ; ctx.Err() == nil; clock.Sleep(ctx, abandonedInterval) {
			switch groups, err := finder.Find(ctx, cluster.listNodes()); {
			case err == nil:
				pages.SetAbandoned(groups)
			case ctx.Err() == nil:
				r.mgr.GetLogger().Error(err, "Failed to look for instances that capmgr no longer manages")
			}
		}
		return nil
	}
}

func (c *clusterState) listNodes() (nodes []*corev1.Node) {
	for _, item := range c.informers.Core().V1().Nodes().Informer().GetStore().List() {
		if n, ok := item.(*corev1.Node); ok {
			nodes = append(nodes, n)
		}
	}
	return nodes
}
