package state_test

import (
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestJobsWithoutPods(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*batchv1.Job)
		listed bool
	}{
		"no pods":            {func(*batchv1.Job) {}, true},
		"only a queue label": {func(j *batchv1.Job) { j.Spec.Template.Spec.SchedulerName = corev1.DefaultSchedulerName }, true},
		"another scheduler":  {func(j *batchv1.Job) { j.Spec.Template.Spec.SchedulerName = "volcano" }, false},
		"just resumed":       {func(j *batchv1.Job) { j.Status.StartTime = new(metav1.NewTime(noon)) }, false},
		"with pods":          {func(j *batchv1.Job) { j.Status.Active = 2 }, false},
		"between retries":    {func(j *batchv1.Job) { j.Status.Failed = 1 }, true},
		"suspended":          {func(j *batchv1.Job) { j.Spec.Suspend = new(true) }, false},
		"paused":             {func(j *batchv1.Job) { j.Spec.Parallelism = new(int32(0)) }, false},
		"run elsewhere":      {func(j *batchv1.Job) { j.Spec.ManagedBy = new("kueue.x-k8s.io/multikueue") }, false},
		"past its deadline": {func(j *batchv1.Job) {
			j.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue}}
		}, false},
	} {
		c := newTestCluster(t, func(c *v1alpha1.Config) { c.Webhook = &v1alpha1.WebhookConfiguration{ScheduleByQueueLabel: true} })
		j := &batchv1.Job{ObjectMeta: meta("train", nil, ""), Spec: batchv1.JobSpec{Parallelism: new(int32(2)), Template: template("1")}}
		j.Labels = map[string]string{v1alpha1.QueueLabel: "nlp"}
		test.change(j)
		c.Jobs().OnAdd(j, false)
		gangs := c.PodlessWorkloads(noon)
		if (len(gangs) > 0) != test.listed || test.listed && (gangs[0].Queue != "nlp" || gangs[0].Groups[0].Min != 2) {
			t.Errorf("%s: got %+v", name, gangs)
		}
	}
}

// The Job has run for an hour. Its podFailurePolicy ignores evictions, so its status counts no failed pods.
func TestPatienceWithAPreemptedJob(t *testing.T) {
	for name, test := range map[string]struct {
		isNewManager     bool
		reason           string
		warnedAgo, pause time.Duration
		isProblem, alert bool
	}{
		"its controller pauses":          {pause: 10 * time.Minute},
		"the manager has restarted":      {isNewManager: true, pause: 10 * time.Minute},
		"an error before it started":     {reason: "FailedCreate", warnedAgo: 55 * time.Minute, pause: 10 * time.Minute},
		"a warning about something else": {reason: "PodsEvicted", pause: 10 * time.Minute},
		"its pods never return":          {pause: 30 * time.Minute, isProblem: true, alert: true},
		"its pods are refused":           {reason: "FailedCreate", pause: time.Minute, isProblem: true},
		"refused for long":               {reason: "FailedCreate", pause: 30 * time.Minute, isProblem: true, alert: true},
		"refused before a restart":       {isNewManager: true, reason: "FailedCreate", isProblem: true, alert: true},
	} {
		c := newTestCluster(t)
		j := &batchv1.Job{ObjectMeta: meta("train", nil, ""), Spec: batchv1.JobSpec{Template: template("1")}}
		if running := j.DeepCopy(); !test.isNewManager {
			running.Status.Active = 1
			c.Jobs().OnAdd(running, false)
		}
		c.Jobs().OnAdd(j, false)
		c.PodlessWorkloads(noon)
		if test.reason != "" {
			c.ObserveEvents([]corev1.Event{{
				ObjectMeta: metav1.ObjectMeta{Namespace: j.Namespace}, InvolvedObject: corev1.ObjectReference{UID: j.UID},
				Type: corev1.EventTypeWarning, Reason: test.reason, LastTimestamp: metav1.NewTime(ago(test.warnedAgo)),
			}})
		}
		now := noon.Add(test.pause)
		s, p := health.WithPodless(&snapshot.Snapshot{Now: now, Patience: 30 * time.Minute}, &plan.Plan{}, c.PodlessWorkloads(now))
		v, blamesAccount := health.Of(s, s.Gangs[0], p.Statuses[0]), strings.Contains(p.Statuses[0].Advice.String(), "ServiceAccount")
		if (v.Symptom != health.Fine) != test.isProblem || v.Alerts != test.alert || blamesAccount != test.isProblem {
			t.Errorf("%s: got %+v, with the advice %q", name, v, p.Statuses[0].Advice)
		}
	}
}

func TestJobsRequestTheirSharedGPUs(t *testing.T) {
	c := newTestCluster(t)
	j, p := sharingJob(v1alpha1.GPUFractionAnnotation, "0.5")
	c.Jobs().OnAdd(j, false)
	if got := c.PodlessWorkloads(noon)[0].Groups[0].Request; got.MilliGPU != 500 {
		t.Errorf("without pods, each pod requests %s, want half a GPU", got)
	}
	c.Pods().OnAdd(p, false)
	if got := c.only().Groups[0]; got.Min != 2 || got.Request.MilliGPU != 500 {
		t.Errorf("%d pods request %s each, want 2 pods with half a GPU", got.Min, got.Request)
	}
}
