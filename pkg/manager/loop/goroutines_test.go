package loop

import (
	"testing"
	"time"

	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/console/advisor"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/playground"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// The manager and the playground run simulations for as long as they live, so none may leave a goroutine behind.
func TestSimulationsLeaveNoGoroutines(t *testing.T) {
	for name, run := range map[string]func(t *testing.T, e *Estimator) error{
		"plan -f": func(t *testing.T, e *Estimator) error {
			pod := &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "new"},
				Spec:       corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "main"}}},
			}
			_, err := e.Snapshot(e.Now()).Try(t.Context(), e.Config, []runtime.Object{pod})
			return err
		},
		"estimator": func(t *testing.T, e *Estimator) error {
			_, err := e.estimate(t.Context())
			return err
		},
		"advisor": func(t *testing.T, e *Estimator) error {
			w, err := e.Snapshot(e.Now()).NewWorld(e.Config, e.Fit)
			if err != nil {
				return err
			}
			in := overview.Input{Now: w.Now, Snapshot: w.Snapshot(), Plan: w.Decide(), History: &overview.History{}}
			_, err = (&advisor.Advisor{Config: e.Config, Snapshot: e.Snapshot, Now: e.Now}).Advise(t.Context(), in, in.Snapshot.Gangs[1].ID)
			return err
		},
		"playground": func(t *testing.T, e *Estimator) error {
			p, err := playground.New(e.Snapshot(e.Now()), func(*snapshot.Snapshot, *plan.Plan) {})
			if err != nil {
				return err
			}
			return p.Advance(t.Context(), time.Minute)
		},
		"simulate": func(t *testing.T, e *Estimator) error {
			jobs := []replay.Job{ // A replay makes forecasts only if some runtime is expected.
				{Name: "a", GPUs: 1, Duration: time.Hour, Expected: time.Hour},
				{Name: "b", GPUs: 1, Duration: time.Hour, Submit: time.Minute},
			}
			r := &replay.Replay{
				Config: e.Config, Jobs: jobs,
				BootTime: func(*simulate.Group, *simulate.Instance) time.Duration { return time.Minute },
				Groups: func() map[string]*simulate.Group {
					groups, err := simulate.GroupsOf(e.Config, nil, nil)
					if err != nil {
						t.Error(err)
					}
					return groups
				},
			}
			_, err := r.Compare(t.Context())
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEstimator(t, 2)
			defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
			if err := run(t, e); err != nil {
				t.Error(err)
			}
		})
	}
}
