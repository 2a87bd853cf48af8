package realray

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// disturbance is the way in which a program loses one of its GPUs.
type disturbance string

const (
	inference disturbance = "inference" // Non-preemptible work of the same queue takes it.
	reclaim   disturbance = "reclaim"   // Another queue takes it back.
	spot      disturbance = "spot"      // The cloud takes its node.
)

// story says on what a program runs, and what happens to it.
type story struct {
	ray         release
	autoscaler  bool
	disturbance disturbance
}

// stage is the environment of a story.
type stage struct {
	*env
	story
}

// play runs a test for each story, with a name such as oldest-autoscaler-inference.
func play(t *testing.T, test func(*testing.T, stage), stories ...story) {
	for _, s := range stories {
		kind := map[bool]string{true: "autoscaler", false: "plain"}[s.autoscaler]
		t.Run(fmt.Sprintf("%s-%s-%s", s.ray, kind, s.disturbance), func(t *testing.T) {
			test(t, stage{startEnv(t, s.ray, s.disturbance == spot), s})
		})
	}
}

// cluster provides exactly as many GPUs as a cluster with these workers needs, and returns its spec. As in KubeRay's samples, the minimum
// is one worker, and the pods have the default grace period.
func (s stage) cluster(t *testing.T, workers int32) rayv1.RayClusterSpec {
	t.Helper()
	if s.disturbance != spot {
		for k := range workers {
			s.addFreeGPU(t, fmt.Sprint("gpu-", k))
		}
	}
	spec := clusterSpec(t, s.autoscaler, 1, workers)
	spec.RayVersion = s.ray.version()
	spec.WorkerGroupSpecs[0].Replicas = &workers
	spec.WorkerGroupSpecs[0].Template.Spec.TerminationGracePeriodSeconds = nil
	spec.HeadGroupSpec.Template.Spec.TerminationGracePeriodSeconds = nil
	return spec
}

// metadata puts a workload into a queue that can buy nodes only if the story is about Spot nodes.
func (s stage) metadata(name string) metav1.ObjectMeta {
	meta := inTeamA(name)
	if s.disturbance != spot {
		meta.Labels[queueLabel] = "team-b"
	}
	return meta
}

// job returns a RayJob with KubeRay's defaults: it has a submitter, no retries, and no shutdownAfterJobFinishes.
func (s stage) job(t *testing.T, workers int32, entrypoint string) *rayv1.RayJob {
	t.Helper()
	return &rayv1.RayJob{ObjectMeta: s.metadata("job"), Spec: rayv1.RayJobSpec{Entrypoint: entrypoint, RayClusterSpec: new(s.cluster(t, workers))}}
}

// disturb begins to take a GPU away. The returned function waits until that has happened, and makes sure that there are enough GPUs again.
func (s stage) disturb(t *testing.T) (awaitEnd func()) {
	t.Helper()
	switch s.disturbance {
	case spot:
		return s.interrupt(t)
	case reclaim:
		s.setGPUs(t, "team-b", 1, 4)
		s.createOtherJob(t, "team-d", "train")
	case inference:
		s.createOtherJob(t, "team-b", "inference")
	}
	began := time.Now()
	return func() {
		s.awaitOtherJob(t)
		t.Logf("the other job got its GPU after %s", time.Since(began).Round(time.Second))
		_, err := s.Kubectl(t.Context(), nil, "delete", "job", "other")
		must(t, err)
	}
}

// interrupt gives the node of a worker its notice of two minutes. It also adds a node, because capmgr avoids a pool after an interruption.
func (s stage) interrupt(t *testing.T) (awaitEnd func()) {
	t.Helper()
	var workers corev1.PodList
	must(t, s.Client.List(t.Context(), &workers, client.MatchingLabels{"ray.io/node-type": "worker"}))
	s.addFreeGPU(t, "spare")
	return s.interruptWorker(t, &workers.Items[0])
}

func (s stage) interruptWorker(t *testing.T, victim *corev1.Pod) (awaitEnd func()) {
	t.Helper()
	instances, err := s.AWS.Instances(t.Context())
	must(t, err)
	k := slices.IndexFunc(instances, func(i fakeaws.Instance) bool { return i.NodeName == victim.Spec.NodeName })
	if k < 0 {
		t.Fatalf("the worker %s runs on no instance", victim.Name)
	}
	must(t, s.AWS.Interrupt(t.Context(), instances[k].ID, 2*time.Minute))
	return func() {
		s.await(t, "the interrupted worker to be gone", func(ctx context.Context) (bool, error) {
			err := s.Client.Get(ctx, client.ObjectKeyFromObject(victim), victim)
			return err != nil, client.IgnoreNotFound(err)
		})
	}
}

// files returns the files in the shared storage that match a pattern.
func (e *env) files(pattern string) []string {
	paths, _ := filepath.Glob(filepath.Join(e.storage, pattern))
	return paths
}

// write creates a file in the shared storage.
func (e *env) write(t *testing.T, name string, content any) {
	t.Helper()
	must(t, os.WriteFile(filepath.Join(e.storage, name), fmt.Append(nil, content), 0o600))
}
