package simulate

import (
	"fmt"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// newEmptyWorld has the queue q, and a node group with some settings whose nodes have one GPU.
func newEmptyWorld(t *testing.T, settings string) *World {
	t.Helper()
	config, _, err := v1alpha1.ParseConfig([]byte(`apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {}}
nodeGroups:
- {name: g5-xlarge, provider: aws, aws: {autoScalingGroup: g5}, ` + settings + "}"))
	check(t, err)
	groups, err := GroupsOf(config, nil, nil)
	check(t, err)
	w, err := New(config, groups, start)
	check(t, err)
	free := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited}
	w.Put(&queuev2.Queue{
		ObjectMeta: metav1.ObjectMeta{Name: "q"},
		Spec:       queuev2.QueueSpec{Resources: &queuev2.QueueResources{GPU: free, CPU: free, Memory: free}},
	})
	return w
}

// newJob returns a Job in queue q whose pods have one GPU each and start together.
func newJob(name string, pods int32) *batchv1.Job {
	j := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{
		Namespace:   "ml",
		Name:        name,
		Labels:      map[string]string{v1alpha1.QueueLabel: "q"},
		Annotations: map[string]string{v1alpha1.BatchMinMemberAnnotation: fmt.Sprint(pods)},
	}}
	j.Spec.Parallelism = &pods
	j.Spec.Template.Spec = corev1.PodSpec{
		SchedulerName: "capmgr",
		Tolerations:   []corev1.Toleration{{Key: v1alpha1.GPUResource, Operator: corev1.TolerationOpExists}},
		Containers: []corev1.Container{{Name: "main", Resources: corev1.ResourceRequirements{
			Requests: corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")},
		}}},
	}
	return j
}

// TestForecast has one node, and jobs that need all of it.
func TestForecast(t *testing.T) {
	w := newEmptyWorld(t, "maxNodes: 1")
	expected := map[string]string{"a": "30m", "b": "10m"}
	for _, name := range []string{"a", "b", "c", "d"} {
		j := newJob(name, 1)
		if expected[name] != "" {
			j.Annotations[v1alpha1.ExpectedRuntimeAnnotation] = expected[name]
		}
		w.Put(j)
		w.Now = w.Now.Add(time.Second) // the order in the queue
	}
	f := NewForecast(w)
	if err := f.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	got := map[string]*Start{}
	for _, s := range f.Starts {
		got[s.Status.Gang.Name] = s
	}
	began := start.Add(4 * time.Second)
	for name, want := range map[string]snapshot.StartEstimate{
		"a": {At: began.Add(4 * time.Minute), After: message.Plain("its nodes are usable")},
		"b": {At: began.Add(34 * time.Minute), After: message.Plain("job/ml/a ends, by its expected runtime")},
		"c": {At: began.Add(44 * time.Minute), After: message.Plain("job/ml/b ends, by its expected runtime")},
		"d": {UnknownEnd: "job/ml/c"},
	} {
		s := got[name]
		if s == nil || s.At.Sub(want.At).Abs() > time.Second ||
			!s.After.Equal(want.After) || s.UnknownEnd != want.UnknownEnd {
			t.Errorf("job %s: got %+v, want %+v", name, s, want)
		}
	}
}

// TestForecastNewNodes has a node group whose nodes have a label that only the configuration knows.
func TestForecastNewNodes(t *testing.T) {
	w := newEmptyWorld(t, "maxNodes: 4, labels: {team: ml}")
	job := newJob("a", 1)
	job.Spec.Template.Spec.NodeSelector = map[string]string{"team": "ml"}
	w.PutJob(job)
	f := NewForecast(w)
	if err := f.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, s := range f.Starts {
		if s.At.IsZero() {
			t.Errorf("the job starts %+v, want a known time", s.StartEstimate)
		}
	}
	if bought := w.Groups["g5-xlarge"].Bought(); bought != 1 {
		t.Errorf("%d nodes were launched, want 1", bought)
	}
}
