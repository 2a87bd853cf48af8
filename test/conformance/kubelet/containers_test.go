//go:build linux

package kubelet

import (
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
	"github.com/capmgr/capmgr/test/fakes/fakekubelet"
)

// TestContainerStates lets containers fail on a real kubelet. capmgr must read the same errors there as from the fake kubelet.
func TestContainerStates(t *testing.T) {
	s, _ := startShellNode(t)
	emptyRegistry := httptest.NewServer(http.NotFoundHandler())
	defer emptyRegistry.Close()
	crashes := fakekubelet.Container{Crashes: math.MaxInt, CrashAfter: time.Second}
	cases := map[string]struct {
		fake   fakekubelet.Container
		change func(*corev1.PodSpec, *corev1.Container)
	}{
		"no-image": {fakekubelet.Container{LacksImage: true}, func(_ *corev1.PodSpec, c *corev1.Container) {
			c.Image, c.ImagePullPolicy = strings.TrimPrefix(emptyRegistry.URL, "http://")+"/ray:typo", corev1.PullAlways
		}},
		"no-secret": {fakekubelet.Container{LacksSecret: true}, func(_ *corev1.PodSpec, c *corev1.Container) {
			c.EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "token"}}}}
		}},
		"crashes": {crashes, func(_ *corev1.PodSpec, c *corev1.Container) { c.Command[2] = "sleep 3; exit 1" }},
		"exits": {crashes, func(p *corev1.PodSpec, c *corev1.Container) {
			p.RestartPolicy, c.Command[2] = corev1.RestartPolicyNever, "exit 1"
		}},
		"no-memory": {fakekubelet.Container{Crashes: math.MaxInt, OutOfMemory: true}, func(_ *corev1.PodSpec, c *corev1.Container) {
			c.Command[2] = "sleep 1; x=x; while :; do x=$x$x; done"
			c.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("32Mi")}
		}},
		"no-volume": {fakekubelet.Container{Pull: time.Hour}, func(p *corev1.PodSpec, c *corev1.Container) {
			p.Volumes = []corev1.Volume{{Name: "token", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: "token"}}}}
			c.VolumeMounts = []corev1.VolumeMount{{Name: "token", MountPath: "/token"}}
		}},
	}
	pods := map[string]*corev1.Pod{}
	for name, c := range cases {
		p := devicePod(name)
		pods[name], p.Spec.NodeName = p, nodeName
		c.change(&p.Spec, &p.Spec.Containers[0])
		if err := s.Client.Create(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { removePod(t, s, p) })
	}
	for name, p := range pods {
		faked := p.DeepCopy()
		cases[name].fake.SetStatus(faked, time.Now().Add(-time.Minute), time.Now())
		want := reading(faked)
		awaitFor(t, 3*time.Minute, name+" to be "+want, func() error {
			err := s.Client.Get(t.Context(), client.ObjectKeyFromObject(p), p)
			if got := reading(p); err == nil && got != want {
				err = fmt.Errorf("%s: %+v", got, p.Status.ContainerStatuses)
			}
			return err
		})
	}

	p := pods["crashes"]
	restarts, want := p.Status.ContainerStatuses[0].RestartCount, reading(p)
	awaitFor(t, 5*time.Minute, "two more restarts", func() error {
		err := s.Client.Get(t.Context(), client.ObjectKeyFromObject(p), p)
		if got := reading(p); got != want {
			t.Fatalf("within the crash loop, the pod is %s: %+v", got, p.Status.ContainerStatuses)
		}
		if n := p.Status.ContainerStatuses[0].RestartCount; err == nil && n < restarts+2 {
			err = fmt.Errorf("%d restarts", n)
		}
		return err
	})

	events := &corev1.EventList{}
	if err := s.Client.List(t.Context(), events, client.MatchingFields{"reason": containers.FailedMount}); err != nil {
		t.Fatal(err)
	}
	for _, event := range events.Items {
		var seen containers.Events
		seen.Add(&event)
		if e, _ := seen.SetupError(time.Now()); e.HoldsAt(time.Now()) {
			return
		}
	}
	t.Errorf("no event shows that the Secret of a volume is missing: %+v", events.Items)
}

// reading returns all that capmgr reads from the containers of a pod, except for the runtime's own words about an image.
func reading(p *corev1.Pod) string {
	e := containers.ErrorOf(p, time.Now()).PodError
	if e.Kind == snapshot.ImageError {
		e.Message = ""
	}
	return fmt.Sprintf("%s, error %v, exit %v, being created: %t", p.Status.Phase, e, containers.ExitOf(p), containers.IsBeingCreated(p))
}
