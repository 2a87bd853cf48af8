package context

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	queuev2 "github.com/kai-scheduler/KAI-scheduler/pkg/apis/scheduling/v2"
	"github.com/kai-scheduler/KAI-scheduler/pkg/apis/scheduling/v2alpha2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// initKubeConfig configures clients whose updates of queues reach capmgr in order with their other requests.
func initKubeConfig() error {
	config, err := clientcmd.BuildConfigFromFlags("", getKubeConfigPath())
	if err != nil {
		return err
	}
	config.QPS, config.Burst = 50, 300
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return orderedQueueUpdates{next} })
	kubeConfig = config
	return nil
}

// orderedQueueUpdates lets capmgr catch up before and after each update of a queue.
//
// A test closes a queue, creates two PodGroups and opens the queue again, so that both are scheduled together. Kubernetes does not order
// the watches of different kinds. KAI Scheduler rarely notices, because it decides only once per second.
type orderedQueueUpdates struct{ next http.RoundTripper }

func (o orderedQueueUpdates) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Method != http.MethodPut || !strings.Contains(request.URL.Path, "/queues/") {
		return o.next.RoundTrip(request)
	}
	if err := catchUp(request.Context()); err != nil {
		return nil, err
	}
	response, err := o.next.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if err := catchUp(request.Context()); err != nil {
		return nil, errors.Join(err, response.Body.Close())
	}
	return response, nil
}

// catchUp waits until capmgr has seen all earlier changes to Queues, PodGroups and pods. It creates one object of each kind, and capmgr
// can bind the pod only when all three have arrived.
func catchUp(ctx context.Context) (err error) {
	name := "marker-" + rand.String(10)
	meta := metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: name}
	unlimited := queuev2.QueueResource{Quota: 0, Limit: -1, OverQuotaWeight: 1}
	queue := &queuev2.Queue{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       queuev2.QueueSpec{Resources: &queuev2.QueueResources{GPU: unlimited, CPU: unlimited, Memory: unlimited}},
	}
	group := &v2alpha2.PodGroup{ObjectMeta: meta, Spec: v2alpha2.PodGroupSpec{Queue: name, MinMember: ptr.To[int32](1)}}
	pod := &corev1.Pod{
		ObjectMeta: meta,
		Spec:       corev1.PodSpec{SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "marker", Image: "pause"}}},
	}
	pod.Annotations = map[string]string{"pod-group-name": name}
	for _, object := range []client.Object{queue, group, pod} {
		if err := controllerClient.Create(ctx, object); err != nil {
			return fmt.Errorf("create the %T %s: %w", object, name, err)
		}
		defer func() { err = errors.Join(err, controllerClient.Delete(ctx, object, client.GracePeriodSeconds(0))) }()
	}
	err = wait.PollUntilContextTimeout(ctx, 20*time.Millisecond, 2*time.Minute, true, func(ctx context.Context) (bool, error) {
		err := controllerClient.Get(ctx, client.ObjectKeyFromObject(pod), pod)
		return pod.Spec.NodeName != "", err
	})
	if err != nil {
		return fmt.Errorf("wait until capmgr binds the pod %s: %w", name, err)
	}
	return nil
}
