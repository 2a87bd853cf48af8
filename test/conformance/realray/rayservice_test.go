package realray

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// serveConfig deploys online_inference.py with one GPU for each replica. The placeholder is for the number of replicas.
const serveConfig = `
applications:
- name: model
  import_path: online_inference:app
  deployments:
  - name: Model
    ray_actor_options: {num_cpus: 1, num_gpus: 1}
    health_check_timeout_s: 300
    %s
`

// newRayService returns a RayService with the priority of inference. replicas is a setting of Serve, in YAML.
func newRayService(spec rayv1.RayClusterSpec, replicas string) *rayv1.RayService {
	service := &rayv1.RayService{ObjectMeta: inTeamA("model"), Spec: rayv1.RayServiceSpec{
		RayClusterSpec: spec, ServeConfigV2: fmt.Sprintf(serveConfig, replicas), RayClusterDeletionDelaySeconds: new(int32(10)),
	}}
	service.Labels["priorityClassName"] = "inference"
	return service
}

// startRayService creates a RayService, waits until it accepts requests, and returns its RayCluster.
func (e *env) startRayService(t *testing.T, service *rayv1.RayService) *rayv1.RayCluster {
	t.Helper()
	must(t, e.Client.Create(t.Context(), service))
	e.await(t, "the RayService to be ready", func(ctx context.Context) (bool, error) {
		err := e.Client.Get(ctx, client.ObjectKeyFromObject(service), service)
		return meta.IsStatusConditionTrue(service.Status.Conditions, string(rayv1.RayServiceReady)), err
	})
	rc := &rayv1.RayCluster{}
	key := client.ObjectKey{Namespace: service.Namespace, Name: service.Status.ActiveServiceStatus.RayClusterName}
	must(t, e.Client.Get(t.Context(), key, rc))
	return rc
}

// predict sends a request to the Kubernetes Service of a RayService. The API server passes it on to one of the ready pods.
func (e *env) predict(ctx context.Context, service *rayv1.RayService, input int) (p prediction, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body, err := e.Kube.CoreV1().Services(service.Namespace).
		ProxyGet("http", service.Name+"-serve-svc", "serve", "/", map[string]string{"input": strconv.Itoa(input)}).DoRaw(ctx)
	if err == nil {
		err = json.Unmarshal(body, &p)
	}
	if err != nil || p.Output != 2*input {
		return p, errors.Join(fmt.Errorf("request %d got the answer %q", input, body), err)
	}
	return p, nil
}

// awaitNoReplicas waits until Serve has scaled the model to zero. Only Ray's dashboard tells that.
func (e *env) awaitNoReplicas(t *testing.T, service *rayv1.RayService) {
	t.Helper()
	e.await(t, "Serve to have no replicas", func(ctx context.Context) (bool, error) {
		var details struct {
			Applications map[string]struct {
				Deployments map[string]struct{ Replicas []struct{} }
			}
		}
		// The dashboard needs the last slash, which ProxyGet would remove.
		path := fmt.Sprintf("/api/v1/namespaces/%s/services/%s-head-svc:dashboard/proxy/api/serve/applications/", service.Namespace, service.Name)
		body, err := e.Kube.CoreV1().RESTClient().Get().AbsPath(path).DoRaw(ctx)
		if err == nil {
			err = json.Unmarshal(body, &details)
		}
		model, found := details.Applications["model"].Deployments["Model"]
		return found && len(model.Replicas) == 0, err
	})
}

// load keeps some requests to a RayService in flight, and never repeats one that fails.
type load struct {
	clients sync.WaitGroup
	stopped atomic.Bool

	mu      sync.Mutex
	answers []string // It has the name of the worker for each answer, in the order of their arrival.
	failure error
}

func (e *env) startLoad(t *testing.T, service *rayv1.RayService, clients int) *load {
	l := &load{}
	var input atomic.Int32
	service = service.DeepCopy()
	for range clients {
		l.clients.Go(func() {
			for !l.stopped.Load() {
				l.record(e.predict(t.Context(), service, int(input.Add(1))))
			}
		})
	}
	t.Cleanup(l.clients.Wait) // The context of the test has ended by then, which stops the clients.
	return l
}

func (l *load) record(p prediction, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.failure = errors.Join(l.failure, err)
		l.stopped.Store(true)
		return
	}
	l.answers = append(l.answers, p.Worker)
}

// result returns the number of answers of each worker so far, and the errors of all requests.
func (l *load) result() (map[string]int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	counts := map[string]int{}
	for _, worker := range l.answers {
		counts[worker]++
	}
	return counts, l.failure
}

// awaitAnswers waits until this many workers have answered. It fails as soon as a request does.
func (e *env) awaitAnswers(t *testing.T, l *load, workers int) {
	t.Helper()
	e.await(t, fmt.Sprintf("answers from %d workers", workers), func(context.Context) (bool, error) {
		counts, err := l.result()
		return len(counts) >= workers, err
	})
}

// stop waits for the requests that are in flight, and checks that no request has failed.
func (l *load) stop(t *testing.T) {
	t.Helper()
	l.stopped.Store(true)
	l.clients.Wait()
	counts, err := l.result()
	must(t, err)
	t.Logf("the workers answered these numbers of requests: %v", counts)
}
