package realray

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/stack"
)

const shardedConfig = `
applications:
- name: model
  import_path: sharded_model:app
  deployments:
  - name: Model
    ray_actor_options: {num_cpus: 1}
    placement_group_bundles: [{CPU: 1, GPU: 1}, {GPU: 1}, {GPU: 1}]
    health_check_timeout_s: 300
`

var workerLabels = client.MatchingLabels{"ray.io/node-type": "worker"}

// TestShardedReplicaSurvives checks that no request fails when a replica on three workers loses the node of a mere shard. The oldest Ray
// does not move replicas off a draining worker.
func TestShardedReplicaSurvives(t *testing.T) {
	s := mixedStage(t, current)
	spec := s.cluster(t, 1)
	spec.WorkerGroupSpecs[0].MaxReplicas = new(int32(6))
	service := newRayService(spec, "")
	service.Spec.ServeConfigV2, service.Labels[queueLabel] = shardedConfig, "team-d"
	s.setGPUs(t, "team-d", 6, 6)
	s.startRayService(t, service)
	load := s.startLoad(t, service, 2)
	s.awaitAnswers(t, load, 1)
	answers, err := load.result()
	must(t, err)
	shards := slices.DeleteFunc(s.awaitRunningPods(t, workerLabels, 3), func(p corev1.Pod) bool { return answers[p.Name] > 0 })
	s.interruptWorker(t, &shards[0])()
	s.awaitAnswers(t, load, 2)
	load.stop(t)
}

// TestSuccessorIsBoughtAtTheNotice interrupts a job that has to be suspended, and whose drain takes all of the notice.
func TestSuccessorIsBoughtAtTheNotice(t *testing.T) {
	s := mixedStage(t, oldest)
	job := s.job(t, 2, "python -m guesses "+s.storage+" counts_gpus")
	job.Annotations = map[string]string{v1alpha1.ExpectedRuntimeAnnotation: "1h"}
	must(t, s.Client.Create(t.Context(), job))
	s.awaitWork(t, job, 2)
	cluster := job.Status.RayClusterName
	awaitEnd := s.interruptWorker(t, &s.awaitRunningPods(t, workerLabels, 2)[0])
	s.awaitJob(t, job, "a third node", func() bool { return s.launched(t, fakeaws.Spot)+s.launched(t, fakeaws.OnDemand) > 2 })
	if job.Spec.Suspend || job.Status.RayClusterName != cluster {
		t.Error("the node was bought only after the drain")
	}
	awaitEnd()
	s.write(t, "finish", "")
	s.awaitSuccess(t, job)
}

// mixedStage returns a stage on which team-a may buy both on-demand and Spot nodes.
func mixedStage(t *testing.T, ray release) stage {
	t.Helper()
	aws := stack.AWSConfig()
	aws.Delays.Launch, aws.Delays.Ready = fakeaws.For(2*time.Second), fakeaws.For(10*time.Second)
	group := aws.Groups[0]
	group.Name, group.CapacityType = "g5-xlarge-spot", fakeaws.Spot
	aws.InterruptionQueue, aws.Groups = "capmgr", append(aws.Groups, group)
	e := startCluster(t, ray, stack.Options{Config: "testdata/mixed.yaml", AWS: aws})
	e.startManager(t)
	return stage{e, story{ray, true, spot}}
}

// launched counts the instances of one kind that have ever been launched.
func (e *env) launched(t *testing.T, kind string) int {
	t.Helper()
	instances, err := e.AWS.Instances(t.Context())
	must(t, err)
	return len(slices.DeleteFunc(instances, func(i fakeaws.Instance) bool { return i.CapacityType != kind }))
}
