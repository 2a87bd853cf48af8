package state_test

import (
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// podGroup adds a PodGroup with the policy gang, or with the policy basic if the minimum is 0.
func (c *testCluster) podGroup(
	name string, minimum int32, change ...func(*schedulingv1beta1.PodGroup),
) *schedulingv1beta1.PodGroup {
	g := &schedulingv1beta1.PodGroup{ObjectMeta: meta(name, nil, "")}
	if minimum > 0 {
		g.Spec.SchedulingPolicy.Gang = &schedulingv1beta1.GangSchedulingPolicy{MinCount: minimum}
	} else {
		g.Spec.SchedulingPolicy.Basic = &schedulingv1beta1.BasicSchedulingPolicy{}
	}
	for _, f := range change {
		f(g)
	}
	c.PodGroups().OnAdd(g, false)
	return g
}

// grouped adds a pending pod of queue q that names a PodGroup.
func (c *testCluster) grouped(name, group string, change ...func(*corev1.Pod)) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: meta(name, nil, ""), Spec: template("2").Spec}
	p.Labels = map[string]string{v1alpha1.QueueLabel: "q"}
	p.Spec.SchedulingGroup = &corev1.PodSchedulingGroup{PodGroupName: &group}
	for _, f := range change {
		f(p)
	}
	c.Pods().OnAdd(p, false)
	return p
}

func controlledByJob(name string) func(*corev1.Pod) {
	return func(p *corev1.Pod) {
		p.OwnerReferences = meta("", &metav1.ObjectMeta{Name: name, UID: "job-uid"}, "Job").OwnerReferences
	}
}

func TestPodGroup(t *testing.T) {
	c := newTestCluster(t)
	c.grouped("a", "train")
	c.expect("the API server does not serve PodGroups", "Pod/a q: pod[a]")
	c = newTestCluster(t)
	c.podGroup("other", 2)
	c.grouped("a", "train")
	c.expect("the PodGroup does not exist", "Pod/a q: pod[]")
	if g := c.only(); g.MissingPodGroup != "train" {
		t.Errorf("got missing PodGroup %q, want train", g.MissingPodGroup)
	}

	group := c.podGroup("train", 2)
	c.grouped("b", "train", controlledByJob("of-other-owner"))
	c.grouped("c", "train", func(p *corev1.Pod) { p.CreationTimestamp = metav1.NewTime(ago(2 * time.Hour)) })
	c.grouped("d", "train", func(p *corev1.Pod) { p.Spec.SchedulerName = "default-scheduler" })
	c.expect("its pods are one gang, the oldest first", "PodGroup/train q: pods[c a b]")
	g := c.only()
	if g.UID != "train-uid" || g.Groups[0].Min != 2 || g.Groups[0].Desired != 3 || g.Groups[0].NotElastic {
		t.Errorf("got UID %s and group %+v, want a minimum of 2 of 3 elastic pods", g.UID, g.Groups[0])
	}
	if v := plan.StatusOf(g); v.Gang.String() != "podgroup/ml/train" {
		t.Errorf("got status of %s, want that of the PodGroup", v.Gang)
	}

	c.Advance(c.now)
	before := c.Snapshot()
	scheduled := group.DeepCopy()
	scheduled.Status.Conditions = []metav1.Condition{
		{Type: schedulingv1beta1.PodGroupInitiallyScheduled, Status: metav1.ConditionTrue},
	}
	c.PodGroups().OnUpdate(group, scheduled)
	c.Advance(c.now)
	if after := c.Snapshot(); after.Gangs[0] != before.Gangs[0] {
		t.Error("a new status of the PodGroup changes the gang")
	}
	lowered := scheduled.DeepCopy()
	lowered.Spec.SchedulingPolicy.Gang.MinCount = 1
	c.PodGroups().OnUpdate(scheduled, lowered)
	if g := c.only(); g.Groups[0].Min != 1 || g.Finishing {
		t.Errorf("got minimum %d, finishing %t, want 1 and false", g.Groups[0].Min, g.Finishing)
	}
	c.grouped("a", "train", func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded })
	if g := c.only(); !g.Finishing {
		t.Error("a pod has succeeded, and the gang is not finishing")
	}
	c.PodGroups().OnDelete(lowered)
	c.expect("without PodGroup", "Pod/b q: pod[]", "Pod/c q: pod[]")
	c.podGroup("train", 1)
	if g := c.only(); g.Finishing {
		t.Error("a recreated PodGroup is finishing")
	}
}

func TestPodGroupWithBasicPolicy(t *testing.T) {
	c := newTestCluster(t)
	c.podGroup("web", 0)
	d := app("web", nil, "", v1alpha1.QueueLabel, "r")
	c.Owners("StatefulSet").OnAdd(d, false)
	c.grouped("a", "web")
	c.grouped("b", "web", func(p *corev1.Pod) { p.OwnerReferences = app("b", d, "StatefulSet").OwnerReferences })
	c.expect("each pod is scheduled by itself", "Pod/a q: pod[a]", "Pod/b r: pod[b]")
}

// The Job controller creates a PodGroup for a Job with spec.scheduling. The gang is still the Job, and all of the Job's
// labels and annotations apply.
func TestPodGroupOfJob(t *testing.T) {
	c := newTestCluster(t)
	job := &batchv1.Job{ObjectMeta: meta("job", nil, ""), Spec: batchv1.JobSpec{Parallelism: ptr.To[int32](3)}}
	job.Labels = map[string]string{v1alpha1.QueueLabel: "r"}
	c.podGroup("job-abc", 2, func(g *schedulingv1beta1.PodGroup) {
		g.OwnerReferences = meta("", job, "Job").OwnerReferences
		g.Spec.DisruptionMode = &schedulingv1beta1.DisruptionMode{All: &schedulingv1beta1.AllDisruptionMode{}}
	})
	c.grouped("a", "job-abc", controlledByJob("job"))
	c.expect("the Job is not in the cache")
	c.Jobs().OnAdd(job, false)
	c.grouped("b", "job-abc", controlledByJob("job"))
	c.expect("with Job", "Job/job r: job[a b]")
	g := c.only()
	if grp := g.Groups[0]; grp.Min != 2 || grp.Desired != 3 || !grp.NotElastic {
		t.Errorf("got group %+v, want a minimum of 2 of 3 pods that are not elastic", grp)
	}
	if objects := plan.StatusOf(g).Objects(); len(objects) != 2 || objects[1].String() != "podgroup/ml/job-abc" {
		t.Errorf("got statuses on %v, want Job and PodGroup", objects)
	}
}

// The Job controller counts a pod in the status of its Job some time after the pod has succeeded.
func TestJobFinishesWithItsFirstPod(t *testing.T) {
	c := newTestCluster(t)
	job := &batchv1.Job{ObjectMeta: meta("job", nil, ""), Spec: batchv1.JobSpec{Parallelism: ptr.To[int32](2)}}
	job.Annotations = map[string]string{v1alpha1.BatchMinMemberAnnotation: "2"}
	c.Jobs().OnAdd(job, false)
	first := c.pod("a", job, "Job", "").DeepCopy()
	c.pod("b", job, "Job", "")
	if g := c.only(); g.Finishing || g.MinMember() != 2 {
		t.Fatalf("got minimum %d, finishing %t, want 2 and false", g.MinMember(), g.Finishing)
	}
	first.Status.Phase = corev1.PodSucceeded
	c.Pods().OnAdd(first, false)
	if g := c.only(); !g.Finishing || g.MinMember() != 1 {
		t.Errorf("got minimum %d, finishing %t, want 1 and true", g.MinMember(), g.Finishing)
	}
}

func TestConstraintsOfPodGroup(t *testing.T) {
	topology := func(key string) func(*schedulingv1beta1.PodGroup) {
		return func(g *schedulingv1beta1.PodGroup) {
			g.Spec.SchedulingConstraints = &schedulingv1beta1.PodGroupSchedulingConstraints{
				Topology: []schedulingv1beta1.TopologyConstraint{{Key: key}},
			}
		}
	}
	for name, tc := range map[string]struct {
		change func(*schedulingv1beta1.PodGroup)
		check  func(*snapshot.Gang) bool
	}{
		"zone": {topology(corev1.LabelTopologyZone), func(g *snapshot.Gang) bool {
			return g.SingleZone && g.Invalid == ""
		}},
		"rack": {topology("example.com/rack"), func(g *snapshot.Gang) bool {
			return g.Members[0].Requirement().RequiredLabel() == "example.com/rack"
		}},
		"parent": {func(g *schedulingv1beta1.PodGroup) {
			g.Spec.ParentCompositePodGroupName = ptr.To("all")
		}, func(g *snapshot.Gang) bool { return g.Invalid != "" }},
		"deleted": {func(g *schedulingv1beta1.PodGroup) {
			g.DeletionTimestamp = &metav1.Time{Time: noon}
		}, func(g *snapshot.Gang) bool { return g.Deleted }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.podGroup("train", 1, tc.change)
			c.grouped("a", "train")
			if g := c.only(); !tc.check(g) {
				t.Errorf("got %+v", g)
			}
		})
	}
}

// The pods of one PodGroup may differ. The gang's minimum request must not be overestimated, or the gang would never be
// scheduled.
func TestMixedPodGroup(t *testing.T) {
	c := newTestCluster(t)
	large := func(p *corev1.Pod) { p.Spec.Containers = template("8").Spec.Containers }
	for _, name := range []string{"x", "y", "z"} {
		c.podGroup(name, 2)
		c.grouped(name+"1", name)
		if name == "z" {
			c.grouped(name+"2", name)
			continue
		}
		c.grouped(name+"2", name, large)
	}
	c.Advance(c.now)
	gangs := c.Snapshot().Gangs
	if got := gangs[0].Groups[0].Request.MilliCPU; got != 2000 {
		t.Errorf("got a request of %d for each pod, want that of the smallest, 2000", got)
	}
	if gangs[0].PodSetHash != gangs[1].PodSetHash || gangs[0].PodSetHash == gangs[2].PodSetHash {
		t.Errorf("got hashes %s, %s and %s, want the first two to be equal",
			gangs[0].PodSetHash, gangs[1].PodSetHash, gangs[2].PodSetHash)
	}
}
