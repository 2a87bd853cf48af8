package execute_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// fakeAPIServer is an API server that rejects the bind of a pod, and fails some evictions.
type fakeAPIServer struct {
	kubernetes.Interface
	corev1client.CoreV1Interface
	corev1client.PodInterface

	rejects         string // name of a pod
	conflict        bool   // rejects with a conflict, as for a pod with scheduling gates
	failedEvictions int
	meanwhile       func() // runs before the rejection; may be nil

	mu    sync.Mutex
	calls []string
}

func (p *fakeAPIServer) CoreV1() corev1client.CoreV1Interface  { return p }
func (p *fakeAPIServer) Pods(string) corev1client.PodInterface { return p }
func (p *fakeAPIServer) record(format string, args ...any) {
	p.calls = append(p.calls, fmt.Sprintf(format, args...))
}
func (p *fakeAPIServer) answer(f func() error) error { p.mu.Lock(); defer p.mu.Unlock(); return f() }
func (p *fakeAPIServer) Bind(_ context.Context, b *corev1.Binding, o metav1.CreateOptions) error {
	return p.answer(func() error {
		if b.Name == p.rejects {
			p.record("rejected %s", b.Name)
			if p.meanwhile != nil {
				p.meanwhile()
			}
			if p.conflict {
				return apierrors.NewConflict(schema.GroupResource{Resource: "pods"}, b.Name, fmt.Errorf("no"))
			}
			return apierrors.NewForbidden(schema.GroupResource{Resource: "pods"}, b.Name, fmt.Errorf("no"))
		}
		if len(o.DryRun) == 0 {
			p.record("bound %s with %s", b.Name, b.Annotations[v1alpha1.MinimumWhenBoundAnnotation])
		}
		return nil
	})
}

func (p *fakeAPIServer) EvictV1(_ context.Context, e *policyv1.Eviction) error {
	return p.answer(func() error {
		if p.failedEvictions > 0 {
			p.failedEvictions--
			return apierrors.NewServiceUnavailable("unavailable")
		}
		p.record("evicted %s", e.Name)
		return nil
	})
}

// gang adds a RayCluster with a head and two workers to the cache. It returns the step that binds those that are not in
// bound.
func gang(e *testExecutor, bound ...string) plan.Bind {
	two, yes := int32(2), true
	rc := &rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "train", UID: "u"}}
	rc.Spec.WorkerGroupSpecs = []rayv1.WorkerGroupSpec{{GroupName: "w", Replicas: &two}}
	e.Cache.RayClusters().OnAdd(rc, true)
	e.Cache.Nodes().OnAdd(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n"}}, true)
	b := plan.Bind{Gang: train}
	for _, name := range []string{"head", "w-0", "w-1"} {
		p := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "default", Name: name, UID: types.UID(name), Labels: map[string]string{ray.GroupLabel: "w"},
				CreationTimestamp: metav1.NewTime(noon.Add(-time.Minute)),
				OwnerReferences: []metav1.OwnerReference{
					{Kind: "RayCluster", Name: "train", UID: "u", Controller: &yes},
				},
			}, Spec: corev1.PodSpec{SchedulerName: "capmgr"},
		}
		if name == "head" {
			p.Labels[ray.GroupLabel] = ray.HeadGroup
		}
		if slices.Contains(bound, name) {
			p.Spec.NodeName = "n"
			p.Annotations = map[string]string{v1alpha1.MinimumWhenBoundAnnotation: "headgroup=1,w=2"}
		} else {
			b.Assignments = append(b.Assignments, plan.Assignment{
				Namespace: "default", Pod: name, UID: name, Node: "n",
			})
		}
		e.Cache.Pods().OnAdd(p, true)
	}
	return b
}

func TestRejectedBind(t *testing.T) {
	cases := map[string]struct {
		api   *fakeAPIServer
		bound []string
		after time.Duration // since the gang was first seen
		want  []string
	}{
		"first bind": {
			&fakeAPIServer{rejects: "w-1"}, nil, 0,
			[]string{
				"bound head with headgroup=1,w=2", "bound w-0 with headgroup=1,w=2",
				"evicted head", "evicted w-0", "rejected w-1",
			},
		},
		"eviction retried": {
			&fakeAPIServer{rejects: "w-1", failedEvictions: 1}, nil, 0,
			[]string{
				"bound head with headgroup=1,w=2", "bound w-0 with headgroup=1,w=2",
				"evicted head", "evicted w-0", "rejected w-1",
			},
		},
		"within the grace period": {
			&fakeAPIServer{rejects: "w-1"}, []string{"head", "w-0"}, time.Second,
			[]string{"rejected w-1"},
		},
		"grace period over": {
			&fakeAPIServer{rejects: "w-1"}, []string{"head", "w-0"}, time.Minute,
			[]string{"evicted head", "evicted w-0", "rejected w-1"},
		},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			e, _ := newExecutor(t, &fakeCloud{})
			e.Kube = c.api
			b := gang(e, c.bound...)
			e.Cache.Advance(noon.Add(-c.after))
			e.Cache.Advance(noon)
			if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}}); err != nil {
				t.Fatal(err)
			}
			e.Wait()
			slices.Sort(c.api.calls)
			if diff := cmp.Diff(c.want, c.api.calls); diff != "" {
				t.Errorf("calls (-want +got):\n%s", diff)
			}
		})
	}
}

// The next cycle takes its snapshot while all pods are still assumed to be bound.
func TestRejectedBindAfterNextSnapshot(t *testing.T) {
	e, _ := newExecutor(t, &fakeCloud{})
	api := &fakeAPIServer{rejects: "w-1", meanwhile: func() { e.Cache.Advance(noon) }}
	e.Kube = api
	b := gang(e)
	e.Cache.Advance(noon)
	if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}}); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	if !slices.Contains(api.calls, "evicted head") || !slices.Contains(api.calls, "evicted w-0") {
		t.Errorf("got calls %v, want the bound pods evicted", api.calls)
	}
	e.Cache.Advance(noon)
	if s := e.Cache.Snapshot(); !s.Node("n").RefusedBind || s.Gangs[0].StartFailure.Node != "n" {
		t.Error("the node of the refused bind is not remembered")
	}
	e.Cache.Advance(noon.Add(time.Hour))
	if e.Cache.Snapshot().Node("n").RefusedBind {
		t.Error("the refusal is remembered after an hour")
	}
}

// The gang gets its missing pod while the eviction of the others is retried.
func TestRollbackOfCompletedGang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, _ := newExecutor(t, &fakeCloud{})
		api := &fakeAPIServer{rejects: "w-1", failedEvictions: 4} // two tries for each of two members
		e.Kube = api
		b := gang(e)
		e.Cache.Advance(noon)
		_ = e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}})
		time.Sleep(time.Second)
		e.Cache.AssumeBound("w-1", "n")
		e.Cache.Advance(noon)
		e.Wait()
		if slices.ContainsFunc(api.calls, func(s string) bool { return strings.HasPrefix(s, "evicted") }) {
			t.Errorf("got calls %v, want no eviction", api.calls)
		}
	})
}

// After a refusal, no pod is bound while any is refused, even if that is another pod each time. Each failure doubles the back-off.
func TestBindBackoff(t *testing.T) {
	e, _ := newExecutor(t, &fakeCloud{})
	api := &fakeAPIServer{rejects: "w-1"}
	e.Kube = api
	b := gang(e)
	at := noon
	e.Now = func() time.Time { return at }
	for try, wait := range []time.Duration{
		15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute,
		4 * time.Minute, 5 * time.Minute, 5 * time.Minute,
	} {
		e.Cache.Advance(at)
		api.calls, api.rejects = nil, b.Assignments[(try+2)%3].Pod
		_ = e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}})
		e.Wait()
		if try > 0 && !slices.Equal(api.calls, []string{"rejected " + api.rejects}) {
			t.Errorf("try %d: got calls %v, want only the refusal", try, api.calls)
		}
		e.Cache.Advance(at)
		if until := e.Cache.Snapshot().Gangs[0].StartBackoffUntil; until != at.Add(wait) {
			t.Errorf("try %d: got a back-off of %s, want %s", try, until.Sub(at), wait)
		}
		for _, evicted := range []types.UID{"head", "w-0"} {
			e.Cache.ForgetAssumedBind(evicted)
		}
		at = at.Add(wait)
	}
	api.rejects, api.calls = "", nil
	e.Cache.Advance(at)
	if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}}); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	if len(api.calls) != 3 || !slices.Contains(api.calls, "bound w-1 with headgroup=1,w=2") {
		t.Errorf("when the bind is allowed, got %v", api.calls)
	}
}

// The API server rejects the bind of a pod with scheduling gates with a conflict each time.
func TestBindConflictBackoff(t *testing.T) {
	e, _ := newExecutor(t, &fakeCloud{})
	e.Kube = &fakeAPIServer{rejects: "w-1", conflict: true}
	b := gang(e, "head", "w-0")
	now := noon
	e.Now = func() time.Time { return now }
	for try, wait := range []time.Duration{0, time.Second, 2 * time.Second, 4 * time.Second} {
		e.Cache.Advance(now)
		if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{b}}); err != nil {
			t.Fatal(err)
		}
		e.Wait()
		e.Cache.Advance(now)
		until := e.Cache.Snapshot().Gangs[0].StartBackoffUntil
		if got := until.Sub(now); wait == 0 && !until.IsZero() || wait > 0 && got != wait {
			t.Errorf("try %d: got a back-off until %s, want %s", try, until, wait)
		}
		now = now.Add(wait)
	}
}

// slowBinds answers binds when proceed is closed.
type slowBinds struct {
	fakeAPIServer

	proceed chan struct{}
}

func (s *slowBinds) CoreV1() corev1client.CoreV1Interface  { return s }
func (s *slowBinds) Pods(string) corev1client.PodInterface { return s }
func (s *slowBinds) Bind(ctx context.Context, b *corev1.Binding, o metav1.CreateOptions) error {
	<-s.proceed
	return s.fakeAPIServer.Bind(ctx, b, o)
}

// TestBindsRunInBackground: the next cycle does not wait for binds. It does not bind the pods again, and the nodes that
// were purchased for the gang are not released before they are bound.
func TestBindsRunInBackground(t *testing.T) {
	e, c := newExecutor(t, &fakeCloud{launches: 1})
	api := &slowBinds{proceed: make(chan struct{})}
	e.Kube = api
	if err := e.Execute(t.Context(), purchase(train, "team-a", 1)); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	b := gang(e)
	e.Cache.Advance(noon)
	released := plan.UpdateCapacityRequest{
		Namespace: "default", Request: "x", State: plan.RequestReleased, Reason: "NodesUsable",
	}
	isReleased := func() bool {
		r := &v1alpha1.CapacityRequest{}
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "x"}, r); err != nil {
			t.Fatal(err)
		}
		return slices.ContainsFunc(r.Status.Conditions, func(c metav1.Condition) bool {
			return c.Type == v1alpha1.ConditionReleased
		})
	}
	for _, steps := range [][]plan.Step{{b}, {released, b}} {
		if err := e.Execute(t.Context(), &plan.Plan{Steps: steps}); err != nil {
			t.Fatal(err)
		}
	}
	if !e.Cache.IsBound("w-0") || isReleased() {
		t.Errorf("while the pods are being bound: pod assumed to be bound: %t, nodes released: %t",
			e.Cache.IsBound("w-0"), isReleased())
	}
	close(api.proceed)
	e.Wait()
	if len(api.calls) != 3 {
		t.Errorf("got the calls %v, want one for each pod", api.calls)
	}
	if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{released}}); err != nil || !isReleased() {
		t.Errorf("after the bind: nodes released: %t, error %v", isReleased(), err)
	}
}
