package execute_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// stopEnv is a RayCluster in virtual time, with a head and the busy worker a. It records what happens to them, and when.
type stopEnv struct {
	*rayEnv
	pods  []*corev1.Pod
	began time.Time
	crash context.CancelFunc

	refusesIdleDrains bool

	lock          sync.Mutex
	timeline      []string
	isEmpty       bool
	silentSince   time.Time
	failedPatches int
}

func newStopEnv(t *testing.T, gracePeriod int64) *stopEnv {
	ours := func(p *corev1.Pod) {
		p.Spec.SchedulerName, p.Spec.TerminationGracePeriodSeconds = "capmgr", &gracePeriod
	}
	s := &stopEnv{began: time.Now()}
	s.pods = []*corev1.Pod{worker("a", onNode, ours), worker("head", onNode, ours, label(ray.GroupLabel, ray.HeadGroup))}
	s.rayEnv = newRayEnv(t, rayCluster(1), s.pods...)
	s.Now, s.Heads, s.StateConfigMap = time.Now, s, types.NamespacedName{Namespace: "capmgr", Name: "state"}
	s.Client = interceptor.NewClient(s.client.(client.WithWatch), interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			if s.failedPatches--; s.failedPatches >= 0 {
				return errors.New("connection refused")
			}
			s.record("patch")
			return c.Patch(ctx, o, p, opts...)
		},
	})
	s.kube.PrependReactor("create", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
		if e := a.(clienttesting.CreateAction).GetObject().(*policyv1.Eviction); e.Name == "a" {
			s.record("evict within %ds", ptr.Deref(e.DeleteOptions.GracePeriodSeconds, gracePeriod))
		}
		return true, nil, nil
	})
	s.kube.PrependReactor("delete", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
		s.record("delete within %ds", *a.(clienttesting.DeleteAction).GetDeleteOptions().GracePeriodSeconds)
		return true, nil, nil
	})
	return s
}

// lead starts a manager with an empty cache, and lets it execute its first plan.
func (s *stopEnv) lead(t *testing.T, steps ...plan.Step) {
	s.Cache = state.New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}})
	s.Cache.RayClusters().OnAdd(s.cluster(t), true)
	for _, p := range s.pods {
		s.Cache.Pods().OnAdd(p, true)
	}
	s.testExecutor = newTestExecutor(s.Config)
	ctx, crash := context.WithCancel(t.Context())
	s.crash = crash
	err := s.RestoreState(ctx)
	s.Cache.Advance(time.Now())
	if err := errors.Join(err, s.Execute(ctx, &plan.Plan{Steps: steps})); err != nil {
		t.Fatal(err)
	}
}

// deleteWorker lets the cache see that another client has deleted the worker.
func (s *stopEnv) deleteWorker() {
	deleted := s.pods[0].DeepCopy()
	deleted.DeletionTimestamp = new(metav1.Now())
	s.Cache.Pods().OnUpdate(s.pods[0], deleted)
	s.Cache.Advance(time.Now())
}

func (s *stopEnv) locked(f func()) {
	s.lock.Lock()
	defer s.lock.Unlock()
	f()
}

func (s *stopEnv) record(format string, args ...any) {
	s.locked(func() {
		s.timeline = append(s.timeline, fmt.Sprintf("%d: ", time.Since(s.began)/time.Second)+fmt.Sprintf(format, args...))
	})
}

func (s *stopEnv) Drain(_ context.Context, uid string, r gcs.DrainRequest) (gcs.Drained, error) {
	if status, _ := s.Last(uid); status.Err != nil {
		return gcs.Drained{}, status.Err
	}
	s.record("drain until %d", r.Deadline.Sub(s.began)/time.Second)
	return gcs.Drained{Accepted: !s.refusesIdleDrains || r.Reason != gcs.IdleTermination}, nil
}

func (s *stopEnv) Last(string) (gcs.HeadStatus, bool) {
	s.lock.Lock()
	defer s.lock.Unlock()
	status := gcs.HeadStatus{At: time.Now()}
	if !s.silentSince.IsZero() {
		status.At, status.Err = s.silentSince, gcs.ErrUnavailable
	}
	if !s.isEmpty {
		status.State.Nodes = []demand.Node{{ID: "id-a", Pod: "a", Status: demand.Running, Work: demand.Work{Fragile: true}}}
	}
	return status, true
}

func TestStop(t *testing.T) {
	deadline := time.Date(2000, 1, 1, 0, 5, 0, 0, time.UTC) // The clock of synctest starts five minutes earlier.
	a := []plan.RemovedWorker{removedWorker("a", plan.DrainPreempt)}
	suspend := plan.Suspend{Gang: owner, Object: owner, Mode: snapshot.SuspendedByPreemption}
	evictWorker := plan.Evict{Gang: owner, Pods: []plan.PodRef{a[0].PodRef}, Drained: a, Cluster: owner, Deadline: deadline}
	evictHead := plan.Evict{Gang: owner, Pods: []plan.PodRef{removedWorker("head", plan.DrainNone).PodRef}, Whole: true}
	preemption := []plan.Step{evictWorker, suspend, evictHead}
	shrink := resize(1, 0, a...)
	shrink.Deadline, shrink.DesiredReplicas = deadline, 1
	restart := func(t *testing.T, s *stopEnv) {
		s.crash()
		s.Wait()
		s.lead(t)
	}
	kubeRayDeletesAt := func(second int) func(*testing.T, *stopEnv) {
		return func(_ *testing.T, s *stopEnv) {
			time.Sleep(time.Duration(second-10) * time.Second)
			s.record("KubeRay deletes")
			s.deleteWorker()
		}
	}
	const drain = "0: drain until 300"
	for name, tt := range map[string]struct {
		steps       []plan.Step
		gracePeriod int64
		before      func(*stopEnv)
		after10s    func(*testing.T, *stopEnv)
		want        []string
	}{
		"a preemption": {
			steps: preemption, gracePeriod: 330, want: []string{drain, "300: patch", "300: evict within 30s"},
			after10s: func(t *testing.T, s *stopEnv) {
				s.Cache.Advance(time.Now())
				if !s.Cache.Gang(owner.GangID()).Suspended {
					t.Error("the gang does not count as suspended during its drain")
				}
			},
		},
		"a grace period of a day": {steps: preemption, gracePeriod: 86400, want: []string{drain, "300: patch", "300: evict within 300s"}},
		"a resize": {
			steps: []plan.Step{shrink}, gracePeriod: 330, after10s: kubeRayDeletesAt(302),
			want: []string{drain, "300: patch", "302: KubeRay deletes", "302: delete within 28s"},
		},
		"KubeRay ignores a resize": {
			steps: []plan.Step{shrink}, gracePeriod: 30, want: []string{drain, "300: patch", "310: delete within 1s"},
		},
		"the maximum runtime": {
			steps: []plan.Step{plan.Suspend{
				Gang: owner, Object: owner, Mode: snapshot.SuspendedAtMaxRuntime, Drained: a, Cluster: owner, Deadline: deadline,
			}},
			gracePeriod: 30, want: []string{drain, "300: patch", "300: delete within 1s"},
		},
		"the worker becomes empty": {
			steps: preemption, gracePeriod: 30, want: []string{drain, "10: patch", "10: evict within 20s"},
			after10s: func(_ *testing.T, s *stopEnv) { s.locked(func() { s.isEmpty = true }) },
		},
		"inference begins to wait": {
			steps: preemption, gracePeriod: 30, want: []string{drain, "10: drain until 38", "38: patch", "38: evict within 1s"},
			after10s: func(t *testing.T, s *stopEnv) {
				urgent := map[string]time.Time{a[0].UID: s.began.Add(38 * time.Second)}
				if err := s.Execute(t.Context(), &plan.Plan{UrgentDeadlines: urgent}); err != nil {
					t.Fatal(err)
				}
			},
		},
		"the head is silent": {
			steps: preemption, gracePeriod: 30, want: []string{"0: patch", "0: evict within 30s"},
			before: func(s *stopEnv) { s.silentSince = s.began },
		},
		"the head falls silent": {
			steps: preemption, gracePeriod: 30, want: []string{drain, "25: patch", "25: evict within 5s"},
			after10s: func(_ *testing.T, s *stopEnv) { s.locked(func() { s.silentSince = time.Now() }) },
		},
		"the suspension fails twice": {
			steps: preemption, gracePeriod: 30, want: []string{drain, "301: patch", "301: evict within 1s"},
			before: func(s *stopEnv) { s.failedPatches = 2 },
		},
		"somebody else deletes the worker": {
			steps: preemption, gracePeriod: 30, want: []string{drain, "10: patch", "10: evict within 20s"},
			after10s: func(_ *testing.T, s *stopEnv) { s.deleteWorker() },
		},
		"a Spot notice": {
			steps: preemption, gracePeriod: 30, want: []string{drain, "10: drain until 120", "120: patch", "120: evict within 1s"},
			after10s: func(_ *testing.T, s *stopEnv) {
				taint := corev1.Taint{Key: v1alpha1.InterruptionTaint, Value: cloud.SpotInterruption, TimeAdded: new(metav1.Now())}
				s.Cache.Nodes().OnAdd(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n"}, Spec: corev1.NodeSpec{Taints: []corev1.Taint{taint}}}, false)
				s.Cache.Advance(time.Now())
			},
		},
		"a restart during a preemption": {
			steps: preemption, gracePeriod: 330, after10s: restart,
			want: []string{drain, "10: drain until 300", "300: patch", "300: evict within 30s"},
		},
		"a restart during a resize": {
			steps: []plan.Step{shrink}, gracePeriod: 330, after10s: restart,
			want: []string{drain, "10: drain until 300", "300: patch", "310: delete within 20s"},
		},
		"a restart before KubeRay has deleted the worker": {
			steps: []plan.Step{shrink}, gracePeriod: 30, want: []string{drain, "300: patch"},
			after10s: func(t *testing.T, s *stopEnv) {
				time.Sleep(291 * time.Second)
				restart(t, s)
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStopEnv(t, tt.gracePeriod)
				if tt.before != nil {
					tt.before(s)
				}
				s.lead(t, slices.Clone(tt.steps)...)
				if tt.after10s != nil {
					time.Sleep(10*time.Second + time.Millisecond)
					tt.after10s(t, s)
				}
				s.Wait()
				restart(t, s) // A stop that has ended must not be repeated.
				s.Wait()
				if diff := cmp.Diff(tt.want, s.timeline); diff != "" {
					t.Errorf("-want +got:\n%s", diff)
				}
			})
		})
	}
}

// The gang would otherwise have to wait for minutes, as if work had been stopped for it in vain.
func TestKeptWorkerIsNoPreemption(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, waiting := newStopEnv(t, 30), snapshot.ObjectRef{Kind: "Pod", Namespace: "ml", Name: "model"}
		s.refusesIdleDrains = true
		shrink := resize(1, 0, removedWorker("a", plan.DrainIdle))
		shrink.Beneficiaries = []snapshot.ObjectRef{waiting}
		s.lead(t, shrink)
		s.Wait()
		if got := s.Cache.SavedState(time.Now()).Preemptions; len(got) > 0 || time.Since(s.began) < gcs.FreshWithin {
			t.Errorf("after %s, the preemptions are %v", time.Since(s.began), got)
		}
	})
}

func TestEvictionOfIdleWorker(t *testing.T) {
	for name, hasBecomeBusy := range map[string]bool{"Ray agrees": false, "Ray refuses": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, a := newStopEnv(t, 30), removedWorker("a", plan.DrainIdle)
				s.refusesIdleDrains = hasBecomeBusy
				s.lead(t, plan.Evict{
					Gang: owner, Pods: []plan.PodRef{a.PodRef}, Beneficiary: snapshot.ObjectRef{Kind: "Pod", Namespace: "ml", Name: "model"},
					Drained: []plan.RemovedWorker{a}, Cluster: owner, Deadline: s.began.Add(30 * time.Second),
				})
				s.Wait()
				isEvicted := slices.ContainsFunc(s.timeline, func(line string) bool { return strings.Contains(line, "evict") })
				if isEvicted == hasBecomeBusy {
					t.Errorf("the worker was evicted: got %t, want %t", isEvicted, !hasBecomeBusy)
				}
				got := s.Cache.SavedState(time.Now()).Preemptions
				if hasBecomeBusy && (len(got) > 0 || time.Since(s.began) < gcs.FreshWithin) {
					t.Errorf("after %s, the preemptions are %v", time.Since(s.began), got)
				}
			})
		})
	}
}
