package execute_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/state"
)

// fakeAutoscaler is the provider of an external autoscaler. It records the requests.
type fakeAutoscaler struct {
	cloud.Provider

	mu          sync.Mutex
	answer      cloud.PendingError
	followError error
	unavailable bool // the API does not answer
	launches    []cloud.LaunchRequest
	withdrawn   int
}

func (a *fakeAutoscaler) Launch(_ context.Context, r cloud.LaunchRequest) ([]string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.unavailable {
		return nil, cloud.ErrUnknownOutcome
	}
	switch {
	case !r.Pending:
		a.launches = append(a.launches, r)
	case len(r.Registered) == r.Count:
		return r.Registered, nil
	case a.followError != nil:
		return r.Registered, a.followError
	}
	return r.Registered, a.answer
}

func (a *fakeAutoscaler) Withdraw(context.Context, cloud.LaunchRequest) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.withdrawn++
	return nil
}

func (a *fakeAutoscaler) setFollowError(err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.followError = err
}

func (a *fakeAutoscaler) setAnswer(answer cloud.PendingError) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.answer = answer
}

func (a *fakeAutoscaler) count() (requested, withdrawn int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.launches), a.withdrawn
}

// externalEnv is an executor with a fake API server, a fake cloud provider and a fake external autoscaler.
type externalEnv struct {
	*testExecutor
	t          *testing.T
	cloud      *fakeCloud
	autoscaler *fakeAutoscaler
	kube       *kubefake.Clientset
	objects    client.Client
	config     *v1alpha1.Config
}

func newExternalEnv(t *testing.T, provider v1alpha1.Provider) *externalEnv {
	t.Helper()
	sixteen, price := int32(16), v1alpha1.Dollar
	delegated := v1alpha1.NodeGroup{Name: "external", Provider: provider, MaxNodes: &sixteen, HourlyPrice: &price,
		Capacity: &v1alpha1.NodeCapacity{CPU: resource.MustParse("4"), Memory: resource.MustParse("16Gi"), Pods: 58}}
	selector := map[string]string{"pool": "external"}
	if provider == v1alpha1.ProviderUnschedulablePods {
		delegated.UnschedulablePods = &v1alpha1.UnschedulablePodsNodeGroup{NodeSelector: selector}
	} else {
		delegated.ProvisioningRequest = &v1alpha1.ProvisioningRequestNodeGroup{NodeSelector: selector}
	}
	config := &v1alpha1.Config{SchedulerNames: []string{"capmgr"}, NodeGroups: []v1alpha1.NodeGroup{delegated,
		{
			Name: "g5-a", Provider: v1alpha1.ProviderAWS,
			AWS: &v1alpha1.AWSNodeGroup{AutoScalingGroup: "g5-a"}, MaxNodes: &sixteen,
		}}}
	v1alpha1.SetDefaults(config)
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	created := interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
			o.SetCreationTimestamp(metav1.Now())
			return c.Create(ctx, o, options...)
		},
	}
	b := &externalEnv{
		t: t, cloud: &fakeCloud{}, autoscaler: &fakeAutoscaler{}, kube: kubefake.NewClientset(), config: config,
		objects: fake.NewClientBuilder().WithScheme(scheme).
			WithStatusSubresource(&v1alpha1.CapacityRequest{}).WithInterceptorFuncs(created).Build(),
	}
	b.restart()
	return b
}

// restart replaces the executor by a new one with an up-to-date cache.
func (b *externalEnv) restart() {
	ctx := b.t.Context()
	cache := state.New(b.config)
	cache.SetGroups(append(cloud.GroupsFromConfig([]cloud.GroupConfig{state.GroupConfig(b.config.NodeGroups[0])}),
		cloud.NodeGroup{
			Name: "g5-a", InstanceType: "g5.xlarge", Zone: "us-east-1a", CapacityType: "on-demand", Max: 16,
		}))
	b.testExecutor = newTestExecutor(execute.Config{
		Kube: b.kube, Client: b.objects, Cache: cache, Observe: func(context.Context) error { return nil },
		Providers: map[v1alpha1.Provider]cloud.Provider{
			v1alpha1.ProviderAWS: b.cloud, b.config.NodeGroups[0].Provider: b.autoscaler,
		},
		Events: record.NewFakeRecorder(1000), Log: logr.Discard(), Now: time.Now,
	})
	b.syncCache(ctx)
	list := &v1alpha1.CapacityRequestList{}
	if err := b.objects.List(ctx, list); err != nil {
		b.t.Fatal(err)
	}
	for k := range list.Items {
		cache.CapacityRequests().OnAdd(&list.Items[k], true)
	}
}

// syncCache updates the cache with the pods and nodes of the API server.
func (b *externalEnv) syncCache(ctx context.Context) {
	nodes, err := b.kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		b.t.Fatal(err)
	}
	for k := range nodes.Items {
		b.Cache.Nodes().OnUpdate(nil, &nodes.Items[k])
	}
	pods, err := b.kube.CoreV1().Pods("").List(ctx, metav1.ListOptions{})
	if err != nil {
		b.t.Fatal(err)
	}
	for k := range pods.Items {
		b.Cache.Pods().OnUpdate(nil, &pods.Items[k])
	}
}

// pod creates a pending pod.
func (b *externalEnv) pod(name string, change ...func(*corev1.Pod)) {
	b.t.Helper()
	p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, UID: types.UID("uid-" + name),
		OwnerReferences: []metav1.OwnerReference{
			{APIVersion: "ray.io/v1", Kind: "RayCluster", Name: "train", UID: "u", Controller: yes()},
		}},
		Spec: corev1.PodSpec{SchedulerName: "capmgr"}}
	for _, f := range change {
		f(p)
	}
	if _, err := b.kube.CoreV1().Pods("default").Create(b.t.Context(), p, metav1.CreateOptions{}); err != nil {
		b.t.Fatal(err)
	}
	b.syncCache(b.t.Context())
}

func yes() *bool { is := true; return &is }

// node creates a node as the external autoscaler does.
func (b *externalEnv) node(name string, annotations map[string]string) {
	b.t.Helper()
	n := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{
			Name: name, Labels: map[string]string{"pool": "external"}, Annotations: annotations,
			CreationTimestamp: metav1.NewTime(time.Now()),
		},
	}
	if _, err := b.kube.CoreV1().Nodes().Create(b.t.Context(), n, metav1.CreateOptions{}); err != nil {
		b.t.Fatal(err)
	}
	b.syncCache(b.t.Context())
}

// runCycle executes a plan and continues the open requests.
func (b *externalEnv) runCycle(statuses []*plan.Status, steps ...plan.Step) {
	b.t.Helper()
	b.runPlan(&plan.Plan{Steps: steps, Statuses: statuses})
}

func (b *externalEnv) runPlan(p *plan.Plan) {
	b.t.Helper()
	b.Cache.Advance(time.Now())
	if err := b.Execute(b.t.Context(), p); err != nil {
		b.t.Fatal(err)
	}
	b.Reconcile(b.t.Context())
	time.Sleep(3 * time.Second) // until the open requests were polled
	b.syncCache(b.t.Context())
}

// purchaseSteps returns the steps that request two nodes of the external autoscaler, with a pod on each, and more.
func (b *externalEnv) purchaseSteps(more ...plan.RequestedNodes) []plan.Step {
	pods := []plan.PlannedPod{
		{PodRef: plan.PodRef{Namespace: "default", Name: "a", UID: "uid-a"}, Node: 0},
		{PodRef: plan.PodRef{Namespace: "default", Name: "b", UID: "uid-b"}, Node: 1}}
	create := plan.CreateCapacityRequest{Gang: train, Queue: "team-a", Request: "x", Attempt: 1, PodSetHash: "s",
		Purchases: append([]plan.RequestedNodes{{Group: "external", Count: 2, Token: "token", Pods: pods}}, more...)}
	return []plan.Step{create}
}

func (b *externalEnv) request() *v1alpha1.CapacityRequest {
	b.t.Helper()
	r := &v1alpha1.CapacityRequest{}
	if err := b.objects.Get(b.t.Context(), client.ObjectKey{Namespace: "default", Name: "x"}, r); err != nil {
		b.t.Fatal(err)
	}
	return r
}

// trueConditions returns the conditions of the request that are true, with their reasons.
func (b *externalEnv) trueConditions() (out []string) {
	b.t.Helper()
	for _, c := range b.request().Status.Conditions {
		if c.Status == metav1.ConditionTrue && c.Type != v1alpha1.ConditionAccepted {
			out = append(out, c.Type+" "+c.Reason)
		}
	}
	slices.Sort(out)
	return out
}

func (b *externalEnv) check(what string, want []string) {
	b.t.Helper()
	if diff := cmp.Diff(want, b.trueConditions()); diff != "" {
		b.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// protectedNodes returns by node the annotations that reserve it and protect it from the external autoscaler.
func (b *externalEnv) protectedNodes() map[string]string {
	out := map[string]string{}
	nodes, _ := b.kube.CoreV1().Nodes().List(b.t.Context(), metav1.ListOptions{})
	for _, n := range nodes.Items {
		text := ""
		for _, key := range []string{
			v1alpha1.CapacityRequestAnnotation, v1alpha1.ScaleDownDisabledAnnotation, v1alpha1.DoNotDisruptAnnotation,
		} {
			text += n.Annotations[key] + "|"
		}
		out[n.Name] = text
	}
	return out
}

// testExternal runs a test in virtual time.
func testExternal(t *testing.T, provider v1alpha1.Provider, test func(*externalEnv)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := newExternalEnv(t, provider)
		b.pod("a")
		b.pod("b")
		test(b)
	})
}

func TestExternalNodes(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.runCycle(nil, b.purchaseSteps()...)
		b.check("requested", nil)
		requested, _ := b.autoscaler.count()
		if requested != 1 || len(b.autoscaler.launches[0].Pods) != 2 ||
			b.autoscaler.launches[0].CapacityRequest != "default/x" {
			t.Errorf("got requests %+v, want one for two pods", b.autoscaler.launches)
		}
		b.node("n1", nil)
		b.runCycle(nil)
		b.runCycle(nil)
		b.check("one of two nodes registered", nil)
		got := b.request().Status.Nodes
		if len(got) != 1 || !cmp.Equal(got[0].Instances, []string{"n1"}) ||
			got[0].Message != "1 of 2 nodes have registered" {
			t.Errorf("got status %+v, want the registered node", got)
		}
		b.node("n2", map[string]string{v1alpha1.DoNotDisruptAnnotation: "true"})
		b.runCycle(nil)
		b.runCycle(nil)
		b.check("both nodes registered", []string{"Provisioned Launched"})
		if got := b.request().Status.Nodes[0].Instances; !cmp.Equal(got, []string{"n1", "n2"}) {
			t.Errorf("instances %v", got)
		}
		diff := cmp.Diff(map[string]string{
			"n1": "default/x|true|true|", "n2": "default/x|true|true|",
		}, b.protectedNodes())
		if diff != "" {
			t.Errorf("annotations of nodes (-want +got):\n%s", diff)
		}
		done := plan.UpdateCapacityRequest{
			Namespace: "default", Request: "x", State: plan.RequestReleased,
			Reason: v1alpha1.ReasonGangPlaced, Message: message.Plain("the gang runs"),
		}
		b.runCycle(nil, done)
		b.runCycle(nil)
		b.check("released", []string{"Provisioned Launched", "Released GangPlaced"})
		if _, withdrawn := b.autoscaler.count(); withdrawn == 0 {
			t.Error("the request was not withdrawn")
		}
		// Annotations of others stay on the node.
		if diff := cmp.Diff(map[string]string{"n1": "|||", "n2": "||true|"}, b.protectedNodes()); diff != "" {
			t.Errorf("annotations after the release (-want +got):\n%s", diff)
		}
	})
}

// A gang can start on its nodes before the executor has seen them. The next plan closes the request again.
func TestNodesUsedAtOnce(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.runCycle(nil, b.purchaseSteps()...)
		b.node("n1", nil)
		b.node("n2", nil)
		done := plan.UpdateCapacityRequest{
			Namespace: "default", Request: "x", State: plan.RequestReleased,
			Reason: v1alpha1.ReasonGangPlaced, Message: message.Plain("the gang runs"),
		}
		b.runCycle(nil, done)
		b.runCycle(nil, done)
		b.check("released", []string{"Provisioned Launched", "Released GangPlaced"})
	})
}

// Nodes that a plan holds for a gang are protected until a later plan does not hold them.
func TestHeldNodes(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.node("idle", nil)
		cycle := func(held map[string]string) string {
			if err := b.Execute(b.t.Context(), &plan.Plan{HeldNodes: held}); err != nil {
				t.Fatal(err)
			}
			b.Reconcile(b.t.Context())
			b.Wait()
			b.syncCache(b.t.Context())
			return b.protectedNodes()["idle"]
		}
		if got := cycle(map[string]string{"idle": "default/x"}); got != "default/x|true|true|" {
			t.Errorf("annotations of a held node: %q", got)
		}
		b.restart()
		b.Reconcile(b.t.Context()) // before the first plan
		b.Wait()
		if got := b.protectedNodes()["idle"]; got != "default/x|true|true|" {
			t.Errorf("annotations after a restart: %q", got)
		}
		if got := cycle(nil); got != "|||" {
			t.Errorf("annotations of a node that is no longer held: %q", got)
		}
	})
}

// The status has the answer of the autoscaler, and says when none accepts the request.
func TestExternalRequestStatus(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		check := func(when, reason, message string) {
			t.Helper()
			time.Sleep(3 * time.Second)
			r := b.request()
			if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReady); c.Reason != reason {
				t.Errorf("%s: reason %s (%s), want %s", when, c.Reason, c.Message, reason)
			}
			if got := r.Status.Nodes[0].Message; got != message {
				t.Errorf("%s: message %q, want %q", when, got, message)
			}
		}
		b.autoscaler.setAnswer(cloud.PendingError{NotAccepted: true, Message: "no autoscaler has accepted it"})
		b.runCycle(nil, b.purchaseSteps()...)
		check("at first", v1alpha1.ReasonRequested, "0 of 2 nodes have registered")
		time.Sleep(2 * time.Minute)
		check("after two minutes", v1alpha1.ReasonNotAccepted,
			"0 of 2 nodes have registered; no autoscaler has accepted it")
		b.Cache.Advance(time.Now())
		if s := b.Cache.Snapshot(); len(s.CapacityRequests) != 1 || !s.CapacityRequests[0].NotAccepted {
			t.Errorf("got requests %+v, want one that is not accepted", s.CapacityRequests)
		}
		b.autoscaler.setAnswer(cloud.PendingError{Message: "Accepted: details"})
		check("accepted", v1alpha1.ReasonRequested, "0 of 2 nodes have registered; Accepted: details")
	})
}

func TestExternalLaunchFailure(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.runCycle(nil, b.purchaseSteps()...)
		b.autoscaler.setFollowError(fmt.Errorf("%w: none found", cloud.ErrInsufficientCapacity))
		failed := time.Now()
		b.runCycle(nil)
		b.check("launch failed", []string{"Failed InsufficientCapacity", "Released NodesReturned"})
		r := b.request()
		c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionReleased)
		if c.LastTransitionTime.Sub(failed) > time.Minute {
			t.Errorf("withdrawn after %s", c.LastTransitionTime.Sub(failed))
		}
		f := r.Status.Nodes[0].LaunchFailure
		if f == nil || f.Reason != v1alpha1.ReasonInsufficientCapacity || f.InstanceType != "" {
			t.Errorf("got launch failure %+v, want insufficient capacity without an instance type", f)
		}
		if requested, withdrawn := b.autoscaler.count(); requested != 1 || withdrawn != 1 {
			t.Errorf("requested %d times, withdrawn %d times; want once", requested, withdrawn)
		}
		b.Cache.Advance(time.Now())
		if g := b.Cache.Snapshot().NodeGroup("external"); len(g.LaunchFailures) == 0 {
			t.Error("the node group is not in back-off")
		}
	})
}

// A request is polled again after an error with an unknown outcome.
func TestExternalRetries(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.autoscaler.setFollowError(fmt.Errorf("%w: unavailable", cloud.ErrUnknownOutcome))
		b.runCycle(nil, b.purchaseSteps()...)
		b.check("unknown outcome", nil)
		b.autoscaler.setFollowError(nil)
		b.node("n1", nil)
		b.node("n2", nil)
		b.runCycle(nil)
		b.runCycle(nil)
		b.check("both nodes registered", []string{"Provisioned Launched"})
	})
}

// If one of two node groups fails, the nodes of the other one are released.
func TestMixedPurchases(t *testing.T) {
	own := plan.RequestedNodes{Group: "g5-a", Count: 1, Zone: "us-east-1a", Token: "own"}
	t.Run("cloud provider fails", func(t *testing.T) {
		testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
			b.cloud.launchError = cloud.ErrInsufficientCapacity
			b.runCycle(nil, b.purchaseSteps(own)...)
			b.check("launch failed", []string{"Failed InsufficientCapacity", "Released NodesReturned"})
			for _, st := range b.request().Status.Nodes {
				if (st.LaunchFailure != nil) != (st.NodeGroup == "g5-a") {
					t.Errorf("got launch failure %+v, want one only for g5-a", st)
				}
			}
			if _, withdrawn := b.autoscaler.count(); withdrawn != 1 {
				t.Errorf("withdrawn %d times, want 1", withdrawn)
			}
		})
	})
	t.Run("external autoscaler fails", func(t *testing.T) {
		testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
			b.cloud.launches = 1
			b.autoscaler.setFollowError(fmt.Errorf("%w: none found", cloud.ErrInsufficientCapacity))
			b.runCycle(nil, b.purchaseSteps(own)...)
			b.check("launch failed", []string{"Failed InsufficientCapacity", "Released NodesReturned"})
			if diff := cmp.Diff([]string{"i-0"}, b.cloud.terminated); diff != "" {
				t.Errorf("terminated (-want +got):\n%s", diff)
			}
		})
	})
	t.Run("released by the next plan", func(t *testing.T) {
		testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
			b.cloud.launches = 1
			b.runCycle(nil, b.purchaseSteps(own)...)
			b.runCycle(nil, plan.UpdateCapacityRequest{
				Namespace: "default", Request: "x", State: plan.RequestReleased,
				Reason: v1alpha1.ReasonNotNeeded, Message: message.Plain("fits on existing nodes"),
			})
			b.check("released", []string{"Released NotNeeded"})
			if len(b.cloud.terminated) > 0 {
				t.Errorf("terminated %v, want the instance to be kept until it is idle", b.cloud.terminated)
			}
			b.Cache.Advance(time.Now())
			s := b.Cache.Snapshot()
			got := s.NodeGroup("g5-a").Instances
			if len(got) != 1 || got[0].ID != "i-0" || len(s.CapacityRequests) > 0 {
				t.Errorf("got instances %+v and requests %v, want the instance that is not listed yet",
					got, s.CapacityRequests)
			}
		})
	})
}

// A plan closes a request while its nodes are starting.
func TestCloseExternalRequest(t *testing.T) {
	cases := map[string]struct {
		update plan.UpdateCapacityRequest
		want   []string
	}{
		"provision timeout": {
			plan.UpdateCapacityRequest{
				State: plan.RequestFailed, Reason: v1alpha1.ReasonProvisionTimeout, Message: message.Plain("late"),
			},
			[]string{"Failed ProvisionTimeout", "Released ProvisionTimeout"},
		},
		"not needed": {
			plan.UpdateCapacityRequest{
				State: plan.RequestReleased, Reason: v1alpha1.ReasonNotNeeded, Message: message.Plain("fits on existing nodes"),
			}, []string{"Released NotNeeded"},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
				b.runCycle(nil, b.purchaseSteps()...)
				b.node("n1", nil)
				b.runCycle(nil)
				tc.update.Namespace, tc.update.Request = "default", "x"
				began := time.Now()
				b.runCycle(nil, tc.update)
				b.check("closed", tc.want)
				b.runCycle(nil)
				if _, withdrawn := b.autoscaler.count(); withdrawn != 1 || time.Since(began) > time.Minute {
					t.Errorf("withdrawn %d times after %s; want once", withdrawn, time.Since(began))
				}
				if got := b.protectedNodes()["n1"]; got != "|||" {
					t.Errorf("annotations of the registered node: got %q, want none", got)
				}
			})
		})
	}
}

// A request that was closed must not be created again, because nothing would withdraw it.
func TestClosedExternalRequest(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.runCycle(nil, b.purchaseSteps()...)
		b.runCycle(nil, plan.UpdateCapacityRequest{
			Namespace: "default", Request: "x", State: plan.RequestReleased,
			Reason: v1alpha1.ReasonNotNeeded, Message: message.Plain("fits on existing nodes"),
		})
		b.runCycle(nil, b.purchaseSteps()...)
		if requested, withdrawn := b.autoscaler.count(); requested != 1 || withdrawn != 1 {
			t.Errorf("requested %d times and withdrawn %d times, want once", requested, withdrawn)
		}
	})
}

// The garbage collector deletes the CapacityRequest with its owner. No later plan updates it.
func TestDeletedExternalRequest(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.runCycle(nil, b.purchaseSteps()...)
		r := b.request()
		if err := b.objects.Delete(b.t.Context(), r); err != nil {
			t.Fatal(err)
		}
		b.Cache.CapacityRequests().OnDelete(r)
		b.runCycle(nil)
		if _, withdrawn := b.autoscaler.count(); withdrawn != 1 {
			t.Errorf("withdrawn %d times, want 1", withdrawn)
		}
		done := make(chan struct{})
		go func() { b.Wait(); close(done) }()
		select {
		case <-done:
		case <-time.After(time.Minute):
			t.Error("the executor still waits for its nodes")
		}
	})
}

// A new leader continues the request with the same token, and keeps the registered nodes.
func TestExternalNodesAfterRestart(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		ctx, cancel := context.WithCancel(b.t.Context())
		b.Cache.Advance(time.Now())
		if err := b.Execute(ctx, &plan.Plan{Steps: b.purchaseSteps()}); err != nil {
			t.Fatal(err)
		}
		b.node("n1", nil)
		b.Cache.Advance(time.Now())
		b.Reconcile(ctx)
		time.Sleep(3 * time.Second)
		cancel()
		b.Wait()
		if got := b.request().Status.Nodes[0].Instances; !cmp.Equal(got, []string{"n1"}) {
			t.Fatalf("instances %v", got)
		}
		b.restart()
		b.Reconcile(b.t.Context()) // before the first decision, as the loop does
		time.Sleep(3 * time.Second)
		if got := b.request().Status.Nodes[0].Instances; !cmp.Equal(got, []string{"n1"}) {
			t.Errorf("before the first plan: got instances %v, want n1", got)
		}
		b.syncCache(b.t.Context())
		if got := b.protectedNodes()["n1"]; got != "default/x|true|true|" {
			t.Errorf("before the first plan: got annotations %q, want the node to be protected", got)
		}
		b.node("n2", nil)
		b.runCycle(nil)
		b.runCycle(nil)
		b.check("both nodes registered", []string{"Provisioned Launched"})
		if b.autoscaler.launches[0].Token != b.autoscaler.launches[len(b.autoscaler.launches)-1].Token {
			t.Errorf("got requests %+v, want the same token", b.autoscaler.launches)
		}
	})
}

// A pod of the request was replaced. The nodes are requested again without a back-off.
func TestExternalRequestWithReplacedPods(t *testing.T) {
	testExternal(t, v1alpha1.ProviderUnschedulablePods, func(b *externalEnv) {
		b.runCycle(nil, b.purchaseSteps()...)
		b.autoscaler.setFollowError(fmt.Errorf("pod a was deleted: %w", cloud.ErrStale))
		b.runCycle(nil)
		b.check("failed", []string{"Failed PodsReplaced", "Released NodesReturned"})
		if f := b.request().Status.Nodes[0].LaunchFailure; f != nil {
			t.Errorf("got launch failure %+v, want none", f)
		}
		b.Cache.Advance(time.Now())
		if g := b.Cache.Snapshot().NodeGroup("external"); len(g.LaunchFailures) > 0 || len(g.FailedPodSets) > 0 {
			t.Errorf("got launch failures %v and failed pod sets %v, want none", g.LaunchFailures, g.FailedPodSets)
		}
	})
}

// The API is unavailable until the provision timeout.
func TestExternalRequestTimeout(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.autoscaler.unavailable = true
		b.runCycle(nil, b.purchaseSteps()...)
		b.runCycle(nil, plan.UpdateCapacityRequest{
			Namespace: "default", Request: "x", State: plan.RequestFailed,
			Reason: v1alpha1.ReasonProvisionTimeout, Message: message.Plain("late"),
		})
		b.check("failed", []string{"Failed ProvisionTimeout", "Released ProvisionTimeout"})
	})
}

// A deleted node stays in the status, so that the next decision detects the loss.
func TestDeletedExternalNode(t *testing.T) {
	testExternal(t, v1alpha1.ProviderProvisioningRequest, func(b *externalEnv) {
		b.runCycle(nil, b.purchaseSteps()...)
		b.node("n1", nil)
		b.runCycle(nil)
		n, err := b.kube.CoreV1().Nodes().Get(b.t.Context(), "n1", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if err := b.kube.CoreV1().Nodes().Delete(b.t.Context(), "n1", metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		b.Cache.Nodes().OnDelete(n)
		b.node("n2", nil)
		b.runCycle(nil)
		b.runCycle(nil)
		b.check("one node deleted", nil)
		if got := b.request().Status.Nodes[0].Instances; !cmp.Equal(got, []string{"n1", "n2"}) {
			t.Errorf("instances %v", got)
		}
	})
}
