package manager

import (
	"context"
	"slices"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

const (
	podEventInterval = 20 * time.Second
	// These limit one round. If more namespaces have delayed pods, they take turns.
	maxEventNamespaces = 20
	eventsPerPage      = 500
	maxEventPages      = 10
)

// podEventReader reads the warnings about pods that are slow to start. A watch would deliver every event of the cluster, although they are
// rarely needed.
type podEventReader struct {
	cluster *clusterState
	log     logr.Logger
}

// Start reads events until ctx is done.
func (r podEventReader) Start(ctx context.Context) error {
	for last := ""; clock.Sleep(ctx, podEventInterval); {
		all := r.cluster.cache.NamespacesWithDelayedPods(time.Now())
		next, _ := slices.BinarySearch(all, last)
		for k := range min(len(all), maxEventNamespaces) {
			last = all[(next+k)%len(all)]
			if err := guard.Run("read events", func() error { return r.read(ctx, last) }); err != nil && ctx.Err() == nil {
				r.log.Error(err, "Failed to read the events of pods", "namespace", last)
			}
		}
	}
	return nil
}

func (r podEventReader) read(ctx context.Context, namespace string) error {
	ctx, cancel := context.WithTimeout(ctx, podEventInterval)
	defer cancel()
	selectors := []string{"type=Warning,source!=capmgr"}
	// The refusals of Cluster Autoscaler are not warnings. They mean nothing beside Karpenter, which may still add the node.
	if r.cluster.cache.FoundAutoscaler() == "Cluster Autoscaler" {
		selectors = append(selectors, "reason=NotTriggerScaleUp")
	}
	events, err := r.list(ctx, namespace, selectors)
	if err != nil || len(events) == 0 {
		return err
	}
	// The cache gets both lists at once, because it must not see an error without the progress that has ended it.
	selectors = nil
	for _, reason := range containers.ProgressReasons() {
		selectors = append(selectors, "reason="+reason)
	}
	progress, err := r.list(ctx, namespace, selectors)
	if err == nil {
		r.cluster.cache.ObserveEvents(append(events, progress...))
	}
	return err
}

// list returns the events that match any of the field selectors.
func (r podEventReader) list(ctx context.Context, namespace string, selectors []string) (events []corev1.Event, _ error) {
	for _, selector := range selectors {
		options := metav1.ListOptions{FieldSelector: selector, Limit: eventsPerPage}
		for range maxEventPages {
			page, err := r.cluster.kube.CoreV1().Events(namespace).List(ctx, options)
			if err != nil {
				return nil, err
			}
			events = append(events, page.Items...)
			if options.Continue = page.Continue; page.Continue == "" {
				break
			}
		}
	}
	return events, nil
}
