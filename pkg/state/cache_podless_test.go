package state_test

import (
	"cmp"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestDeniedRayClusterOutsideTheNamespaces(t *testing.T) {
	for failure, listed := range map[string]bool{"ValidatingAdmissionPolicy 'capmgr-gpu-pods' denied request": true, "exceeded quota": false} {
		c := newTestCluster(t, func(c *v1alpha1.Config) {
			c.Webhook, c.Ray.Namespaces = &v1alpha1.WebhookConfiguration{}, []string{"other"}
		})
		rc := &rayv1.RayCluster{ObjectMeta: meta("lab", nil, "")}
		rc.Status.Conditions = []metav1.Condition{
			{Type: string(rayv1.RayClusterReplicaFailure), Status: metav1.ConditionTrue, Reason: "FailedCreateWorkerPod", Message: failure},
		}
		c.RayClusters().OnAdd(rc, false)
		if got := c.PodlessWorkloads(noon); (len(got) == 1) != listed || listed && (!got[0].LosesScheduler || got[0].LastWarning != failure) {
			t.Errorf("%s: got %+v", failure, got)
		}
	}
}

func TestDeniedDeployment(t *testing.T) {
	c := newTestCluster(t)
	deployment, set := &appsv1.Deployment{ObjectMeta: meta("chat", nil, "")}, &appsv1.ReplicaSet{ObjectMeta: meta("chat-1", nil, "")}
	set.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(deployment, appsv1.SchemeGroupVersion.WithKind(state.Deployment))}
	set.Spec.Template = template("1")
	set.Status.Conditions = []appsv1.ReplicaSetCondition{
		{Type: appsv1.ReplicaSetReplicaFailure, Status: corev1.ConditionTrue, Reason: "FailedCreate", Message: "denied"},
	}
	trimmed, _ := state.Trim(set.DeepCopy())
	c.Owners(state.Deployment).OnAdd(deployment, false)
	c.Owners(state.ReplicaSet).OnAdd(trimmed, false)
	if got := c.PodlessWorkloads(noon); len(got) != 1 || got[0].Name != "chat" || got[0].LastWarning != "FailedCreate: denied" {
		t.Errorf("got %+v", got)
	}
	set.Status.Conditions = nil
	c.Owners(state.ReplicaSet).OnAdd(set, false)
	if got := c.PodlessWorkloads(noon); len(got) > 0 {
		t.Errorf("after the correction, got %+v", got)
	}
}

func TestDeniedStatefulSet(t *testing.T) {
	const denial = "create Pod chat-0 in StatefulSet chat failed error: ValidatingAdmissionPolicy 'capmgr-gpu-pods' denied request"
	for name, test := range map[string]struct {
		pods, available    int32
		policy             appsv1.PodManagementPolicyType
		scheduler, warning string
		isListed           bool
	}{
		"no pod":                       {warning: "exceeded quota", isListed: true},
		"the second pod is missing":    {pods: 1, available: 1, isListed: true},
		"the first pod is starting":    {pods: 1},
		"its pods start in parallel":   {pods: 1, policy: appsv1.ParallelPodManagement, isListed: true},
		"complete":                     {pods: 2, available: 2},
		"of another scheduler":         {scheduler: corev1.DefaultSchedulerName, warning: "exceeded quota"},
		"denied by the chart's policy": {scheduler: corev1.DefaultSchedulerName, warning: denial, isListed: true},
	} {
		t.Run(name, func(t *testing.T) {
			c, later := newTestCluster(t), noon.Add(time.Minute)
			set := &appsv1.StatefulSet{
				ObjectMeta: meta("chat", nil, ""),
				Spec:       appsv1.StatefulSetSpec{Replicas: new(int32(2)), Template: template("1"), PodManagementPolicy: test.policy},
				Status:     appsv1.StatefulSetStatus{Replicas: test.pods, AvailableReplicas: test.available},
			}
			set.Spec.Template.Spec.SchedulerName = cmp.Or(test.scheduler, set.Spec.Template.Spec.SchedulerName)
			trimmed, _ := state.Trim(set)
			c.Owners(state.StatefulSet).OnAdd(trimmed, false)
			if got := c.PodlessWorkloads(noon); len(got) > 0 {
				t.Errorf("before its controller had time, got %+v", got)
			}
			c.Owners(state.StatefulSet).OnAdd(trimmed, false)
			for _, namespace := range c.NamespacesWithDelayedPods(later) {
				c.ObserveEvents([]corev1.Event{{
					ObjectMeta: metav1.ObjectMeta{Namespace: namespace}, InvolvedObject: corev1.ObjectReference{UID: set.UID},
					Type: corev1.EventTypeWarning, Reason: "FailedCreate", Message: test.warning, LastTimestamp: metav1.NewTime(noon),
				}})
			}
			got := c.PodlessWorkloads(later)
			if (len(got) == 1) != test.isListed {
				t.Fatalf("got %+v", got)
			}
			if test.isListed && (!got[0].WaitingSince().Equal(noon) || !strings.HasSuffix(got[0].LastWarning, test.warning)) {
				t.Errorf("it waits since %s, with the warning %q", got[0].WaitingSince(), got[0].LastWarning)
			}
			c.Owners(state.StatefulSet).OnDelete(trimmed)
			if got := c.PodlessWorkloads(later); len(got) > 0 {
				t.Errorf("after its deletion, got %+v", got)
			}
		})
	}
}

func TestNewestWarningOfAnOperator(t *testing.T) {
	c := newTestCluster(t)
	j, p := sharingJob(v1alpha1.GPUFractionAnnotation, "0.5")
	c.Jobs().OnAdd(j, false)
	c.Pods().OnAdd(p, false)
	warning := func(namespace, reason string, age time.Duration) corev1.Event {
		return corev1.Event{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace}, InvolvedObject: corev1.ObjectReference{UID: j.UID},
			Type: corev1.EventTypeWarning, Reason: reason, LastTimestamp: metav1.NewTime(noon.Add(-age)),
		}
	}
	c.only()
	c.ObserveEvents([]corev1.Event{warning(j.Namespace, "New", time.Second), warning(j.Namespace, "Old", time.Minute), warning("other", "Foreign", 0)})
	if got := c.only().LastWarning; got != "New" {
		t.Errorf("got %q", got)
	}
}
