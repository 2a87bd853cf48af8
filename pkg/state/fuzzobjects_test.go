package state_test

import (
	"math/rand/v2"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/randfill"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/state"
)

// texts are meaningful strings that random objects use in addition to random strings.
var texts = []string{
	"", "a", "w", "ml", "team-a", "capmgr", "gpu", "w=1", "w=9999999999", "60s",
	"-1", "100000h", "1e300", "true", "{}", "inference", "=,=", "zone",
	"nvidia.com/gpu", "cpu", "memory", "kubernetes.io/hostname", "NoSchedule", "In", "NotIn",
	"Exists", "Gt", "DoNotSchedule", "RayCluster", "Running", "Failed", "0.5", "2",
}

// annotated lists the labels and annotations that capmgr reads.
var annotated = []string{
	v1alpha1.QueueLabel, v1alpha1.PriorityClassLabel, v1alpha1.PreemptibilityLabel,
	v1alpha1.MinReplicasAnnotation, v1alpha1.StalenessGraceAnnotation,
	v1alpha1.StatusAnnotation, v1alpha1.AdmissionAnnotation, v1alpha1.ZonesAnnotation,
	v1alpha1.BatchMinMemberAnnotation, "ray.io/group", "ray.io/cluster",
	v1alpha1.GPUFractionAnnotation, v1alpha1.GPUMemoryAnnotation, v1alpha1.GPUFractionDevicesAnnotation,
	v1alpha1.GPUGroupsAnnotation, v1alpha1.VisibleGPUsAnnotation,
}

// newFiller returns a generator of random objects that is seeded with data.
func newFiller(data []byte) *randfill.Filler {
	text := func(c randfill.Continue) string {
		if c.Intn(8) == 0 {
			return c.String(0)
		}
		return texts[c.Intn(len(texts))]
	}
	pairs := func(c randfill.Continue) map[string]string {
		m := map[string]string{}
		for range c.Intn(4) {
			m[annotated[c.Intn(len(annotated))]] = text(c)
		}
		return m
	}
	return randfill.NewFromGoFuzz(data).NilChance(0.4).NumElements(0, 3).MaxDepth(14).Funcs(
		func(s *string, c randfill.Continue) { *s = text(c) },
		func(q *resource.Quantity, c randfill.Continue) {
			*q = *resource.NewMilliQuantity([]int64{0, 1, 1000, 8000, 1 << 40, 1<<63 - 1, -1000}[c.Intn(7)],
				resource.DecimalSI)
		},
		func(t *metav1.Time, c randfill.Continue) { *t = metav1.NewTime(noon.Add(time.Duration(c.Int63()))) },
		func(m *metav1.ObjectMeta, c randfill.Continue) {
			*m = metav1.ObjectMeta{
				Labels: pairs(c), Annotations: pairs(c),
				CreationTimestamp: metav1.NewTime(noon.Add(-time.Duration(c.Int63() >> 10))),
			}
		},
	)
}

// FuzzObjects tries whole objects, as tenants could write them. No object may stop the decision, and every gang must
// get a status.
func FuzzObjects(f *testing.F) {
	checker, err := fit.New(informers.NewSharedInformerFactory(fake.NewClientset(), 0))
	if err != nil {
		f.Fatal(err)
	}
	source := rand.NewChaCha8([32]byte{})
	for range 200 {
		data := make([]byte, 2048)
		_, _ = source.Read(data) // never fails
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		fill := newFiller(data)
		c := state.New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}, DefaultQueue: "team-a"})
		unlimited := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited, OverQuotaWeight: 1}
		c.Queues().OnAdd(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: "team-a", UID: "q"},
			Spec: queuev2.QueueSpec{
				Resources: &queuev2.QueueResources{GPU: unlimited, CPU: unlimited, Memory: unlimited},
			}}, true)
		for _, name := range []string{"a", "b"} {
			n := node(name)
			n.Status.Allocatable[v1alpha1.GPUResource] = resource.MustParse("2")
			c.Nodes().OnAdd(n, true)
		}
		identify := func(m *metav1.ObjectMeta, name string, owner *metav1.OwnerReference) {
			m.Namespace, m.Name, m.UID = "ml", name, types.UID(name)
			if owner != nil {
				m.OwnerReferences = []metav1.OwnerReference{*owner}
			}
		}
		cluster, rayJob, job := &rayv1.RayCluster{}, &rayv1.RayJob{}, &batchv1.Job{}
		fill.Fill(cluster)
		fill.Fill(rayJob)
		fill.Fill(job)
		identify(&cluster.ObjectMeta, "cluster", nil)
		identify(&rayJob.ObjectMeta, "rayjob", nil)
		identify(&job.ObjectMeta, "job", nil)
		c.RayClusters().OnAdd(cluster, true)
		c.RayJobs().OnAdd(rayJob, true)
		c.Jobs().OnAdd(job, true)
		group := &schedulingv1beta1.PodGroup{}
		fill.Fill(group)
		identify(&group.ObjectMeta, "a", nil)
		c.PodGroups().OnAdd(group, true)
		for _, owner := range []*metav1.OwnerReference{
			nil, {
				APIVersion: "ray.io/v1", Kind: "RayCluster", Name: "cluster", UID: "cluster", Controller: ptr.To(true),
			},
			{APIVersion: "batch/v1", Kind: "Job", Name: "job", UID: "job", Controller: ptr.To(true)},
		} {
			p := &corev1.Pod{}
			fill.Fill(p)
			name := "pod"
			if owner != nil {
				name += "-of-" + owner.Name
			}
			identify(&p.ObjectMeta, name, owner)
			p.Spec.SchedulerName = "capmgr"
			c.Pods().OnAdd(p, true)
		}

		c.Advance(noon)
		s := c.Snapshot()
		checker.Begin(s)
		p := scheduler.New(checker).Decide(s)
		if len(p.Statuses) != len(s.Gangs) {
			t.Errorf("got %d statuses for %d gangs", len(p.Statuses), len(s.Gangs))
		}
		for _, status := range p.Statuses {
			if status.Reason == "" || status.Message.String() == "" {
				t.Errorf("got a status without reason or message: %+v", status)
			}
		}
	})
}
