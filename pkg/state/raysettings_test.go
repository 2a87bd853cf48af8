package state_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// TestSettingsOfRayObjects puts all settings on one object after another, in increasing order of precedence. The RayJob
// has no pods yet.
func TestSettingsOfRayObjects(t *testing.T) {
	c := newTestCluster(t)
	cronJob := &rayv1.RayCronJob{ObjectMeta: meta("nightly", nil, "")}
	job := c.job("job", func(j *rayv1.RayJob) { j.ObjectMeta = meta("job", cronJob, "RayCronJob") }).DeepCopy()
	spec := job.Spec.RayClusterSpec
	for k, step := range []struct {
		object                      metav1.Object
		queueKey, classKey, class   string
		preemptibility, zones, want string
	}{
		{&spec.WorkerGroupSpecs[0].Template, v1alpha1.QueueLabel, v1alpha1.PriorityClassLabel, "build",
			"preemptible", v1alpha1.ZonesSingle, "q1 100 false 1m0s 1m0s true"},
		{&spec.HeadGroupSpec.Template, v1alpha1.QueueLabel, v1alpha1.PriorityClassLabel, "train",
			"non-preemptible", "", "q2 50 true 2m0s 2m0s true"},
		{job, v1alpha1.QueueLabel, v1alpha1.RayPriorityClassLabel, "inference",
			"preemptible", "any", "q3 125 false 3m0s 3m0s false"},
		{cronJob, v1alpha1.LegacyQueueLabel, v1alpha1.PriorityClassLabel, "build-preemptible",
			"non-preemptible", v1alpha1.ZonesSingle, "q4 75 true 4m0s 4m0s true"},
	} {
		step.object.SetLabels(map[string]string{step.queueKey: fmt.Sprint("q", k+1), step.classKey: step.class,
			v1alpha1.PreemptibilityLabel: step.preemptibility})
		minutes := fmt.Sprint(k+1, "m")
		step.object.SetAnnotations(map[string]string{v1alpha1.ZonesAnnotation: step.zones,
			v1alpha1.StalenessGraceAnnotation: minutes, v1alpha1.PreemptionDelayAnnotation: minutes})
		if step.object != metav1.Object(cronJob) {
			c.RayJobs().OnUpdate(nil, job.DeepCopy())
		}
		c.RayCronJobs().OnUpdate(nil, cronJob.DeepCopy())
		g := c.only()
		got := fmt.Sprintln(g.Queue, g.Priority, g.NonPreemptible, g.BelowMinimumGrace, g.PreemptionDelay, g.SingleZone)
		if got != step.want+"\n" {
			t.Errorf("step %d: got %q, want %q", k+1, got, step.want)
		}
	}
	cronJob = cronJob.DeepCopy()
	cronJob.Namespace, cronJob.Annotations = "other", nil
	c.RayCronJobs().OnUpdate(nil, cronJob)
	if g := c.only(); g.Queue != "q3" {
		t.Errorf("the RayJob is in queue %s of an owner in another namespace", g.Queue)
	}
}

func TestPriorityClassOfTemplate(t *testing.T) {
	c := newTestCluster(t)
	c.job("job", func(j *rayv1.RayJob) {
		j.Spec.RayClusterSpec.HeadGroupSpec.Template.Spec.PriorityClassName = "build"
	})
	if g := c.only(); g.Priority != v1alpha1.PriorityBuild {
		t.Errorf("without pods, the RayJob has the priority %d", g.Priority)
	}
}

// Ray's autoscaler replaces scaleStrategy as a whole. Before KubeRay 1.8, the API server stores no scale gate.
func TestLostScaleGate(t *testing.T) {
	c := newTestCluster(t)
	gated := func(gates ...rayv1.ScaleGate) bool {
		c.cluster("rc", nil, "", func(rc *rayv1.RayCluster) {
			rc.Annotations = map[string]string{v1alpha1.WorkersAnnotation: ray.Record{"w": {ScaleGate: true}}.String()}
			rc.Spec.WorkerGroupSpecs[0].ScaleStrategy.ScaleGate = gates
		})
		return c.only().Groups[1].Workers.ScaleGate
	}
	if !gated() {
		t.Error("a gate that the API server has never stored would be written again")
	}
	if !gated(rayv1.ScaleGate{Type: v1alpha1.ScaleGateType}) || gated() {
		t.Error("a gate that Ray has removed would not be written again")
	}
}

func TestRequestedResources(t *testing.T) {
	c := newTestCluster(t)
	rc := c.cluster("rc", nil, "")
	twoCPUs := demand.Shape{Resources: snapshot.Resources{MilliCPU: 2000}}
	status := gcs.HeadStatus{At: c.now}
	for _, name := range []string{"a", "b"} {
		c.pod(name, rc, "RayCluster", "w")
		status.State.Nodes = append(status.State.Nodes,
			demand.Node{ID: name, Pod: name, Group: "w", Total: twoCPUs, Status: demand.Idle, IdleFor: time.Hour})
	}
	for count, want := range map[int64]string{1: "2 true false", 5: "5 true true"} {
		status.State.Minimum = []demand.Request{{Shape: twoCPUs, Count: count}}
		c.SetHeadStatus("rc-uid", status)
		g := c.only()
		got := fmt.Sprint(*g.Groups[1].Workers.RayDemand,
			g.Members[0].RayNode.Requested, g.Members[1].RayNode.Requested)
		if got != want {
			t.Errorf("%d bundles: got %s, want %s", count, got, want)
		}
	}
}

func TestObstaclesToHeads(t *testing.T) {
	refused := errors.New("connection refused")
	egress := &rayv1.NetworkPolicyConfig{Mode: new(rayv1.NetworkPolicyDenyAllEgress)}
	for name, tt := range map[string]struct {
		policy *rayv1.NetworkPolicyConfig
		err    error
		want   string
	}{
		"a head that starts":  {nil, refused, ""},
		"a network policy":    {&rayv1.NetworkPolicyConfig{}, refused, "spec.networkPolicy"},
		"one that allows it":  {&rayv1.NetworkPolicyConfig{}, nil, ""},
		"one for egress":      {egress, refused, ""},
		"missing credentials": {nil, gcs.NoCredentials("tlsOptions"), "tlsOptions"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.cluster("rc", nil, "", func(rc *rayv1.RayCluster) { rc.Spec.NetworkPolicy = tt.policy })
			c.SetHeadStatus("rc-uid", gcs.HeadStatus{Err: tt.err})
			if got := c.only().Ray.Status.Obstacle; !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestTwoHeads(t *testing.T) {
	c := newTestCluster(t)
	rc := c.cluster("rc", nil, "")
	for ip, ready := range map[string]corev1.ConditionStatus{
		"10.0.0.1": "False", "10.0.0.2": "True", "10.0.0.3": "False",
	} {
		head := c.pod("head-"+ip, rc, "RayCluster", ray.HeadGroup).DeepCopy()
		head.Status = corev1.PodStatus{
			PodIP: ip, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}},
		}
		c.Pods().OnUpdate(nil, head)
	}
	c.only()
	if heads := c.Heads(); len(heads) != 1 || heads[0].Address != "10.0.0.2:6379" {
		t.Errorf("got %+v, want the head that is ready", heads)
	}
}

// With the feature gate KubernetesWAS, KubeRay puts the pods of a RayCluster into a PodGroup.
func TestRayPodsInPodGroup(t *testing.T) {
	c := newTestCluster(t)
	rc := c.cluster("rc", nil, "")
	c.podGroup("rc-pg", 3)
	c.grouped("head", "rc-pg", func(p *corev1.Pod) {
		p.ObjectMeta = meta("head", rc, "RayCluster")
		p.Labels = map[string]string{ray.GroupLabel: ray.HeadGroup}
	})
	c.expect("with a PodGroup", "RayCluster/rc q: headgroup[head] w[]")
}
