package execute_test

import (
	"strings"
	"testing"

	"github.com/go-logr/logr/funcr"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func TestLossIsLoggedOnce(t *testing.T) {
	rc := rayCluster(1)
	rc.Labels = map[string]string{v1alpha1.QueueLabel: "q"}
	s, logged := newRayEnv(t, rc), ""
	s.Log = funcr.New(func(_, line string) { logged += line + "\n" }, funcr.Options{})
	lost := worker("a", onNode, func(p *corev1.Pod) { p.Spec.SchedulerName = "capmgr" })
	s.Cache.Pods().OnAdd(lost, false)
	s.Cache.Advance(noon)
	s.Cache.Pods().OnDelete(lost)
	for range 2 {
		s.Cache.Advance(noon)
		s.Reconcile(t.Context())
		s.Wait()
	}
	if strings.Count(logged, "has lost pods") != 1 || !strings.Contains(logged, `"nodes"="n" "keepsPlace"=`) {
		t.Errorf("got the log %q, want one line with the node and the place", logged)
	}
}
