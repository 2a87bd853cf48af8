package cli

import (
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// A Job whose pods are scheduled one by one has no status of its own: its pods have.
func TestExplainJob(t *testing.T) {
	selector := map[string]string{"job": "sweep"}
	job := func(status string, conditions ...batchv1.JobCondition) *batchv1.Job {
		return &batchv1.Job{
			ObjectMeta: metaOf("sweep", status),
			Spec:       batchv1.JobSpec{Selector: &metav1.LabelSelector{MatchLabels: selector}},
			Status:     batchv1.JobStatus{Conditions: conditions},
		}
	}
	pod := func(name, node string) *corev1.Pod {
		p := &corev1.Pod{ObjectMeta: metaOf(name, ""), Spec: corev1.PodSpec{NodeName: node}}
		p.Labels = selector
		p.OwnerReferences = []metav1.OwnerReference{
			*metav1.NewControllerRef(job(""), batchv1.SchemeGroupVersion.WithKind("Job")),
		}
		p.Status.Conditions = []corev1.PodCondition{
			{
				Type: corev1.PodScheduled, Status: corev1.ConditionFalse,
				Reason: "NoNodeFits", Message: "needs 1 GPU; no node has any free.",
			},
		}
		return p
	}
	const status = `{"queue":"team-a","reason":"WaitingForQuota","message":"of the gang"}`
	for name, test := range map[string]struct {
		what string
		job  *batchv1.Job
		want string
	}{
		"pod of a plain Job": {"pod/sweep-1", job(""),
			"NoNodeFits       needs 1 GPU; no node has any free.\n"},
		"plain Job": {"job/sweep", job(""),
			"NoNodeFits       1 of 2 pods run;\n                   sweep-1: needs 1 GPU; no node"},
		"pod of a gang": {"pod/sweep-1", job(status), "WaitingForQuota  of the gang.\n"},
		"gang":          {"job/sweep", job(status), "WaitingForQuota  of the gang.\n"},
		"finished": {"job/sweep",
			job("", batchv1.JobCondition{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}),
			"job ml/sweep has finished: Complete. To see what it has cost, run capmgr usage"},
		"deleted": {"job/gone", job(status), "not found. If it has finished, capmgr usage --by workload shows what it has cost"},
		"finished gang": {"job/sweep",
			job(status, batchv1.JobCondition{Type: batchv1.JobFailed, Status: corev1.ConditionTrue}),
			"job ml/sweep has finished: Failed"},
	} {
		t.Run(name, func(t *testing.T) {
			out := &strings.Builder{}
			err := explain(t.Context(), Printer{Out: out}, newFakeClient(t,
				[]client.Object{test.job, pod("sweep-1", ""), pod("sweep-2", "gpu-1")}), "ml", targetOf(t, test.what))
			if err != nil {
				out.WriteString(err.Error())
			}
			if !strings.Contains(out.String(), test.want) {
				t.Errorf("got\n%s\nwant %q", out, test.want)
			}
		})
	}
}

// The tables are printed as the manager has written them.
func TestExplainVerbose(t *testing.T) {
	const status = `{"queue":"team-a","reason":"ScalingLimitReached","message":"0 of 2 workers fit"}`
	const details = `{"at":"2026-01-01T12:00:00Z","request":"2 GPUs, 1 CPU","nodes":[` +
		`{"count":990,"example":"gpu-1","freeGPUs":"0","gpus":"4","obstacle":"GPUs are in use"},{"count":10,"example":"cpu-1","freeGPUs":"0","gpus":"0","obstacle":"no GPUs"}],` +
		`"nodeGroups":[{"name":"g5","gpus":"4","price":"$5.672","obstacle":"2 of at most 2 nodes"}]}`
	rc := &rayv1.RayCluster{ObjectMeta: metaOf("train", status)}
	explained := func(verbose bool) string {
		out := &strings.Builder{}
		err := explain(t.Context(), Printer{Out: out, Verbose: verbose},
			newFakeClient(t, []client.Object{rc.DeepCopy()}), "ml", targetOf(t, "raycluster/train"))
		if err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	const sentences = "raycluster/ml/train in queue team-a\n\n  ScalingLimitReached  0 of 2 workers fit.\n"
	got := explained(true)
	if got != sentences+"\nThere are no details: no nodes were considered, "+
		"or at least ten other workloads of the queue come first.\n" {
		t.Errorf("without details: got\n%s", got)
	}
	rc.Annotations[v1alpha1.DetailsAnnotation] = details
	if got := explained(false); got != sentences {
		t.Errorf("not verbose: got\n%s", got)
	}
	//nolint:dupword // columns of a table
	const want = sentences + `
Nodes for a pod with 2 GPUs, 1 CPU, at 12:00:00 UTC:
 NODES  EXAMPLE  FREE GPUS  GPUS  OBSTACLE        
   990  gpu-1    0          4     GPUs are in use 
    10  cpu-1    0          0     no GPUs         

Node groups that could provide more nodes:
 NODE GROUP  GPUS PER NODE  $/H     OBSTACLE             
 g5          4              $5.672  2 of at most 2 nodes 
`
	if got := explained(true); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestExplainNamesTheScheduler(t *testing.T) {
	spec := corev1.PodSpec{SchedulerName: corev1.DefaultSchedulerName}
	job := &batchv1.Job{ObjectMeta: metaOf("sweep", ""),
		Spec: batchv1.JobSpec{Selector: &metav1.LabelSelector{}, Template: corev1.PodTemplateSpec{Spec: spec}}}
	gang := &batchv1.Job{ObjectMeta: metaOf("gang", ""), Spec: job.Spec}
	gang.Annotations = map[string]string{v1alpha1.BatchMinMemberAnnotation: "2"}
	pod := &corev1.Pod{ObjectMeta: metaOf("sweep-1", ""), Spec: spec}
	pod.OwnerReferences = append(pod.OwnerReferences,
		*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job")))
	c := newFakeClient(t, []client.Object{job, gang, pod})
	for _, what := range []string{"job/sweep", "job/gang", "pod/sweep-1"} {
		_, err := statusesOf(t.Context(), withoutConfig(c), "ml", targetOf(t, what))
		if err == nil || !strings.Contains(err.Error(), "spec.schedulerName to capmgr") {
			t.Errorf("%s: got %v", what, err)
		}
	}
}
