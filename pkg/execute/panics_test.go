package execute_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// panickingCloud panics in every call that changes something.
type panickingCloud struct{ cloud.Provider }

func (panickingCloud) Launch(context.Context, cloud.LaunchRequest) ([]string, error) { panic("broken") }
func (panickingCloud) Terminate(context.Context, cloud.GroupConfig, []string) error  { panic("broken") }

// panickingAPIServer returns a client that panics in requests with one verb for one resource.
func panickingAPIServer(verb, resource string, objects ...runtime.Object) *fake.Clientset {
	kube := fake.NewClientset(objects...)
	kube.PrependReactor(verb, resource, func(clienttesting.Action) (bool, runtime.Object, error) { panic("broken") })
	return kube
}

func executeAndWait(t *testing.T, e *testExecutor, p *plan.Plan) {
	t.Helper()
	if err := e.Execute(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	e.Wait()
}

func TestPanicInBind(t *testing.T) {
	e, _ := newExecutor(t, &fakeCloud{})
	e.Kube = panickingAPIServer("create", "pods")
	b := gang(e)
	e.Cache.Advance(noon)
	executeAndWait(t, e, &plan.Plan{Steps: []plan.Step{b}})
	e.Cache.Advance(noon)
	g := e.Cache.Gang(train.GangID())
	for _, p := range g.Members {
		if p.Node != "" {
			t.Errorf("pod %s is still assumed to be bound", p.Name)
		}
	}
	if !g.StartBackoffUntil.After(noon) || !strings.Contains(g.StartFailure.Message, "internal error") {
		t.Errorf("the gang backs off until %s because of %+v", g.StartBackoffUntil, g.StartFailure)
	}
}

func TestPanicInEviction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, _ := newExecutor(t, &fakeCloud{})
		e.Kube = panickingAPIServer("create", "*") // the eviction, and the ConfigMap with the state
		gang(e, "head", "w-0", "w-1")
		began := time.Now()
		executeAndWait(t, e, &plan.Plan{Steps: []plan.Step{plan.Evict{
			Gang: train, Beneficiary: snapshot.ObjectRef{Kind: "Pod", Namespace: "default", Name: "serve", UID: "s"},
			Pods: []plan.PodRef{{Namespace: "default", Name: "w-0", UID: "w-0"}},
		}}})
		if waited := time.Since(began); waited != time.Minute {
			t.Errorf("the eviction may be repeated after %s, want a minute", waited)
		}
		if preemptions := e.Cache.SavedState(noon).Preemptions; len(preemptions) > 0 {
			t.Errorf("nothing was evicted, but the cache has the preemptions %v", preemptions)
		}
		e.Cache.Advance(noon)
		for _, p := range e.Cache.Gang(train.GangID()).Members {
			if p.Terminating {
				t.Errorf("pod %s is still assumed to leave", p.Name)
			}
		}
	})
}

func TestPanicInLaunch(t *testing.T) {
	e, c := newExecutor(t, panickingCloud{})
	executeAndWait(t, e, purchase(train, "team-a", 2))
	r := &v1alpha1.CapacityRequest{}
	if err := c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "x"}, r); err != nil {
		t.Fatal(err)
	}
	if !meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionFailed) {
		t.Errorf("the CapacityRequest has not failed: %+v", r.Status.Conditions)
	}
	e.Cache.Advance(noon)
	if len(e.Cache.Snapshot().NodeGroup("g5-a").LaunchFailures) == 0 {
		t.Error("the node group does not back off")
	}
}

func TestPanicInTermination(t *testing.T) {
	objects, steps := idleNodes(1)
	for name, kube := range map[string]*fake.Clientset{
		"while the node is drained": panickingAPIServer("list", "pods", objects...),
		"in the call of the cloud":  fake.NewClientset(objects...),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, _ := newExecutor(t, panickingCloud{})
				e.Kube = kube
				e.Cache.Nodes().OnAdd(objects[0], false)
				executeAndWait(t, e, &plan.Plan{Steps: steps})
				n, err := kube.CoreV1().Nodes().Get(t.Context(), "node-0", metav1.GetOptions{})
				if err != nil {
					t.Fatal(err)
				}
				e.Cache.Advance(noon)
				if len(n.Spec.Taints) > 0 || e.Cache.Snapshot().Node(n.Name).Draining {
					t.Errorf("the node is still draining, with the taints %v", n.Spec.Taints)
				}
			})
		})
	}
}

// Steps without a failure handling of their own back off for longer after each panic, and run again afterwards.
func TestPanicInResize(t *testing.T) {
	s := newRayEnv(t, rayCluster(1))
	panics := 0
	s.Client = interceptor.NewClient(s.client.(client.WithWatch), interceptor.Funcs{
		Patch: func(
			ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption,
		) error {
			if panics < 2 {
				panics++
				panic("broken")
			}
			return c.Patch(ctx, o, p, opts...)
		},
	})
	for _, step := range []struct {
		after            time.Duration
		panics, replicas int
	}{{0, 1, 1}, {14 * time.Second, 1, 1}, {time.Second, 2, 1}, {29 * time.Second, 2, 1}, {time.Second, 2, 2}} {
		s.advance(step.after)
		executeAndWait(t, s.testExecutor, &plan.Plan{Steps: []plan.Step{resize(1, 2)}})
		replicas := int(*s.cluster(t).Spec.WorkerGroupSpecs[1].Replicas)
		if panics != step.panics || replicas != step.replicas {
			t.Fatalf("at %s: got %d panics and %d replicas, want %+v", s.clock(), panics, replicas, step)
		}
	}
}

// One goroutine writes all statuses. It goes on with the next one, and leaves out the one that has panicked.
func TestPanicInStatusWrite(t *testing.T) {
	e, c := newExecutor(t, &fakeCloud{})
	var patched []string
	e.Client = interceptor.NewClient(c.(client.WithWatch), interceptor.Funcs{
		Patch: func(
			_ context.Context, _ client.WithWatch, o client.Object, _ client.Patch, _ ...client.PatchOption,
		) error {
			patched = append(patched, o.GetName())
			if o.GetName() == "broken" {
				panic("broken")
			}
			return nil
		},
	})
	p := &plan.Plan{}
	for _, name := range []string{"broken", "next"} {
		job := snapshot.ObjectRef{APIVersion: "batch/v1", Kind: "Job", Namespace: "ml", Name: name, UID: name}
		p.Statuses = append(p.Statuses, &plan.Status{Gang: job, Reason: plan.Running})
	}
	executeAndWait(t, e, p)
	executeAndWait(t, e, p)
	if got := strings.Join(patched, " "); got != "broken next" {
		t.Errorf("got writes to %q, want one to each Job", got)
	}
}

// Execute waits for the creation of a CapacityRequest. The other steps of the plan do not depend on it.
func TestPanicInAwaitedStep(t *testing.T) {
	e, c := newExecutor(t, &fakeCloud{})
	api := &fakeAPIServer{}
	e.Kube, e.Client = api, interceptor.NewClient(c.(client.WithWatch), interceptor.Funcs{
		Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error {
			panic("broken")
		},
	})
	p := purchase(owner, "team-a", 1)
	p.Steps = append(p.Steps, gang(e))
	e.Cache.Advance(noon)
	err := e.Execute(t.Context(), p)
	e.Wait()
	if err == nil || len(api.calls) != 3 {
		t.Errorf("got error %v and the calls %v, want an error and three binds", err, api.calls)
	}
}

func TestPanicInInterruptionNotice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: corev1.NodeSpec{ProviderID: "aws:///z/i-a"}}
		e, _ := newExecutor(t, nil)
		e.Cache.Nodes().OnAdd(n, true)
		kube, calls := fake.NewClientset(n), 0
		kube.PrependReactor("patch", "nodes", func(clienttesting.Action) (bool, runtime.Object, error) {
			calls++
			if calls == 1 {
				panic("broken")
			}
			return false, nil, nil
		})
		e.Kube = kube
		ctx, cancel := context.WithCancel(t.Context())
		source := &notices{
			queue: []cloud.Interruption{{Kind: cloud.SpotInterruption, Instances: []string{"i-a"}}}, empty: cancel,
		}
		if err := e.WatchInterruptions(ctx, source); err != nil || calls != 2 {
			t.Errorf("got error %v after %d attempts to taint the node, want 2 attempts", err, calls)
		}
	})
}
