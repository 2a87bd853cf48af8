package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/record"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/log/zap"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics/filters"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/manager/loop"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

type runOptions struct {
	config      string
	kubeconfig  string
	metrics     string
	openMetrics bool
	probes      string
	pprof       string
	ui          string
	holders     sharing.HolderConfig
	leaderElect bool
	verbosity   int
	logFormat   string
}

func newRunCommand() *cobra.Command {
	o := runOptions{}
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the manager",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return run(cmd.Context(), o) },
	}
	f := cmd.Flags()
	f.StringVar(&o.config, "config", "/etc/capmgr/config.yaml", "configuration file")
	f.StringVar(&o.kubeconfig, "kubeconfig", "", "kubeconfig file (default: KUBECONFIG, or the pod's service account)")
	f.StringVar(&o.metrics, "metrics-bind-address", ":8443", "address of /metrics; 0 disables it")
	f.BoolVar(&o.openMetrics, "insecure-metrics", false,
		"serve /metrics over HTTP without authentication; by default, clients need permission to get /metrics")
	f.StringVar(&o.probes, "health-probe-bind-address", ":8081", "address of /healthz and /readyz; 0 disables it")
	f.StringVar(&o.pprof, "pprof-bind-address", "0", "address of /debug/pprof; 0 disables it")
	f.StringVar(&o.ui, "ui-bind-address", "127.0.0.1:8444",
		"address of /ui, which the commands ui and status reach through the API server; 0 disables it")
	f.StringVar(&o.holders.Image,
		"image", "", "container image of capmgr, for the pods that hold shared GPUs; required to share GPUs")
	f.StringSliceVar(&o.holders.ImagePullSecrets, "image-pull-secrets", nil, "names of the Secrets for --image")
	f.BoolVar(&o.leaderElect, "leader-elect", true, "enable leader election")
	f.IntVarP(&o.verbosity, "verbosity", "v", 0, "log verbosity: 0 actions, 1 scheduling cycles and retries, 2 debug")
	f.Var(cli.NewChoice(&o.logFormat, "json", "text"), "log-format", "log format")
	return cmd
}

func run(ctx context.Context, o runOptions) error {
	encoders := map[string]zap.Opts{"json": zap.JSONEncoder(), "text": zap.ConsoleEncoder()}
	log := setLogger(o.verbosity, encoders[o.logFormat])
	reportPanics(log)
	config, err := config.Read(o.config, func(text string) { log.Info("Check the configuration", "warning", text) })
	if err != nil {
		return err
	}
	rc, err := restConfig(o.kubeconfig)
	if err != nil {
		return err
	}
	err = cmp.Or(checkServer(rc, config),
		checkAddress(ctx, "--metrics-bind-address", o.metrics), checkAddress(ctx, "--ui-bind-address", o.ui))
	if err != nil {
		return err
	}
	options, pages := metricsOptions(o, rc), newUIServer(o.ui, rc, config)
	var lease *execute.LeaderLease
	if o.leaderElect {
		lease, err = execute.NewLeaderLease(rc, config.LeaderElection)
		if err != nil {
			return err
		}
		rc = lease.Restrict(rc)
	}
	mgr, err := newManager(o, options, lease, rc)
	if err != nil {
		return fmt.Errorf("create the manager: %w", err)
	}
	if err := addRunnables(ctx, mgr, config, rc, o.holders, lease, pages); err != nil {
		return fmt.Errorf("set up the manager: %w", err)
	}
	log.Info("Starting", "version", version, "config", o.config, "nodeGroups", len(config.NodeGroups))
	if err := mgr.Start(ctx); err != nil {
		return fmt.Errorf("run the manager: %w", err)
	}
	return nil
}

// addRunnables adds everything that the manager runs, with its health checks. lease is nil without leader election.
func addRunnables(
	ctx context.Context, mgr ctrl.Manager, config *v1alpha1.Config, rc *rest.Config,
	holders sharing.HolderConfig, lease *execute.LeaderLease, pages *uiServer,
) error {
	log := mgr.GetLogger()
	holders.Namespace, holders.RuntimeClassName = config.LeaderElection.Namespace, config.GPUSharing.RuntimeClassName
	var checkLeader func() error
	if lease != nil {
		checkLeader = lease.Check
	}
	cluster, err := newClusterState(ctx, config, rc, checkLeader)
	if err != nil {
		return err
	}
	cluster.observer.OnError = func(err error) { log.Error(err, "Failed to list node groups") }
	if err := cluster.watchCustomResources(ctx, mgr.GetCache()); err != nil {
		return err
	}
	if config.Scheduling.WaitForConfigMaps {
		if err := cluster.watchConfigMaps(); err != nil {
			return err
		}
	}
	uncached, err := newClient(rc)
	if err != nil {
		return err
	}
	executor := &execute.Executor{
		Kube:                           cluster.kube,
		Client:                         uncached,
		Cache:                          cluster.cache,
		Observe:                        cluster.observer.Observe,
		Providers:                      cluster.providers,
		Volumes:                        cluster.volumes,
		GPUHolders:                     holders,
		StateConfigMap:                 stateConfigMap(config),
		Log:                            log.WithName("execute"),
		Now:                            time.Now,
		EvictOnRebalanceRecommendation: config.AWS.EvictOnRebalanceRecommendation,
		// The newer events API drops the message of an event if it has the same reason as the previous one.
		Events: mgr.GetEventRecorderFor("capmgr"), //nolint:staticcheck // see above
	}
	scheduling := &loop.Loop{
		Cache:        cluster.cache,
		Fit:          cluster.fit,
		Executor:     executor,
		Log:          log.WithName("loop"),
		Now:          time.Now,
		Synced:       cluster.waitForSync,
		CheckLeader:  checkLeader,
		CycleTimeout: config.Scheduling.CycleTimeout.Duration,
	}
	estimator := &loop.Estimator{
		Config:   config,
		Cache:    cluster.cache,
		Fit:      cluster.simulationFit,
		Log:      log.WithName("estimate"),
		Now:      time.Now,
		Snapshot: func(now time.Time) *simulate.ClusterSnapshot { return cluster.snapshot(config, now) },
	}
	pages.snapshot = func() *simulate.ClusterSnapshot { return cluster.snapshot(config, time.Now()) }
	pages.Advise = (&loop.Advisor{Config: config, Snapshot: estimator.Snapshot, Now: time.Now}).Advise
	runnables, err := optionalRunnables(config, cluster, executor)
	if err != nil {
		return err
	}
	standby := &loop.Standby{Cache: cluster.cache, Now: time.Now, Synced: cluster.waitForSync}
	runnables = append(runnables, cluster, everyReplica(cluster.observer.Run), standby, scheduling, estimator)
	for _, r := range runnables {
		if err := mgr.Add(r); err != nil {
			return err
		}
	}
	certificate, err := addWebhook(mgr, config, cluster.kube, cluster.cache, log.WithName("webhook"))
	if err != nil {
		return err
	}
	return errors.Join(pages.add(mgr, scheduling, certificate),
		mgr.AddHealthzCheck("scheduling", scheduling.Healthy), mgr.AddReadyzCheck("synced", cluster.ready))
}

// optionalRunnables returns what polls Ray heads and receives interruption notices, if these are configured.
func optionalRunnables(
	config *v1alpha1.Config, cluster *clusterState, executor *execute.Executor,
) (runnables []manager.Runnable, err error) {
	if *config.Ray.QueryHeads {
		heads, err := gcs.NewMonitor(cluster.cache, executor.RayToken, config.Ray.TLS, metrics.RecordRayHeadPoll)
		if err != nil {
			return nil, err
		}
		executor.Heads = heads
		runnables = append(runnables, heads)
	}
	source, ok := cluster.providers[v1alpha1.ProviderAWS].(cloud.InterruptionSource)
	if ok && config.AWS.InterruptionQueue != "" {
		runnables = append(runnables,
			manager.RunnableFunc(func(ctx context.Context) error { return executor.WatchInterruptions(ctx, source) }))
	}
	return runnables, nil
}

// stateConfigMap returns the name of the ConfigMap in which the leader persists state.
func stateConfigMap(config *v1alpha1.Config) types.NamespacedName {
	return types.NamespacedName{Namespace: config.LeaderElection.Namespace, Name: config.LeaderElection.Name + "-state"}
}

// checkAddress returns an error if an address cannot be listened on. The manager would find out only after it has
// started.
func checkAddress(ctx context.Context, flag, address string) error {
	if address == "0" {
		return nil
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("%s: %w", flag, err)
	}
	return l.Close()
}

// metricsOptions returns the options for the server of /metrics. Every replica reviews the tokens of its clients, so it
// needs a client that works without the leadership.
func metricsOptions(o runOptions, rc *rest.Config) metricsserver.Options {
	if o.openMetrics {
		return metricsserver.Options{BindAddress: o.metrics}
	}
	return metricsserver.Options{
		BindAddress:   o.metrics,
		SecureServing: true,
		FilterProvider: func(*rest.Config, *http.Client) (metricsserver.Filter, error) {
			httpClient, err := rest.HTTPClientFor(rc)
			if err != nil {
				return nil, fmt.Errorf("connect to %s: %w", rc.Host, err)
			}
			return filters.WithAuthenticationAndAuthorization(rc, httpClient)
		},
	}
}

func newManager(
	o runOptions, metrics metricsserver.Options, lease *execute.LeaderLease, rc *rest.Config,
) (ctrl.Manager, error) {
	return ctrl.NewManager(rc, ctrl.Options{
		Scheme:                              apiTypes(),
		Cache:                               customCacheOptions(apiTypes()),
		LeaderElection:                      lease != nil,
		LeaderElectionResourceLockInterface: lease,
		RenewDeadline:                       ptr.To(execute.RenewDeadline),
		LeaderElectionReleaseOnCancel:       true,
		Metrics:                             metrics,
		HealthProbeBindAddress:              o.probes,
		PprofBindAddress:                    o.pprof,
		EventBroadcaster:                    newEventBroadcaster(), //nolint:staticcheck // see GetEventRecorderFor
	})
}

// newEventBroadcaster limits the events of each namespace, so that a user who creates many workloads cannot keep the
// API server busy with their events. Statuses are written nevertheless.
func newEventBroadcaster() record.EventBroadcaster {
	const burst, perSecond = 200, 5
	return record.NewBroadcasterWithCorrelatorOptions(record.CorrelatorOptions{
		BurstSize:   burst,
		QPS:         perSecond,
		SpamKeyFunc: func(e *corev1.Event) string { return e.InvolvedObject.Namespace },
	})
}

// everyReplica is a runnable that does not need the leadership.
type everyReplica func(context.Context) error

// Start runs until ctx is done.
func (f everyReplica) Start(ctx context.Context) error { return f(ctx) }

// NeedLeaderElection is false.
func (everyReplica) NeedLeaderElection() bool { return false }
