package ray

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func cluster(annotation string, autoscaled bool, groups ...rayv1.WorkerGroupSpec) *rayv1.RayCluster {
	rc := &rayv1.RayCluster{Spec: rayv1.RayClusterSpec{WorkerGroupSpecs: groups}}
	rc.ObjectMeta = metav1.ObjectMeta{Name: "c"}
	if annotation != "" {
		rc.Annotations = map[string]string{v1alpha1.MinReplicasAnnotation: annotation}
	}
	if autoscaled {
		rc.Spec.EnableInTreeAutoscaling = ptr.To(true)
	}
	return rc
}

func group(replicas, minimum, maximum *int32, hosts int32) rayv1.WorkerGroupSpec {
	return rayv1.WorkerGroupSpec{
		GroupName: "w", Replicas: replicas, MinReplicas: minimum, MaxReplicas: maximum, NumOfHosts: hosts,
	}
}

func TestGroups(t *testing.T) {
	type counts struct{ Min, Want int }
	n := func(v int32) *int32 { return &v }
	cases := map[string]struct {
		in   *rayv1.RayCluster
		want counts
	}{
		"minReplicas 0":                       {cluster("", false, group(n(4), n(0), n(10), 1)), counts{4, 4}},
		"minReplicas":                         {cluster("", false, group(n(4), n(2), n(10), 1)), counts{2, 4}},
		"minReplicas 0 with Ray's autoscaler": {cluster("", true, group(n(3), n(0), n(10), 1)), counts{0, 3}},
		"minReplicas with Ray's autoscaler":   {cluster("", true, group(n(3), n(1), n(10), 1)), counts{1, 3}},
		"replicas above maxReplicas":          {cluster("", false, group(n(9), n(1), n(5), 1)), counts{1, 5}},
		"replicas below minReplicas":          {cluster("", false, group(n(1), n(3), n(5), 1)), counts{3, 3}},
		"several hosts per replica":           {cluster("", false, group(n(2), n(1), n(5), 4)), counts{4, 8}},
		"annotation":                          {cluster("w=1", false, group(n(4), n(2), n(5), 1)), counts{1, 4}},
		"annotation above replicas":           {cluster("w=9", false, group(n(4), n(2), n(5), 1)), counts{4, 4}},
		"defaults of the CRD":                 {cluster("", false, group(n(2), nil, nil, 0)), counts{2, 2}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			groups, err := Groups(c.in, func(*corev1.Pod) snapshot.Resources { return snapshot.Resources{MilliCPU: 1} })
			if err != nil {
				t.Fatal(err)
			}
			if len(groups) != 2 || groups[0].Name != HeadGroup || groups[0].Min != 1 {
				t.Fatalf("got groups %+v, want the head first", groups)
			}
			if diff := cmp.Diff(c.want, counts{groups[1].Min, groups[1].Desired}); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// The API server adds requests to pods, but not to their templates.
func TestGroupsLimitsOnly(t *testing.T) {
	w := group(ptr.To[int32](4), nil, nil, 1)
	w.Template.Spec.Containers = []corev1.Container{{Resources: corev1.ResourceRequirements{
		Limits: corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("8"), v1alpha1.GPUResource: resource.MustParse("2"),
		},
		Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4")},
	}}}
	groups, err := Groups(cluster("", false, w), func(p *corev1.Pod) (r snapshot.Resources) {
		if len(p.Spec.Containers) > 0 {
			requests := p.Spec.Containers[0].Resources.Requests
			r.MilliCPU = requests.Cpu().MilliValue()
			r.MilliGPU = requests.Name(v1alpha1.GPUResource, resource.DecimalSI).MilliValue()
		}
		return r
	})
	if want := (snapshot.Resources{MilliCPU: 4000, MilliGPU: 2000}); err != nil || groups[1].Request != want {
		t.Errorf("got groups %+v and error %v, want requests %+v", groups, err, want)
	}
	if len(w.Template.Spec.Containers[0].Resources.Requests) != 1 {
		t.Error("the RayCluster was changed")
	}
}

// RayJobs with the deletion strategy DeleteWorkers suspend worker groups.
func TestGroupsSuspendedGroup(t *testing.T) {
	w := group(ptr.To[int32](4), ptr.To[int32](2), nil, 1)
	w.Suspend = ptr.To(true)
	groups, err := Groups(cluster("", false, w), func(*corev1.Pod) snapshot.Resources { return snapshot.Resources{} })
	if err != nil || groups[1].Min != 0 || groups[1].Desired != 0 {
		t.Errorf("got groups %+v and error %v, want no workers", groups, err)
	}
}

func TestGroupsInvalidAnnotation(t *testing.T) {
	for _, text := range []string{"w", "w=", "=1", "w=-1", "w=1,w=2", "other=1", "w=1,"} {
		_, err := Groups(cluster(text, false, group(ptr.To[int32](4), nil, nil, 1)), func(
			*corev1.Pod,
		) snapshot.Resources {
			return snapshot.Resources{}
		})
		if err == nil || !strings.Contains(err.Error(), v1alpha1.MinReplicasAnnotation) {
			t.Errorf("%q: got error %v, want one with the annotation", text, err)
		}
	}
}

func FuzzCounts(f *testing.F) {
	f.Add("w=1,x=2")
	f.Add("=,=")
	f.Fuzz(func(t *testing.T, text string) {
		m, err := ParseCounts(text)
		for name, n := range m {
			if err == nil && (name == "" || n < 0) {
				t.Errorf("ParseCounts(%q): got %q=%d", text, name, n)
			}
		}
	})
}

// Before there are pods, the containers that KubeRay adds must be known.
func TestAddedContainers(t *testing.T) {
	main := corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{container("ray", "1", "1Gi")}}}
	for name, test := range map[string]struct {
		change       func(*rayv1.RayJobSpec)
		head, worker string
	}{
		"none": {func(*rayv1.RayJobSpec) {}, "1", "1"},
		"autoscaler": {func(j *rayv1.RayJobSpec) {
			j.RayClusterSpec.EnableInTreeAutoscaling = ptr.To(true)
		}, "1500m", "1"},
		"submitter": {func(j *rayv1.RayJobSpec) { j.SubmissionMode = rayv1.SidecarMode }, "1500m", "1"},
		"history collector": {func(j *rayv1.RayJobSpec) {
			j.RayClusterSpec.HistoryServerOptions = &rayv1.HistoryServerOptions{
				CollectorOptions: &rayv1.CollectorOptions{},
			}
		}, "1050m", "1050m"},
		"resources of a user": {func(j *rayv1.RayJobSpec) {
			j.RayClusterSpec.HistoryServerOptions = &rayv1.HistoryServerOptions{
				CollectorOptions: &rayv1.CollectorOptions{Resources: &corev1.ResourceRequirements{
					Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2")}}},
			}
		}, "3", "3"},
	} {
		t.Run(name, func(t *testing.T) {
			job := &rayv1.RayJob{
				Spec: rayv1.RayJobSpec{
					RayClusterSpec: &rayv1.RayClusterSpec{HeadGroupSpec: rayv1.HeadGroupSpec{Template: main},
						WorkerGroupSpecs: []rayv1.WorkerGroupSpec{{GroupName: "w", Template: main}}},
				},
			}
			test.change(&job.Spec)
			rc := ClusterOf(job)
			for _, pod := range []struct {
				*corev1.Pod
				want string
			}{{HeadTemplate(rc), test.head}, {WorkerTemplate(rc, 0), test.worker}} {
				var sum resource.Quantity
				for _, c := range pod.Spec.Containers {
					sum.Add(c.Resources.Requests[corev1.ResourceCPU])
				}
				if sum.Cmp(resource.MustParse(pod.want)) != 0 {
					t.Errorf("a %s requests %s CPUs, want %s", pod.Labels[NodeTypeLabel], sum.String(), pod.want)
				}
			}
		})
	}
}
