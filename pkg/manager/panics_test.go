package manager

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr/funcr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/capmgr/capmgr/pkg/util/guard"
)

func countedPanics(t *testing.T) float64 {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == "capmgr_scheduling_panics_total" {
			return f.GetMetric()[0].GetCounter().GetValue()
		}
	}
	return 0
}

func TestReportPanics(t *testing.T) {
	logged, before := "", countedPanics(t)
	reportPanics(funcr.New(func(_, line string) { logged += line }, funcr.Options{}))
	t.Cleanup(func() { guard.SetReporter(nil) })
	guard.Do("bind pod", func() { panic("broken") })
	for _, want := range []string{"bind pod", "broken", "panics_test.go"} {
		if !strings.Contains(logged, want) {
			t.Errorf("the log does not contain %q: %s", want, logged)
		}
	}
	if got := countedPanics(t) - before; got != 1 {
		t.Errorf("%v panics were counted, want 1", got)
	}
}

// An informer must still sync and deliver all other objects if its transformation and its handler panic for one object.
func TestPanicInInformer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kube := fake.NewClientset(
			&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "broken"}},
			&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "good"}})
		check := func(o any) (any, error) {
			if o.(*corev1.Node).Name == "broken" {
				panic("broken")
			}
			return o, nil
		}
		var delivered []string
		factory := informers.NewSharedInformerFactoryWithOptions(kube, 0,
			informers.WithTransform(guardedTransform(check)))
		registration, err := factory.Core().V1().Nodes().Informer().AddEventHandler(
			guardedHandler{toolscache.ResourceEventHandlerFuncs{AddFunc: func(o any) {
				_, _ = check(o)
				delivered = append(delivered, o.(*corev1.Node).Name)
			}}})
		if err != nil {
			t.Fatal(err)
		}
		defer factory.Shutdown()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		factory.Start(ctx.Done())
		if !toolscache.WaitForCacheSync(ctx.Done(), registration.HasSynced) {
			t.Fatal("the informer has not synced")
		}
		if !slices.Equal(delivered, []string{"good"}) {
			t.Errorf("got the nodes %v, want only the good one", delivered)
		}
	})
}
