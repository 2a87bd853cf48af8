package manager

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	ctrlmanager "sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// observerConfig returns a configuration without the settings that only a scheduler can use. The same file thus serves before and
// after capmgr takes over, and an observer needs no access to the cloud or to the ConfigMaps of users.
func observerConfig(config *v1alpha1.Config) *v1alpha1.Config {
	config = new(*config)
	config.NodeGroups, config.Webhook, config.Scheduling.WaitForConfigMaps = nil, nil, false
	config.DefaultQueue = "" // Unlabeled workloads are not in any queue yet, so they must not spend the default queue's budget.
	return config
}

// addObserver makes the replica an observer. An observer has no scheduling loop, so loop.Standby keeps taking snapshots even on
// the leader. The leader passes these snapshots to the ledger.
func (r replica) addObserver(cluster *clusterState, recorder *ledger.Recorder, pages *uiServer) error {
	pods := cluster.informers.Core().V1().Pods().Informer()
	if err := pods.SetTransform(guardedTransform(adoptRayPods(r.config.SchedulerNames[0]))); err != nil {
		return fmt.Errorf("watch the Ray pods of other schedulers: %w", err)
	}
	noToken := func(context.Context, ray.Head) (string, error) {
		return "", gcs.NoCredentials("an observer may not read the tokens of Ray clusters")
	}
	if _, err := r.addRayMonitor(cluster, noToken); err != nil {
		return err
	}
	cluster.cache.ReadLabeledQueues()
	pages.showOnlySpending()
	record := func(ctx context.Context) error {
		for clock.Sleep(ctx, time.Second) {
			if s := cluster.cache.Snapshot(); s != nil {
				recorder.Observe(s, nil)
				pages.RecordObserved(s)
			}
		}
		return nil
	}
	// Without any check, the manager would not serve the liveness probe.
	return errors.Join(r.mgr.Add(ctrlmanager.RunnableFunc(record)), r.mgr.AddHealthzCheck("ping", healthz.Ping))
}

// adoptRayPods returns a transformation that sets capmgr's scheduler name on the cached copy of every Ray pod. The cache then
// groups these pods into gangs and has their heads polled, so that idleness is judged exactly as an idle policy would judge it.
func adoptRayPods(schedulerName string) toolscache.TransformFunc {
	return func(o any) (any, error) {
		if p, isPod := o.(*corev1.Pod); isPod {
			if owner := metav1.GetControllerOfNoCopy(p); owner != nil && owner.Kind == "RayCluster" {
				p.Spec.SchedulerName = schedulerName
			}
		}
		return state.Trim(o)
	}
}

// showOnlySpending serves only the pages that come from the ledger. All other pages describe decisions, and an observer makes none.
func (u *uiServer) showOnlySpending() {
	const spending = "/ui/spending/"
	u.WebhookError, u.ObservesOnly = func() string { return "" }, true
	all := u.Handler()
	for _, path := range []string{spending, "/ui/events/spending/", "/ui/assets/", usage.Path} {
		u.routes.Handle(path, all)
	}
	for _, path := range []string{"/{$}", "/ui/{$}"} {
		u.routes.Handle(path, http.RedirectHandler(spending, http.StatusFound))
	}
	u.routes.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "capmgr only observes this cluster, so it reports nothing but spending. "+
			"Run `capmgr usage`, or open the page Spending with `capmgr ui`", http.StatusNotFound)
	})
}
