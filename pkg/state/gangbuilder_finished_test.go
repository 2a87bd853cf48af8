package state_test

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func withJobCondition(u *unstructured.Unstructured, condition batchv1.JobConditionType) *batchv1.Job {
	j := asJob(u, 1, 1, 0)
	j.Status.Conditions = []batchv1.JobCondition{{Type: condition, Status: corev1.ConditionTrue}}
	return j
}

func TestEndOfJob(t *testing.T) {
	for condition, want := range map[batchv1.JobConditionType]string{
		batchv1.JobSuspended:          "",
		batchv1.JobFailureTarget:      "Failed",
		batchv1.JobFailed:             "Failed",
		batchv1.JobSuccessCriteriaMet: "Complete",
		batchv1.JobComplete:           "Complete",
	} {
		c := newWatchingCluster(t)
		job := thing("Job.batch", "train", nil, "")
		c.deliver(job, thing("Pod", "train-0", job, ""))
		if end := c.only().End; end != nil {
			t.Fatalf("a new Job has the end %+v", end)
		}
		c.Jobs().OnAdd(withJobCondition(job, condition), false)
		got := ""
		if end := c.only().End; end != nil {
			got = end.State
		}
		if got != want {
			t.Errorf("with the condition %s, the end is %q, want %q", condition, got, want)
		}
	}
}

func TestJobSetOutlivesItsJobs(t *testing.T) {
	c := newWatchingCluster(t)
	set := thing(jobSet, "train", nil, `{replicatedJobs: [{name: workers, replicas: 1}]}`)
	job := thing("Job.batch", "train-workers-0", set, "", replicatedJob, "workers")
	c.deliver(set, thing("Pod", "train-0", job, "", replicatedJob, "workers"))
	c.Jobs().OnAdd(withJobCondition(job, batchv1.JobFailed), false)
	if end := c.only().End; end != nil {
		t.Errorf("the JobSet may still restart its failed Job, but it has the end %+v", end)
	}

	set.Object["status"] = map[string]any{"conditions": []any{map[string]any{"type": "Failed", "status": "True"}}}
	c.deliver(set)
	if end := c.only().End; end == nil || end.State != "Failed" {
		t.Errorf("the JobSet has failed, but its end is %+v", end)
	}
}
