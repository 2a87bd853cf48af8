package kuberay

import (
	"fmt"
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

func TestReconcile(t *testing.T) {
	type spec = rayv1.RayClusterSpec
	multiHost := func(s *spec) { s.WorkerGroupSpecs[0].NumOfHosts = 2 }
	named := func(s *spec) { s.WorkerGroupSpecs[0].ScaleStrategy.WorkersToDelete = []string{"b"} }
	for name, test := range map[string]struct {
		change func(*spec)
		pods   string // see parsePods
		skip   string
		want   string
	}{
		"new cluster":   {want: "create 1 headgroup, create 1 w, create 1 w"},
		"complete":      {pods: "head a b"},
		"skipped group": {skip: "w", want: "create 1 headgroup"},

		"surplus goes in list order": {pods: "head b a c:pending", want: "delete b (surplus)"},
		"terminating pod counts":     {pods: "head a b:terminating"},
		"autoscaler keeps surplus": {
			change: func(s *spec) { s.EnableInTreeAutoscaling = new(true) }, pods: "head a b c",
		},
		"maximum applies": {
			change: func(s *spec) { s.WorkerGroupSpecs[0].MaxReplicas = new(int32(1)) },
			pods:   "head a b", want: "delete a (surplus)",
		},
		"named pod is replaced": {change: named, pods: "head a b", want: "delete b (in workersToDelete), create 1 w"},
		"named pod of another cluster": {
			change: named, pods: "head a b:foreign c", want: "delete b (in workersToDelete)",
		},
		"failed worker": {pods: "head a:failed", want: "delete a (terminated), requeue"},
		"failed head":   {pods: "head:failed a", want: "delete head (terminated), requeue"},
		"suspended cluster": {
			change: func(s *spec) { s.Suspend = new(true) },
			pods:   "head a b:foreign", want: "delete head (suspended), delete a (suspended)",
		},
		"suspended group": {
			change: func(s *spec) { s.WorkerGroupSpecs[0].Suspend = new(true) },
			pods:   "head a", want: "delete a (suspended)",
		},

		"missing replica": {change: multiHost, pods: "head a:r1 b:r1", want: "create 2 w"},
		"incomplete replica": {
			change: multiHost, pods: "head a:r1 b:r1 c:r2", want: "delete c (incomplete replica), requeue",
		},
		"failed host": {
			change: multiHost, pods: "head a:r1 b:r1:failed c:r2 d:r2",
			want: "delete a (terminated), delete b (terminated), create 2 w",
		},
		"named host": {
			change: func(s *spec) { multiHost(s); named(s) }, pods: "head a:r1 b:r1",
			want: "delete a (in workersToDelete), delete b (in workersToDelete), requeue",
		},
		"hosts without replica names": {change: multiHost, pods: "head a b c", want: "create 1 w"},
	} {
		t.Run(name, func(t *testing.T) {
			rc := &rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{Name: "rc"}}
			rc.Spec.WorkerGroupSpecs = []rayv1.WorkerGroupSpec{{GroupName: "w", Replicas: new(int32(2))}}
			if test.change != nil {
				test.change(&rc.Spec)
			}
			changes := Reconcile(rc, parsePods(test.pods), func(group string) bool { return group == test.skip })
			if got := describe(changes); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

// parsePods returns a pod for each word. A word is the name of the pod, followed by states or the name of its replica.
func parsePods(text string) (pods []*corev1.Pod) {
	for word := range strings.FieldsSeq(text) {
		parts := strings.Split(word, ":")
		p := &corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodRunning}}
		p.Name, p.Labels = parts[0], map[string]string{ray.ClusterLabel: "rc", ray.GroupLabel: "w"}
		if p.Name == "head" {
			p.Labels[ray.GroupLabel] = ray.HeadGroup
		}
		for _, part := range parts[1:] {
			switch part {
			case "pending":
				p.Status.Phase = corev1.PodPending
			case "failed":
				p.Status.Phase = corev1.PodFailed
			case "terminating":
				p.DeletionTimestamp = &metav1.Time{}
			case "foreign":
				p.Labels[ray.ClusterLabel] = "other"
			default:
				p.Labels[ray.ReplicaLabel] = part
			}
		}
		pods = append(pods, p)
	}
	return pods
}

func describe(c Changes) string {
	var parts []string
	for _, d := range c.Delete {
		parts = append(parts, fmt.Sprintf("delete %s (%s)", d.Pod.Name, d.Reason))
	}
	for _, r := range c.Create {
		parts = append(parts, fmt.Sprintf("create %d %s", r.Hosts, r.Group))
	}
	if c.Requeue {
		parts = append(parts, "requeue")
	}
	return strings.Join(parts, ", ")
}
