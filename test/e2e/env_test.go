package e2e

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestMain stops the shared clusters, and fails if a process is still running.
func TestMain(m *testing.M) {
	// Each running test may have a cluster of its own. The flag -parallel overrides this number.
	const maxTests = 12
	tests := min(localcluster.Capacity(), maxTests)
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic(err)
	}
	ctrl.SetLogger(logr.Discard()) // This silences the log of the clients that tests create.
	code := m.Run()
	err := errors.Join(stopSharedEnvs(), runningChildren())
	if err == nil {
		err = checkPermissions(code == 0 && allTestsRan())
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		code = max(code, 1)
	}
	os.Exit(code)
}

// runningChildren returns an error that lists the running child processes.
func runningChildren() error {
	tasks, err := filepath.Glob("/proc/self/task/*/children")
	if err != nil || len(tasks) == 0 {
		return err
	}
	var left []string
	for _, path := range tasks {
		text, err := os.ReadFile(path)
		if err != nil {
			continue // the thread has ended
		}
		for _, pid := range strings.Fields(string(text)) {
			command, _ := os.ReadFile("/proc/" + pid + "/cmdline")
			left = append(left, pid+" "+strings.ReplaceAll(string(command), "\x00", " "))
		}
	}
	if len(left) > 0 {
		return fmt.Errorf("still running: %s", strings.Join(left, "; "))
	}
	return nil
}

// lacksFeatures is set when a test is skipped because the control plane is too old for it.
var lacksFeatures atomic.Bool

// requireKubernetes skips a test if the API server is older than Kubernetes 1.minor.
func requireKubernetes(t *testing.T, minor int, feature string) {
	t.Helper()
	if have := kubernetesMinor(t); have < minor {
		lacksFeatures.Store(true)
		t.Skipf("Kubernetes 1.%d has no %s", have, feature)
	}
}

// kubernetesMinor returns the minor version of the API server, such as 37.
func kubernetesMinor(t *testing.T) int {
	t.Helper()
	minor, err := localcluster.KubernetesMinor(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return minor
}

// testEnv is a local cluster with capmgr's configuration.
type testEnv struct {
	*stack.Stack
	recorder *stack.Recorder
	end      context.CancelFunc // end stops the recorder's watch.
}

// startEnv starts a cluster with the configuration and queues of a directory and one CPU node, without a manager.
func startEnv(ctx context.Context, dir, testdata string, o stack.Options) (*testEnv, error) {
	config, err := filepath.Abs(filepath.Join(testdata, "config.yaml"))
	if err != nil {
		return nil, err
	}
	aws, err := awsFor(config)
	if err != nil {
		return nil, err
	}
	o.Dir, o.Config, o.AWS, o.Audit = dir, config, aws, true
	s, err := stack.Start(ctx, o)
	if err != nil {
		return nil, err
	}
	watch, end := context.WithCancel(context.Background())
	c := &testEnv{Stack: s, end: end}
	queues, err := os.ReadFile(filepath.Join(testdata, "queues.yaml"))
	if err == nil {
		err = s.ApplyText(ctx, string(queues))
	}
	if err == nil {
		err = s.AddNode(ctx, "cpu-1", "64", "256Gi", 0)
	}
	if err == nil {
		c.recorder, err = s.Record(watch)
	}
	if err != nil {
		return nil, errors.Join(err, c.stop())
	}
	return c, nil
}

// bootDelays returns delays with which nodes are usable about three seconds after their launch.
func bootDelays() fakeaws.Delays {
	return fakeaws.Delays{
		Launch: fakeaws.For(500 * time.Millisecond), Ready: fakeaws.For(time.Second), GPU: fakeaws.For(time.Second),
		Spread: fakeaws.For(500 * time.Millisecond), Terminate: fakeaws.For(500 * time.Millisecond),
	}
}

// awsFor returns a fake AWS with the node groups of a configuration.
func awsFor(path string) (*fakeaws.Config, error) {
	config, err := config.Load(path)
	if err != nil {
		return nil, err
	}
	out := &fakeaws.Config{
		Region: "us-east-1", ClusterName: cmp.Or(config.AWS.ClusterName, "e2e"),
		InterruptionQueue: config.AWS.InterruptionQueue, Seed: 7, Delays: bootDelays(),
	}
	for _, g := range config.NodeGroups {
		if g.AWS == nil {
			continue
		}
		zone := g.Zone
		if zone == "" {
			zone = "us-east-1a"
		}
		capacityType := fakeaws.OnDemand
		if g.Name == "spot" {
			capacityType = fakeaws.Spot
		}
		instanceType := "g5.xlarge"
		if g.Name == "dra" {
			instanceType = "g5.48xlarge"
		}
		out.Groups = append(out.Groups, fakeaws.GroupConfig{
			CapacityType: capacityType, DRA: g.Name == "dra",
			Name: g.AWS.AutoScalingGroup, InstanceType: instanceType, Zone: zone, Max: int(*g.MaxNodes),
			Labels: map[string]string{isolation: g.Labels[isolation]},
			Tags:   map[string]string{tags.Managed: "true", tags.Cluster: config.AWS.ClusterName},
		})
	}
	return out, nil
}

func (s *testEnv) stop() error {
	if s == nil {
		return nil
	}
	s.end()
	return errors.Join(s.Stop(), s.recordRequests())
}

// newEnv starts a cluster for one test, without a manager.
func newEnv(t *testing.T) *testEnv {
	t.Helper()
	return newEnvFrom(t, "testdata", stack.Options{})
}

// newEnvFrom starts a cluster for one test with the configuration of another directory and other options.
func newEnvFrom(t *testing.T, testdata string, o stack.Options) *testEnv {
	t.Helper()
	s, err := startEnv(t.Context(), filepath.Join(t.TempDir(), "stack"), testdata, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.stop(); err != nil {
			t.Errorf("stop the stack: %v", err)
		}
	})
	s.logStateOnFailure(t, "default")
	return s
}

// sharedTestEnv is the cluster that most tests share. A manager runs in it.
type sharedTestEnv struct {
	once sync.Once
	env  *testEnv
	dir  string
	err  error
}

var shared sharedTestEnv

func (e *sharedTestEnv) stop() error {
	return errors.Join(e.env.stop(), os.RemoveAll(e.dir))
}

// stopSharedEnvs stops the shared clusters for good.
var stopSharedEnvs = sync.OnceValue(func() error {
	stopped := errors.New("the shared clusters have stopped: a test that uses one must not run in parallel")
	shared.once.Do(func() {})
	sharedRay.once.Do(func() {})
	shared.err, sharedRay.err = stopped, stopped
	return errors.Join(shared.stop(), stopSharedRayEnv())
})

// inParallel runs a test that needs no shared cluster beside others of its kind. Go resumes parallel tests after all sequential ones have
// ended, so the shared clusters can make room for them.
func inParallel(t *testing.T) {
	t.Helper()
	t.Parallel()
	_ = stopSharedEnvs() // TestMain reports the error.
}

// sharedEnv returns the shared cluster, and creates a namespace for the test.
func sharedEnv(t *testing.T, namespace string) *testEnv {
	t.Helper()
	shared.once.Do(func() {
		ctx := context.Background() // the cluster outlives this test
		//nolint:usetesting // the stack outlives the test that comes first
		shared.dir, shared.err = os.MkdirTemp("", "capmgr-e2e-")
		if shared.err != nil {
			return
		}
		shared.env, shared.err = startEnv(ctx, filepath.Join(shared.dir, "stack"), "testdata", stack.Options{})
		if shared.err == nil {
			shared.err = shared.env.StartManager(ctx)
		}
	})
	if shared.err != nil {
		t.Fatal(shared.err)
	}
	s := shared.env
	s.logStateOnFailure(t, namespace)
	s.create(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	return s
}

// logStateOnFailure logs the state of the cluster if the test has failed.
func (s *testEnv) logStateOnFailure(t *testing.T, namespace string) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
			defer cancel()
			s.dumpState(ctx, t, namespace)
		}
	})
}

// dumpState logs the state of the cluster, and the AWS calls that change something.
func (s *testEnv) dumpState(ctx context.Context, t *testing.T, namespace string) {
	t.Helper()
	for _, path := range s.managerLogs() {
		text, _ := os.ReadFile(path)
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		t.Logf("%s ends with:\n%s", filepath.Base(path), strings.Join(lines[max(0, len(lines)-40):], "\n"))
	}
	clusters := &rayv1.RayClusterList{}
	if err := s.Client.List(ctx, clusters, client.InNamespace(namespace)); err != nil {
		t.Logf("RayClusters: %v", err)
	}
	for _, rc := range clusters.Items {
		t.Logf("raycluster/%s: ready %v, annotations %v", rc.Name, ready(&rc), rc.Annotations)
		for _, g := range rc.Spec.WorkerGroupSpecs {
			t.Logf("  group %s: %d of %d to %d replicas, to delete %v", g.GroupName, ptr.Deref(g.Replicas, 0),
				ptr.Deref(g.MinReplicas, 0), ptr.Deref(g.MaxReplicas, 0), g.ScaleStrategy.WorkersToDelete)
		}
	}
	pods := &corev1.PodList{}
	if err := s.Client.List(ctx, pods, client.InNamespace(namespace)); err != nil {
		t.Logf("pods: %v", err)
	}
	for _, p := range pods.Items {
		t.Logf("pod/%s: queue %q, scheduler %s, node %q, phase %s, created %s, deleted %v",
			p.Name, p.Labels[v1alpha1.QueueLabel], p.Spec.SchedulerName,
			p.Spec.NodeName, p.Status.Phase, p.CreationTimestamp.UTC().Format(time.TimeOnly), p.DeletionTimestamp)
	}
	nodes := &corev1.NodeList{}
	if err := s.Client.List(ctx, nodes); err != nil {
		t.Logf("nodes: %v", err)
	}
	for _, n := range nodes.Items {
		gpus := n.Status.Allocatable[v1alpha1.GPUResource]
		t.Logf("node/%s: %s, GPUs %s, taints %v, conditions %v",
			n.Name, n.Spec.ProviderID, gpus.String(), n.Spec.Taints, n.Status.Conditions)
	}
	requests := &v1alpha1.CapacityRequestList{}
	if err := s.Client.List(ctx, requests, client.InNamespace(namespace)); err != nil {
		t.Logf("CapacityRequests: %v", err)
	}
	for _, r := range requests.Items {
		t.Logf("capacityrequest/%s: %+v\n  %+v", r.Name, r.Spec.Nodes, r.Status)
	}
	calls, err := s.AWS.Calls(ctx, 0)
	if err != nil {
		t.Logf("AWS calls: %v", err)
	}
	for _, c := range calls {
		if !strings.HasPrefix(c.Operation, "Describe") {
			t.Logf("AWS %s %s %v: %v%s replayed=%v lost=%v",
				c.Time.Format("15:04:05.000"), c.Operation, c.Params, c.InstanceIDs, c.ErrorCode, c.Replayed, c.Lost)
		}
	}
}

func (s *testEnv) managerLogs() []string {
	paths, _ := filepath.Glob(filepath.Join(s.Dir, "logs", stack.ManagerProcess+"*.log"))
	return paths
}

// loadFactor is how much slower than on an idle machine tests may be. Other tests and builds run at the same time.
const loadFactor = 5

// eventually polls until check returns true. Pass the timeout that would be enough on an idle machine. After loadFactor
// times that timeout, the test fails with the last state. Errors are retried, because some tests stop the API server.
func eventually(
	t *testing.T, timeout time.Duration, what string, check func(context.Context) (ok bool, state string, err error),
) {
	t.Helper()
	timeout *= loadFactor
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	last := "nothing"
	for {
		ok, state, err := check(ctx)
		switch {
		case ok && err == nil:
			return
		case ctx.Err() != nil, err != nil && strings.Contains(err.Error(), "context deadline"):
			// The previous state is more useful than the error.
		case err != nil:
			last = err.Error()
		default:
			last = state
		}
		select {
		case <-ctx.Done():
			t.Fatalf("timed out after %s waiting for %s; last state: %s", timeout, what, last)
		case <-tick.C:
		}
	}
}

func (s *testEnv) create(t *testing.T, o client.Object) {
	t.Helper()
	if err := s.Client.Create(t.Context(), o); err != nil {
		t.Fatalf("create %T %s: %v", o, o.GetName(), err)
	}
}

func (s *testEnv) remove(t *testing.T, o client.Object) {
	t.Helper()
	// The default would leave the pods of a Job.
	err := s.Client.Delete(t.Context(), o, client.PropagationPolicy(metav1.DeletePropagationBackground))
	if err != nil {
		t.Fatalf("delete %T %s: %v", o, o.GetName(), err)
	}
}

// isolation is the node label that separates the node groups of the tests.
const isolation = "e2e/for"

// gpuRayCluster returns a RayCluster with a head without GPUs and workers with one GPU each, which start together.
func gpuRayCluster(
	namespace, name, queue string, workers int32, change ...func(worker *corev1.PodSpec),
) *rayv1.RayCluster {
	worker := container("ray-worker", "2", "8Gi", "1")
	worker.Spec.NodeSelector = map[string]string{isolation: queue}
	for _, f := range change {
		f(&worker.Spec)
	}
	return &rayv1.RayCluster{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, Labels: map[string]string{v1alpha1.QueueLabel: queue},
		},
		Spec: rayv1.RayClusterSpec{
			RayVersion: "2.52.0",
			HeadGroupSpec: rayv1.HeadGroupSpec{
				RayStartParams: map[string]string{}, Template: container("ray-head", "1", "2Gi", ""),
			},
			WorkerGroupSpecs: []rayv1.WorkerGroupSpec{{
				GroupName: "gpu", Replicas: &workers, MinReplicas: &workers, MaxReplicas: &workers,
				RayStartParams: map[string]string{}, Template: worker}},
		},
	}
}

func (s *testEnv) rayCluster(ctx context.Context, namespace, name string) (*rayv1.RayCluster, error) {
	rc := &rayv1.RayCluster{}
	return rc, s.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, rc)
}

func (s *testEnv) waitForReady(t *testing.T, namespace, name string, timeout time.Duration) {
	t.Helper()
	eventually(t, timeout, "RayCluster "+name+" to be ready", func(ctx context.Context) (bool, string, error) {
		rc, err := s.rayCluster(ctx, namespace, name)
		return ready(rc), fmt.Sprintf("status %+v, scheduling status %s",
			rc.Status, rc.Annotations[v1alpha1.StatusAnnotation]), err
	})
}

// ready reports whether KubeRay considers a RayCluster ready. RayJob and RayService still use the deprecated field.
func ready(rc *rayv1.RayCluster) bool {
	return rc.Status.State == rayv1.Ready //nolint:staticcheck // see above
}

// waitForReason waits until a RayCluster has one of some reasons, and returns its status.
func (s *testEnv) waitForReason(
	t *testing.T, namespace, name string, timeout time.Duration, want ...plan.Reason,
) plan.Status {
	t.Helper()
	var v plan.Status
	eventually(t, timeout, fmt.Sprintf("the reason %v of %s", want, name), func(
		ctx context.Context,
	) (bool, string, error) {
		rc, err := s.rayCluster(ctx, namespace, name)
		if err != nil {
			return false, "", err
		}
		text := rc.Annotations[v1alpha1.StatusAnnotation]
		if text == "" {
			return false, "no status", nil
		}
		v, err = plan.ParseStatus(text)
		return slices.Contains(want, v.Reason), text, err
	})
	return v
}

// requests returns the CapacityRequests of a namespace by attempt.
func (s *testEnv) requests(ctx context.Context, namespace string) ([]v1alpha1.CapacityRequest, error) {
	list := &v1alpha1.CapacityRequestList{}
	err := s.Client.List(ctx, list, client.InNamespace(namespace))
	slices.SortFunc(list.Items, func(a, b v1alpha1.CapacityRequest) int { return int(a.Spec.Attempt - b.Spec.Attempt) })
	return list.Items, err
}

// waitForRequestCondition waits for a condition of the n-th CapacityRequest of a namespace, from 1, and returns it.
func (s *testEnv) waitForRequestCondition(
	t *testing.T, namespace string, attempt int, kind, reason string, timeout time.Duration,
) metav1.Condition {
	t.Helper()
	var found metav1.Condition
	eventually(t, timeout, fmt.Sprintf("CapacityRequest %d of %s to be %s(%s)", attempt, namespace, kind, reason), func(
		ctx context.Context,
	) (bool, string, error) {
		all, err := s.requests(ctx, namespace)
		if err != nil || len(all) < attempt {
			return false, fmt.Sprintf("%d CapacityRequests", len(all)), err
		}
		c := meta.FindStatusCondition(all[attempt-1].Status.Conditions, kind)
		if c == nil {
			return false, fmt.Sprintf("%+v", all[attempt-1].Status.Conditions), nil
		}
		found = *c
		return c.Status == metav1.ConditionTrue && c.Reason == reason, fmt.Sprintf("%+v", *c), nil
	})
	return found
}

// groupHistory has the calls and instances of one node group in the fake AWS.
type groupHistory struct {
	launches     []fakeaws.Call     // LaunchInstances, in the order of arrival
	terminations []fakeaws.Call     // TerminateInstanceInAutoScalingGroup
	instances    []fakeaws.Instance // terminated ones included
}

func (s *testEnv) readGroupHistory(ctx context.Context, group string) (groupHistory, error) {
	var l groupHistory
	calls, err := s.AWS.Calls(ctx, 0)
	if err != nil {
		return l, err
	}
	all, err := s.AWS.Instances(ctx)
	for _, i := range all {
		if i.Group == group {
			l.instances = append(l.instances, i)
		}
	}
	for _, c := range calls {
		switch {
		case c.Operation == "LaunchInstances" && c.Param("AutoScalingGroupName") == group:
			l.launches = append(l.launches, c)
		case c.Operation == "TerminateInstanceInAutoScalingGroup" &&
			slices.ContainsFunc(l.instances, func(i fakeaws.Instance) bool {
				return slices.Contains(c.InstanceIDs, i.ID)
			}):
			l.terminations = append(l.terminations, c)
		}
	}
	return l, err
}

func (s *testEnv) groupHistory(t *testing.T, group string) groupHistory {
	t.Helper()
	l, err := s.readGroupHistory(t.Context(), group)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// tokens returns the distinct client tokens of the launches.
func (l groupHistory) tokens() []string {
	var out []string
	for _, c := range l.launches {
		out = append(out, c.Param("ClientToken"))
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// running returns the number of instances that are not terminated.
func (l groupHistory) running() (n int) {
	for _, i := range l.instances {
		if i.Alive() {
			n++
		}
	}
	return n
}

// waitForEmptyGroup waits until a node group has no instances, and checks that each one was terminated by its ID.
func (s *testEnv) waitForEmptyGroup(t *testing.T, group string, timeout time.Duration) {
	t.Helper()
	var l groupHistory
	eventually(t, timeout, "node group "+group+" to be empty", func(ctx context.Context) (bool, string, error) {
		var err error
		if l, err = s.readGroupHistory(ctx, group); err != nil {
			return false, "", err
		}
		groups, err := s.AWS.Groups(ctx)
		if err != nil {
			return false, "", err
		}
		k := slices.IndexFunc(groups, func(g fakeaws.GroupView) bool { return g.Name == group })
		g := groups[k]
		return l.running() == 0 && g.Desired == 0 && len(g.InstanceIDs) == 0, fmt.Sprintf("%+v", g), nil
	})
	for _, i := range l.instances {
		if i.TerminatedBy != "TerminateInstanceInAutoScalingGroup" {
			t.Errorf("instance %s was terminated by %s, want termination by ID", i.ID, i.TerminatedBy)
		}
	}
	calls, err := s.AWS.Calls(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range calls {
		changes := c.Operation == "SetDesiredCapacity" || c.Operation == "UpdateAutoScalingGroup"
		if changes && c.Param("AutoScalingGroupName") == group {
			t.Errorf("unexpected change of the desired capacity: %s %v", c.Operation, c.Params)
		}
	}
}

// checkBoundPods checks the number of pods of a gang that were ever bound. After an outage, the watch of the recorder
// may reconnect late.
func (s *testEnv) checkBoundPods(t *testing.T, namespace, name string, want int) {
	t.Helper()
	eventually(t, time.Minute, fmt.Sprintf("%d bound pods of %s", want, name), func(
		context.Context,
	) (bool, string, error) {
		binds := s.recorder.Bound(namespace, name)
		return len(binds) >= want, fmt.Sprintf("%v", binds), nil
	})
	if binds := s.recorder.Bound(namespace, name); len(binds) != want {
		t.Errorf("%d pods of %s were bound, want %d: %v", len(binds), name, want, binds)
	}
}

func container(name, cpu, memory, gpus string) corev1.PodTemplateSpec {
	amounts := resources(cpu, memory, gpus)
	return corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{
		Name: name, Image: "rayproject/ray:2.52.0",
		Resources: corev1.ResourceRequirements{Requests: amounts, Limits: amounts}}}}}
}

// runManager runs a manager until the test ends, and restarts it like a Deployment, but with a shorter back-off. The
// returned function ends the restarts.
func (s *testEnv) runManager(t *testing.T, name string) (endRestarts func()) {
	t.Helper()
	first, err := s.LaunchManager(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for m := first; ; {
			select {
			case <-ctx.Done():
				return
			case <-m.Done():
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(2 * time.Second):
			}
			next, err := s.LaunchManager(ctx, name)
			if err != nil {
				if ctx.Err() == nil {
					t.Errorf("start %s again: %v", name, err)
				}
				return
			}
			m = next
		}
	})
	endRestarts = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(endRestarts)
	if err := first.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	return endRestarts
}

func resources(cpu, memory, gpus string) corev1.ResourceList {
	out := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory),
	}
	if gpus != "" {
		out[v1alpha1.GPUResource] = resource.MustParse(gpus)
	}
	return out
}

func (s *testEnv) inject(t *testing.T, f fakeaws.Fault) {
	t.Helper()
	if _, err := s.AWS.Inject(t.Context(), f); err != nil {
		t.Fatal(err)
	}
}

// delayBoot sets the boot time of the nodes of a group.
func (s *testEnv) delayBoot(t *testing.T, group string, ready, gpu time.Duration) {
	t.Helper()
	s.inject(t, fakeaws.Fault{
		Kind: fakeaws.BootDelays, Group: group,
		Delays: &fakeaws.Delays{Ready: fakeaws.For(ready), GPU: fakeaws.For(gpu)},
	})
}

// holdGPUs keeps the new nodes of a group from advertising their single GPU, so that they count as booting. The
// returned function advertises the GPUs, as the device plugin would.
func (s *testEnv) holdGPUs(t *testing.T, group string) (release func()) {
	t.Helper()
	fault, err := s.AWS.Inject(t.Context(), fakeaws.Fault{Kind: fakeaws.NoGPUs, Group: group})
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		if err := s.AWS.Clear(t.Context(), fault); err != nil {
			t.Fatal(err)
		}
		for _, i := range s.groupHistory(t, group).instances {
			if !i.Alive() {
				continue
			}
			eventually(t, time.Minute, "node "+i.NodeName+" to advertise its GPU",
				func(ctx context.Context) (bool, string, error) {
					patch := []byte(
						`{"status": {"capacity": {"nvidia.com/gpu": "1"}, "allocatable": {"nvidia.com/gpu": "1"}}}`)
					_, err := s.Kube.CoreV1().Nodes().Patch(ctx, i.NodeName,
						types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
					return err == nil, "", err
				})
		}
	}
}

// waitForInstances waits until a node group has launched a number of instances.
func (s *testEnv) waitForInstances(t *testing.T, group string, want int) {
	t.Helper()
	eventually(t, 30*time.Second, fmt.Sprintf("%d instances of %s", want, group), func(
		ctx context.Context,
	) (bool, string, error) {
		l, err := s.readGroupHistory(ctx, group)
		return len(l.instances) == want, fmt.Sprintf("%d", len(l.instances)), err
	})
}

func objectMeta(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}
