package execute_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
)

// testExecutor builds its executor at the first use, so that a test can replace clients in the Config until then. The
// clock can also be replaced later.
type testExecutor struct {
	execute.Config
	get func() *execute.Executor
}

func newTestExecutor(config execute.Config) *testExecutor {
	e := &testExecutor{Config: config}
	e.get = sync.OnceValue(func() *execute.Executor {
		config := e.Config
		config.Now = func() time.Time { return e.Now() }
		return execute.New(config)
	})
	return e
}

func (e *testExecutor) Execute(ctx context.Context, p *plan.Plan) error {
	return e.get().Execute(ctx, p)
}
func (e *testExecutor) Reconcile(ctx context.Context)          { e.get().Reconcile(ctx) }
func (e *testExecutor) RestoreState(ctx context.Context) error { return e.get().RestoreState(ctx) }
func (e *testExecutor) Wait()                                  { e.get().Wait() }

func (e *testExecutor) WatchInterruptions(ctx context.Context, source cloud.InterruptionSource) error {
	return e.get().WatchInterruptions(ctx, source)
}

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// configuration returns a configuration with one node group.
func configuration() *v1alpha1.Config {
	sixteen := int32(16)
	config := &v1alpha1.Config{NodeGroups: []v1alpha1.NodeGroup{{Name: "g5-a", Provider: v1alpha1.ProviderAWS,
		AWS: &v1alpha1.AWSNodeGroup{AutoScalingGroup: "g5-a"}, MaxNodes: &sixteen}}}
	v1alpha1.SetDefaults(config)
	return config
}

// newExecutor returns an executor with a fake API server and a fake cloud.
func newExecutor(t *testing.T, provider cloud.Provider, objects ...client.Object) (*testExecutor, client.Client) {
	t.Helper()
	return newExecutorWithConfig(t, configuration(), provider, objects...)
}

func newExecutorWithConfig(
	t *testing.T, config *v1alpha1.Config, provider cloud.Provider, objects ...client.Object,
) (*testExecutor, client.Client) {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	cache := state.New(config)
	cache.SetGroups([]cloud.NodeGroup{
		{Name: "g5-a", InstanceType: "g5.xlarge", Zone: "us-east-1a", CapacityType: "on-demand", Max: 16},
	})
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).
		WithStatusSubresource(&v1alpha1.CapacityRequest{}).
		WithInterceptorFuncs(interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
				o.SetCreationTimestamp(metav1.Now())
				return c.Create(ctx, o, opts...)
			},
		}).Build()
	e := newTestExecutor(execute.Config{
		Kube: kubefake.NewClientset(), Client: c, Cache: cache, Observe: func(context.Context) error { return nil },
		Providers: map[v1alpha1.Provider]cloud.Provider{v1alpha1.ProviderAWS: provider},
		Events:    record.NewFakeRecorder(100), Log: logr.Discard(), Now: func() time.Time { return noon },
	})
	return e, c
}
