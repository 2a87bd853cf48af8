package realray

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/test/fakes/fakekarpenter"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestNodeUpgrade lets all worker nodes of a RayService with three replicas drift while it is under load. They must be replaced by three
// new nodes. No request may fail, and two replicas must answer at all times.
//
// Without Ray's autoscaler, the service uses all GPUs that its queue allows. Its workers are ready long before their model has loaded, so
// going by readiness would cost a second replica. With the autoscaler, there is room for the worker that it adds as soon as another drains.
func TestNodeUpgrade(t *testing.T) {
	t.Run("plain", func(t *testing.T) { testNodeUpgrade(t, false, 3, "100") })
	t.Run("autoscaler", func(t *testing.T) { testNodeUpgrade(t, true, 5, "20") })
}

func testNodeUpgrade(t *testing.T, autoscaler bool, limit int, loadSeconds string) {
	e, karpenter := newKarpenterEnv(t)
	e.setGPUs(t, "team-a", limit, limit)
	spec := clusterSpec(t, autoscaler, 1, 5)
	workers := &spec.WorkerGroupSpecs[0]
	workers.Replicas = new(int32(3))
	workers.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "MODEL_LOAD_SECONDS", Value: loadSeconds}}
	service := newRayService(spec, "num_replicas: 3")
	e.startRayService(t, service)
	load := e.startLoad(t, service, 6)
	e.awaitAnswers(t, load, 3)
	old, err := e.poolNodes(t.Context())
	must(t, err)

	must(t, karpenter.ReleaseImage(t.Context()))
	bought := sets.New[string]()
	for moved := 1; moved <= 3; moved++ {
		e.await(t, fmt.Sprintf("%d new replicas to answer, and as many old nodes to be gone", moved), func(ctx context.Context) (bool, error) {
			nodes, err := e.poolNodes(ctx)
			bought = bought.Union(nodes.Difference(old))
			answers, failure := load.result()
			return len(answers) >= 3+moved && len(old.Difference(nodes)) >= moved, errors.Join(err, failure)
		})
	}
	load.stop(t)
	if len(bought) != 3 {
		t.Errorf("the nodes %v were replaced by %v", sets.List(old), sets.List(bought))
	}
	stayed := sets.New[string]()
	for _, p := range e.awaitRunningPods(t, client.MatchingLabels{"ray.io/node-type": "worker"}, 3) {
		stayed.Insert(p.Name)
	}
	for k, worker := range load.answers {
		if later := sets.New(load.answers[k+1:]...).Union(stayed); !later.Has(worker) {
			if serving := later.Intersection(sets.New(load.answers[:k]...)); len(serving) < 2 {
				t.Errorf("after the last answer of %s, only %v served", worker, sets.List(serving))
			}
		}
	}
}

// newKarpenterEnv returns an environment in which capmgr buys its nodes from a fake Karpenter.
func newKarpenterEnv(t *testing.T) (*env, *fakekarpenter.Operator) {
	t.Helper()
	options := stack.Options{Config: "testdata/karpenter/config.yaml", CRDs: []string{"../../fakes/fakekarpenter/crds.yaml"}}
	e := startCluster(t, current, options, patientHealthChecks)
	must(t, e.Apply(t.Context(), "testdata/karpenter/objects.yaml"))
	for _, role := range []string{"capmgr-karpenter", "kwok-node-classes"} {
		_, err := e.Kubectl(t.Context(), nil, "create", "clusterrolebinding", role, "--clusterrole="+role, "--user="+stack.ServiceAccount)
		must(t, err)
	}
	karpenter, err := fakekarpenter.NewOperator(e.Client, "testdata/karpenter/instance_types.json")
	must(t, err)
	var running sync.WaitGroup
	running.Go(func() { karpenter.Run(t.Context(), func(err error) { t.Log(err) }) })
	t.Cleanup(running.Wait)
	e.startManager(t)
	return e, karpenter
}

func (e *env) poolNodes(ctx context.Context) (sets.Set[string], error) {
	var nodes corev1.NodeList
	err := e.Client.List(ctx, &nodes, client.HasLabels{"karpenter.sh/nodepool"})
	names := sets.New[string]()
	for _, n := range nodes.Items {
		names.Insert(n.Name)
	}
	return names, err
}
