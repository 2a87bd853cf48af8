package fit

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// What the PodInfo of a pod copies from another one of the same class must equal what kube-scheduler computes.
func TestPodInfosEqualKubeScheduler(t *testing.T) {
	resized := func(p *corev1.Pod) {
		p.Status.ContainerStatuses = []corev1.ContainerStatus{
			{Name: "c", AllocatedResources: resourceList("cpu", "3", "memory", "1Gi")},
		}
	}
	apart := []podOption{withLabel("app", "web"), withAntiAffinity("app", "web", hostname)}
	infos := podInfos{}
	for _, pod := range []*snapshot.Pod{
		newPod("a"), newPod("b"), newPod("resized", resized),
		newPod("disk", withRequests("cpu", "1", "ephemeral-storage", "1Gi")),
		newPod("same-disk", withRequests("cpu", "1", "ephemeral-storage", "1Gi")),
		newPod("web-1", apart...), newPod("web-2", apart...),
		newPod("elsewhere", append(apart, withNamespace("other"))...),
	} {
		got, want := infos.get(pod), kubeSchedulerPodInfo(t, pod.Object)
		if got.Pod != pod.Object {
			t.Errorf("got the PodInfo of %[2]s, want %[1]s", pod.Name, got.Pod.Name)
		}
		if diff := cmp.Diff(want.CalculateResource(), got.CalculateResource()); diff != "" {
			t.Errorf("%s: resources, -want +got:\n%s", pod.Name, diff)
		}
		if got, want := describe(got.RequiredAntiAffinityTerms), describe(want.RequiredAntiAffinityTerms); got != want {
			t.Errorf("%s: anti-affinity %q, want %q", pod.Name, got, want)
		}
	}
	if len(infos) != 5 {
		t.Errorf("%d PodInfos were computed, want one for each of 5 kinds", len(infos))
	}
}

func kubeSchedulerPodInfo(t *testing.T, pod *corev1.Pod) *framework.PodInfo {
	t.Helper()
	info, err := framework.NewPodInfo(pod)
	if err != nil {
		t.Fatal(err)
	}
	return info
}

func describe(terms []fwk.AffinityTerm) (text string) {
	for _, t := range terms {
		text += termKey(t) + " by " + t.TopologyKey + "\n"
	}
	return text
}
