package operators

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// comparisons lists workloads that are all named w. Once all pods of a workload run, the test evicts one pod with the
// role in the field evicted.
var comparisons = map[string]struct{ suite, manifest, evicted string }{
	"jobset-ready":    {"kubernetes", stagedJobSet("w", "Ready"), "worker"},
	"jobset-complete": {"kubernetes", stagedJobSet("w", "Complete"), "worker"},
	"jobset-in-order": {"kubernetes", jobSet + `metadata: {name: w}
spec:
  startupPolicy: {startupPolicyOrder: InOrder}
  replicatedJobs:
  - {name: a, replicas: 2, template: {spec: {template: POD(a)}}}
  - {name: b, template: {spec: {parallelism: 3, completions: 2, template: POD(b)}}}
  - {name: c, template: {spec: {template: POD(c)}}}`, "a"},
	"jobset-exclusive": {"kubernetes", jobSet + `metadata: {name: w, annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: test/rack}}
spec: {replicatedJobs: [{name: a, replicas: 2, template: {spec: {parallelism: 2, completions: 2, template: POD(a)}}}]}`, "a"},

	"lws-at-once": {"kubernetes", leaderWorkerSet + `metadata: {name: w}
spec: {replicas: 2, leaderWorkerTemplate: {size: 2, leaderTemplate: POD(leader), workerTemplate: POD(worker)}}`, "worker"},
	"lws-leader-ready": {"kubernetes", leaderWorkerSet + `metadata: {name: w}
spec: {startupPolicy: LeaderReady, leaderWorkerTemplate: {size: 3, leaderTemplate: POD(leader), workerTemplate: POD(worker)}}`, "worker"},
	"lws-no-restart": {"kubernetes", leaderWorkerSet + `metadata: {name: w}
spec: {leaderWorkerTemplate: {size: 3, restartPolicy: None, leaderTemplate: POD(leader), workerTemplate: POD(worker)}}`, "worker"},
	"lws-exclusive": {"kubernetes", leaderWorkerSet + `metadata:
  name: w
  annotations: {leaderworkerset.sigs.k8s.io/exclusive-topology: test/rack}
spec: {leaderWorkerTemplate: {size: 2, leaderTemplate: POD(leader), workerTemplate: POD(worker)}}`, "leader"},

	"mpi-staged": {"kubeflow", stagedMPIJob("w"), "launcher"},
	"mpi-at-once": {"kubeflow", mpiJob + `metadata: {name: w}
spec: {mpiReplicaSpecs: {Launcher: {template: POD(launcher)}, Worker: {replicas: 2, template: POD(worker)}}}`, "worker"},
	"trainer-deepspeed": {"kubeflow", trainJob("w"), "node"},
}

// TestSimulationCreatesPodsLikeTheOperators gives the same workload to the real cluster and to a simulated one. In both,
// it then binds one pod after the other, and both must have the same pods after each step. capmgr schedules none of them.
func TestSimulationCreatesPodsLikeTheOperators(t *testing.T) {
	t.Parallel()
	for name, test := range comparisons {
		t.Run(name, func(t *testing.T) {
			belongsTo(t, test.suite)
			c := newComparison(newTeam(t, "like-"+name, 0, 1), test.manifest)
			c.runAllPods()
			c.evict(test.evicted)
			c.runAllPods()
		})
	}
}

// comparison is a workload in the real cluster and in a simulated one.
type comparison struct {
	*team
	world    *simulate.World
	manifest *unstructured.Unstructured
	node     string // All pods run on this node. Nothing checks that they fit.
	steps    int
}

func newComparison(m *team, manifest string) *comparison {
	m.t.Helper()
	m.scheduler = corev1.DefaultSchedulerName
	c := &comparison{team: m, manifest: m.parse(manifest), node: m.name + "-0-0"}
	c.manifest.SetLabels(nil)
	var err error
	c.world, err = simulate.New(&v1alpha1.Config{}, nil, time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC))
	m.check(err)
	node, err := cluster.Kube.CoreV1().Nodes().Get(m.t.Context(), c.node, metav1.GetOptions{})
	m.check(err)
	c.world.PutNode(node)

	simulated := c.manifest.DeepCopy()
	if simulated.GetKind() == kinds.TrainJob.Kind {
		simulated, err = kinds.JobSetOf(simulated, []*unstructured.Unstructured{m.installRuntime("deepspeed_distributed.yaml", "")})
		m.check(err)
	}
	m.check(c.world.Create(simulated))
	m.submit(c.manifest.DeepCopy())
	return c
}

// runAllPods binds the pods one by one. Whenever no pod is pending, it finishes the pods that later stages are waiting
// for.
func (c *comparison) runAllPods() {
	c.t.Helper()
	for {
		actual, simulated := c.compare()
		if k := slices.IndexFunc(simulated, func(p *corev1.Pod) bool { return p.Spec.NodeName == "" }); k >= 0 {
			c.bind(actual[k], c.node)
			bound := simulated[k].DeepCopy()
			bound.Spec.NodeName = c.node
			c.world.PutPod(bound)
			continue
		}
		if c.world.NextChange().IsZero() {
			return
		}
		c.world.Advance(c.world.Now.Add(controlplane.AwaitedRuntime))
		for k, p := range simulated {
			if now := store.ByUID[*corev1.Pod](c.world.Objects, p.UID); now != nil && phaseOf(now) != phaseOf(p) {
				c.finish(actual[k])
			}
		}
	}
}

// evict evicts the last pod of a role, and lets the simulation run until the pods have terminated.
func (c *comparison) evict(role string) {
	c.t.Helper()
	actual, simulated := c.compare()
	last := 0
	for k, p := range simulated {
		if p.Labels["role"] == role {
			last = k
		}
	}
	c.check(cluster.Kube.CoreV1().Pods(c.name).EvictV1(c.t.Context(), &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{
		Namespace: c.name, Name: actual[last].Name,
	}}))
	c.world.Evict(simulated[last], false)
	for next := c.world.NextChange(); !next.IsZero(); next = c.world.NextChange() {
		c.world.Advance(next)
	}
}

// compare waits until the real cluster has the same pods as the simulated one, and returns both in the same order.
func (c *comparison) compare() (actual, simulated []*corev1.Pod) {
	c.t.Helper()
	c.awaitOperator()
	simulated = slices.DeleteFunc(c.world.Pods(), func(p *corev1.Pod) bool { return !isPresent(p) })
	want := describe(simulated)
	c.eventually(func(context.Context) error {
		actual = c.pods("w-")
		if got := describe(actual); got != want {
			return fmt.Errorf("in step %d, the operator has\n%s\nand the simulation has\n%s", c.steps, got, want)
		}
		return nil
	})
	return actual, simulated
}

// awaitOperator waits until the operator has created the first pod of another workload. It has then had its turn to react
// to earlier changes, so a pod that it creates sooner than the simulation does not go unnoticed.
func (c *comparison) awaitOperator() {
	c.t.Helper()
	c.steps++
	probe := c.manifest.DeepCopy()
	probe.SetName(fmt.Sprintf("probe%d", c.steps))
	c.submit(probe)
	c.eventually(func(context.Context) error {
		if len(c.pods(probe.GetName()+"-")) == 0 {
			return fmt.Errorf("%s has no pods", probe.GetName())
		}
		return nil
	})
	c.remove(probe)
}

// describe sorts pods, and returns a line for each with what matters to a scheduler.
func describe(pods []*corev1.Pod) string {
	line := func(p *corev1.Pod) string {
		gpus := p.Spec.Containers[0].Resources.Limits[v1alpha1.GPUResource]
		text := fmt.Sprintf("%s %s, with %s GPU and the node selector %v", p.Labels["role"], phaseOf(p), &gpus, p.Spec.NodeSelector)
		if index, isOfJobSet := p.Labels["jobset.sigs.k8s.io/job-index"]; isOfJobSet {
			text += fmt.Sprintf(", of %s %s", metav1.GetControllerOf(p).Kind, index)
		}
		if a := p.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
			text += ", away from other pods"
		}
		return text
	}
	slices.SortStableFunc(pods, func(a, b *corev1.Pod) int { return strings.Compare(line(a), line(b)) })
	var lines []string
	for _, p := range pods {
		lines = append(lines, line(p))
	}
	return strings.Join(lines, "\n")
}
