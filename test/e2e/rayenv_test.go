package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
	"github.com/capmgr/capmgr/test/fakes/fakegcs"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// rayTestEnv is a cluster in which KubeRay has no batch scheduler, so that the webhook of capmgr assigns the pods.
// Packages fakedashboard and fakegcs stand in for the Ray heads.
type rayTestEnv struct {
	*testEnv
	dashboards *fakedashboard.Server
	proxy      *fakegcs.Proxy // routes to the fake heads
	config     *v1alpha1.Config
	cache      *state.Cache // cache has the same content as the manager's cache.
}

// sharedRay is the cluster that the tests of Ray resources share. A manager runs in it.
var sharedRay struct {
	once sync.Once
	env  *rayTestEnv
	dir  string
	err  error
}

// sharedKubeRay is the version of KubeRay in the shared cluster: "1.6", or "" for the newest.
var sharedKubeRay = os.Getenv("CAPMGR_KUBERAY")

func stopSharedRayEnv() error {
	if s := sharedRay.env; s != nil {
		return errors.Join(s.stopAll(), os.RemoveAll(sharedRay.dir))
	}
	return nil
}

func (s *rayTestEnv) stopAll() error {
	return errors.Join(s.stop(), s.dashboards.Stop(), s.proxy.Stop())
}

// sharedRayEnv returns the shared cluster, and creates a namespace for the test.
func sharedRayEnv(t *testing.T, namespace string) *rayTestEnv {
	t.Helper()
	sharedRay.once.Do(func() {
		ctx := context.Background() // the cluster outlives this test
		//nolint:usetesting // the stack outlives the test that comes first
		sharedRay.dir, sharedRay.err = os.MkdirTemp("", "capmgr-e2e-ray-")
		if sharedRay.err != nil {
			return
		}
		sharedRay.env, sharedRay.err = startRayEnv(ctx, sharedRay.dir, sharedKubeRay)
	})
	if sharedRay.err != nil {
		t.Fatal(sharedRay.err)
	}
	sharedRay.env.addNamespace(t, namespace)
	return sharedRay.env
}

// ownRayEnv starts a cluster for one test, and stops it when the test ends.
func ownRayEnv(t *testing.T, kuberay string) *rayTestEnv {
	t.Helper()
	s, err := startRayEnv(t.Context(), t.TempDir(), kuberay)
	failOn(t, err)
	t.Cleanup(func() {
		if err := s.stopAll(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func (s *rayTestEnv) addNamespace(t *testing.T, name string) {
	t.Helper()
	s.logStateOnFailure(t, name)
	s.create(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
}

// startRayEnv starts a cluster with the newest KubeRay, or another version of it.
func startRayEnv(ctx context.Context, dir, kuberay string, operatorEnv ...string) (*rayTestEnv, error) {
	dashboards, err := fakedashboard.Start(ctx)
	if err != nil {
		return nil, err
	}
	proxy, err := fakegcs.StartProxy(ctx)
	if err != nil {
		return nil, errors.Join(err, dashboards.Stop())
	}
	path := filepath.Join(dir, "config.yaml")
	const text = `apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {maxGPUs: 0}}
webhook: {}
queues: {admission: {admission: SuspendUntilAdmitted}, suspended: {admission: SuspendUntilAdmitted}}
`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		return nil, err
	}
	config, err := config.Load(path)
	if err != nil {
		return nil, err
	}
	started, err := stack.Start(ctx, stack.Options{
		Dir: filepath.Join(dir, "stack"), Config: path, Audit: true, Proxy: proxy.URL,
		KubeRay: localcluster.KubeRay{Version: kuberay, Dashboards: dashboards.URL, Env: operatorEnv},
	})
	if err != nil {
		return nil, errors.Join(err, dashboards.Stop(), proxy.Stop())
	}
	watch, end := context.WithCancel(context.Background())
	s := &rayTestEnv{testEnv: &testEnv{Stack: started, end: end}, dashboards: dashboards, proxy: proxy, config: config}
	queues, err := os.ReadFile(filepath.Join("testdata", "ray-queues.yaml"))
	for _, do := range []func() error{
		func() error { return err },
		func() error { return s.ApplyText(ctx, string(queues)) },
		func() error { return s.AddNode(ctx, "cpu-1", "64", "256Gi", 0) },
		func() error { s.recorder, err = s.Record(watch); return err },
		func() error { return s.StartManager(ctx) },
		func() error { return s.AwaitWebhook(ctx) },
		func() error { return s.watch(watch) },
	} {
		if err := do(); err != nil {
			return nil, errors.Join(err, s.stop(), dashboards.Stop(), proxy.Stop())
		}
	}
	return s, nil
}

// watch keeps a cache of the cluster in the same way as the manager does.
func (s *rayTestEnv) watch(ctx context.Context) error {
	custom, err := cache.New(s.Config, cache.Options{Scheme: s.Client.Scheme()})
	if err != nil {
		return err
	}
	s.cache = state.New(s.config)
	core := informers.NewSharedInformerFactory(s.Kube, 0)
	var synced []toolscache.InformerSynced
	var errs []error
	add := func(informer interface {
		AddEventHandler(toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error)
	}, handler toolscache.ResourceEventHandler) {
		reg, err := informer.AddEventHandler(handler)
		if err != nil {
			errs = append(errs, err)
			return
		}
		synced = append(synced, reg.HasSynced)
	}
	add(core.Core().V1().Pods().Informer(), s.cache.Pods())
	add(core.Core().V1().Nodes().Informer(), s.cache.Nodes())
	add(core.Batch().V1().Jobs().Informer(), s.cache.Jobs())
	for o, h := range map[client.Object]toolscache.ResourceEventHandler{
		&queuev2.Queue{}: s.cache.Queues(), &rayv1.RayCluster{}: s.cache.RayClusters(),
		&rayv1.RayJob{}: s.cache.RayJobs(), &rayv1.RayService{}: s.cache.RayServices(),
	} {
		informer, err := custom.GetInformer(ctx, o, cache.BlockUntilSynced(false))
		if err != nil {
			return err
		}
		add(informer, h)
	}
	core.Start(ctx.Done())
	go func() { _ = custom.Start(ctx) }()
	if !toolscache.WaitForCacheSync(ctx.Done(), synced...) {
		errs = append(errs, errors.New("the informers did not sync"))
	}
	return errors.Join(errs...)
}

// gang returns a RayCluster or RayJob as the scheduler sees it.
func (s *rayTestEnv) gang(t *testing.T, namespace, name string) *snapshot.Gang {
	t.Helper()
	var found *snapshot.Gang
	eventually(t, 30*time.Second, "the gang "+name, func(context.Context) (bool, string, error) {
		s.cache.Advance(time.Now())
		for _, g := range s.cache.Snapshot().Gangs {
			if g.Namespace == namespace && g.Name == name {
				found = g
			}
		}
		return found != nil, "none", nil
	})
	return found
}

// head starts a fake GCS for the head of a RayCluster. reportIdleWorkers sets its workers.
func (s *rayTestEnv) head(t *testing.T, namespace, name string) *fakegcs.Server {
	t.Helper()
	h := fakegcs.Start()
	t.Cleanup(h.Stop)
	var rc *rayv1.RayCluster
	eventually(t, time.Minute, "the head of "+name+" to have an address",
		func(ctx context.Context) (ok bool, _ string, err error) {
			rc, err = s.rayCluster(ctx, namespace, name)
			return rc.Status.Head.PodIP != "", "none", err
		})
	token := s.authToken(t, namespace, rc.Status.Head.PodName)
	if rc.Spec.AuthOptions != nil && token == "" {
		t.Fatal("the head has no token")
	}
	h.RequireToken(token)
	at, _ := ray.HeadOf(rc, rc.Status.Head.PodIP)
	s.proxy.Route(at.Address, h)
	return h
}

// authToken returns the token that the kubelet sets in the environment of a head, "" if the head requires none.
func (s *rayTestEnv) authToken(t *testing.T, namespace, head string) string {
	t.Helper()
	p, err := s.Kube.CoreV1().Pods(namespace).Get(t.Context(), head, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	env := p.Spec.Containers[0].Env
	k := slices.IndexFunc(env, func(e corev1.EnvVar) bool { return e.Name == "RAY_AUTH_TOKEN" })
	if k < 0 {
		return ""
	}
	from := env[k].ValueFrom.SecretKeyRef
	secret, err := s.Kube.CoreV1().Secrets(namespace).Get(t.Context(), from.Name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return string(secret.Data[from.Key])
}

// reportIdleWorkers makes a head report which of its workers are idle, and waits until the manager has read it.
func reportIdleWorkers(t *testing.T, h *fakegcs.Server, pods []corev1.Pod, idle ...string) {
	t.Helper()
	s := &autoscalerpb.ClusterResourceState{}
	for k, p := range pods {
		id := make([]byte, 28)
		id[0] = byte(k + 1)
		n := &autoscalerpb.NodeState{
			NodeId: id, InstanceId: p.Name, RayNodeTypeName: p.Labels[ray.GroupLabel],
			Status:         autoscalerpb.NodeStatus_RUNNING,
			TotalResources: map[string]float64{"CPU": 1},
		}
		if slices.Contains(idle, p.Name) {
			n.Status, n.IdleDurationMs = autoscalerpb.NodeStatus_IDLE, 600_000
		}
		s.NodeStates = append(s.NodeStates, n)
	}
	before := h.Calls()
	h.Answer(s)
	eventually(t, time.Minute, "the manager to query the head", func(context.Context) (bool, string, error) {
		n := h.Calls() - before
		return n > 1, fmt.Sprintf("%d calls", n), nil // the first call may have started before the change
	})
}

// createQueue creates a queue with a limit in millicores.
func (s *rayTestEnv) createQueue(t *testing.T, name string, milliCPU int) {
	t.Helper()
	q := &queuev2.Queue{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       queuev2.QueueSpec{ParentQueue: "e2e", Resources: cpuLimit(milliCPU)},
	}
	s.create(t, q)
}

// setQueueLimit changes the limit of a queue.
func (s *rayTestEnv) setQueueLimit(t *testing.T, name string, milliCPU int) {
	t.Helper()
	q := &queuev2.Queue{}
	if err := s.Client.Get(t.Context(), client.ObjectKey{Name: name}, q); err != nil {
		t.Fatal(err)
	}
	before := q.DeepCopy()
	q.Spec.Resources = cpuLimit(milliCPU)
	if err := s.Client.Patch(t.Context(), q, client.MergeFrom(before)); err != nil {
		t.Fatal(err)
	}
}

func cpuLimit(milliCPU int) *queuev2.QueueResources {
	unlimited := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited}
	return &queuev2.QueueResources{
		GPU: unlimited, Memory: unlimited,
		CPU: queuev2.QueueResource{Quota: float64(milliCPU), Limit: float64(milliCPU)},
	}
}

// inferenceRayCluster returns a RayCluster that preempts others and is not preemptible.
func inferenceRayCluster(namespace, name, queue string, workers int32) *rayv1.RayCluster {
	rc := cpuRayCluster(namespace, name, queue, workers, workers, workers)
	rc.Labels[v1alpha1.PriorityClassLabel] = v1alpha1.PriorityClassInference
	return rc
}

// cpuRayCluster returns a RayCluster with CPU workers and without a scheduler name.
func cpuRayCluster(namespace, name, queue string, replicas, least, most int32) *rayv1.RayCluster {
	return &rayv1.RayCluster{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, Labels: map[string]string{v1alpha1.QueueLabel: queue},
		},
		Spec: cpuRayClusterSpec(replicas, least, most),
	}
}

func cpuRayClusterSpec(replicas, least, most int32) rayv1.RayClusterSpec {
	return rayv1.RayClusterSpec{
		RayVersion: "2.52.0",
		HeadGroupSpec: rayv1.HeadGroupSpec{
			RayStartParams: map[string]string{}, Template: container("ray-head", "500m", "1Gi", ""),
		},
		WorkerGroupSpecs: []rayv1.WorkerGroupSpec{
			{GroupName: "w", Replicas: &replicas, MinReplicas: &least, MaxReplicas: &most,
				RayStartParams: map[string]string{}, Template: container("ray-worker", "500m", "1Gi", "")},
		},
	}
}

// workers returns the workers of a RayCluster that are not terminating, the oldest first.
func (s *testEnv) workers(ctx context.Context, namespace, name string) ([]corev1.Pod, error) {
	list := &corev1.PodList{}
	err := s.Client.List(ctx, list, client.InNamespace(namespace), client.MatchingLabels{
		ray.ClusterLabel: name, ray.NodeTypeLabel: "worker",
	})
	pods := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return p.DeletionTimestamp != nil })
	slices.SortFunc(pods, func(a, b corev1.Pod) int {
		if c := a.CreationTimestamp.Compare(b.CreationTimestamp.Time); c != 0 {
			return c
		}
		return strings.Compare(a.Name, b.Name)
	})
	return pods, err
}

func (s *testEnv) listWorkers(t *testing.T, namespace, name string) []corev1.Pod {
	t.Helper()
	pods, err := s.workers(t.Context(), namespace, name)
	if err != nil {
		t.Fatal(err)
	}
	return pods
}

func names(pods []corev1.Pod) (out []string) {
	for _, p := range pods {
		out = append(out, p.Name)
	}
	slices.Sort(out)
	return out
}

func (s *testEnv) getRayCluster(t *testing.T, namespace, name string) *rayv1.RayCluster {
	t.Helper()
	rc, err := s.rayCluster(t.Context(), namespace, name)
	if err != nil {
		t.Fatal(err)
	}
	return rc
}
