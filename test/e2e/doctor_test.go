package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cli/doctor"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestDoctor runs the command against deploy/kind as it is shipped, and then after one mistake of each kind.
func TestDoctor(t *testing.T) {
	inParallel(t)
	s := startGuideEnv(t)
	manager, err := s.LaunchManager(t.Context(), stack.ManagerProcess)
	if err != nil {
		t.Fatal(err)
	}
	if err := manager.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	eventually(t, time.Minute, "doctor to find nothing", func(ctx context.Context) (bool, string, error) {
		out, errOut, status, err := s.Capmgr(ctx, "doctor", "--config", s.ConfigPath())
		clean := status == 0
		if kubernetesMinor(t) < 36 { // capmgr cannot get the tokens of Ray heads
			clean = strings.Count(out, "warning ") == 1 && strings.Contains(out, "warning  tokens of Ray heads")
		}
		return clean && !strings.Contains(out, "error") &&
			strings.Contains(out, "ok       Auto Scaling groups\n"), out + errOut, err
	})

	if err := manager.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.makeMistakes(t)
	path, err := filepath.Abs("testdata/doctor.yaml")
	if err != nil {
		t.Fatal(err)
	}
	expected := []string{
		"crd/capacityrequests.capmgr.io: is not installed",
		"serviceaccount/capmgr: may not create pods/binding",
		"lease/capmgr: no manager is running",
		"priorityclass/inference: does not exist",
		"validatingadmissionpolicybinding/capmgr-queues: does not exist",
		"queue/everybody: is the defaultQueue",
		"queue/orphan: its parent gone does not exist",
		"deployment/kuberay-operator in namespace default: " +
			"uses the batch scheduler kai-scheduler beside capmgr's webhook",
		"mutatingwebhookconfiguration/capmgr: does not exist",
		"deployment/kai-scheduler-default in namespace default: schedules pods with the scheduler name kai-scheduler",
		"has neither allocatable nvidia.com/gpu nor a ResourceSlice",
		"have the taint example.com/starting",
		"serviceaccount/capmgr: its annotation eks.amazonaws.com/role-arn names the account 111122223333 of the " +
			"example",
		`auto scaling group "missing" does not exist in us-east-1`,
		`auto scaling group "shared" is tagged k8s.io/cluster-autoscaler/enabled`,
		"autoscalinggroup/careless: does not propagate the tags capmgr.io/cluster=kind-capmgr, capmgr.io/managed=true",
		"autoscalinggroup/careless: its launch template lacks the tags",
		"autoscalinggroup/careless: new instances have no scale-in protection",
		"autoscalinggroup/careless: 1 of its instances have no scale-in protection",
		"autoscalinggroup/careless: its maximum size is 2, and maxNodes is 4",
		"autoscalinggroup/careless: its minimum size is 1, and minNodes is 0",
		"autoscalinggroup/careless: your AWS credentials may not launch its instances",
	}
	eventually(t, time.Minute, "doctor to find every mistake", func(ctx context.Context) (bool, string, error) {
		out, errOut, status, err := s.Capmgr(ctx, "doctor", "--config", path, "-o", "json")
		var report doctor.Report
		if status != 1 || json.Unmarshal([]byte(out), &report) != nil {
			return false, fmt.Sprintf("status %d: %s%s", status, out, errOut), err
		}
		missing := missingFindings(expected, report)
		return len(missing) == 0, fmt.Sprintf("not found: %s; found: %s", strings.Join(missing, "; "), out), err
	})
}

// missingFindings returns the expected texts that do not appear in any finding with a remedy.
func missingFindings(expected []string, r doctor.Report) []string {
	return slices.DeleteFunc(slices.Clone(expected), func(text string) bool {
		return slices.ContainsFunc(r.Findings, func(f doctor.Finding) bool {
			return f.Remedy != "" && strings.Contains(f.Object+": "+f.Message, text)
		})
	})
}

// startGuideEnv starts a cluster with deploy/kind but without a manager, and performs the additional steps that the
// guides require.
func startGuideEnv(t *testing.T) *testEnv {
	t.Helper()
	aws := stack.AWSConfig()
	for k := range aws.Groups {
		aws.Groups[k].ProtectNewInstances, aws.Groups[k].SuspendedProcesses = true, []string{"AZRebalance"}
	}
	aws.Groups = append(aws.Groups,
		fakeaws.GroupConfig{
			Name: "shared", InstanceType: "g5.xlarge", Zone: "us-east-1a",
			Max: 1, Tags: map[string]string{tags.ClusterAutoscaler: "true"},
		},
		fakeaws.GroupConfig{Name: "careless", InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 2,
			Taints: []corev1.Taint{{Key: "example.com/starting", Effect: corev1.TaintEffectNoSchedule}}})
	aws.Faults = []fakeaws.Fault{{Kind: fakeaws.NoGPUs, Group: "careless"}}
	started, err := stack.Start(t.Context(), stack.Options{Dir: filepath.Join(t.TempDir(), "stack"), AWS: aws})
	if err != nil {
		t.Fatal(err)
	}
	s := &testEnv{Stack: started, end: func() {}}
	t.Cleanup(func() {
		if err := s.stop(); err != nil {
			t.Errorf("stop the stack: %v", err)
		}
	})
	if err := s.AddNode(t.Context(), "cpu-1", "64", "256Gi", 0); err != nil {
		t.Fatal(err)
	}
	// The operator runs as a process. This is its Deployment in deploy/kind.
	operator := deploymentOn("cpu-1", "kuberay-operator", "quay.io/kuberay/operator:v1.8.0")
	operator.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "RAYJOB_STATUS_CHECK_TIMEOUT_SECONDS", Value: "3600"}}
	s.create(t, operator)
	plugin := podLabels("device-plugin")
	s.create(t, &appsv1.DaemonSet{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-system", Name: "device-plugin"}, Spec: appsv1.DaemonSetSpec{
			Selector: &metav1.LabelSelector{MatchLabels: plugin},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: plugin}, Spec: corev1.PodSpec{
				NodeSelector: map[string]string{"nvidia.com/gpu.present": "true"},
				Containers: []corev1.Container{
					{Name: "nvidia-device-plugin-ctr", Image: "nvcr.io/nvidia/k8s-device-plugin:v0.17.1"},
				}}}},
	})
	if err := s.EnforcePolicies(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

func podLabels(name string) map[string]string { return map[string]string{"app": name} }

// deploymentOn returns a Deployment whose pods run on a node, because no kube-scheduler runs here.
func deploymentOn(node, name, image string, args ...string) *appsv1.Deployment {
	return &appsv1.Deployment{ObjectMeta: objectMeta("default", name), Spec: appsv1.DeploymentSpec{
		Replicas: ptr.To[int32](1), Selector: &metav1.LabelSelector{MatchLabels: podLabels(name)},
		Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: podLabels(name)}, Spec: corev1.PodSpec{
			NodeName: node, Containers: []corev1.Container{{Name: name, Image: image, Args: args}}}}}}
}

// makeMistakes makes the mistakes that are not in testdata/doctor.yaml.
func (s *testEnv) makeMistakes(t *testing.T) {
	t.Helper()
	s.remove(t, &schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: "inference"}})
	s.remove(t, &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "capmgr-manager-write"}})
	s.create(t, &queuev2.Queue{
		ObjectMeta: metav1.ObjectMeta{Name: "orphan"},
		Spec:       queuev2.QueueSpec{ParentQueue: "gone", Resources: cpuLimit(1000)},
	})
	s.create(t, deploymentOn("cpu-1", "kai-scheduler-default", "ghcr.io/nvidia/kai-scheduler/scheduler:v0.9.0",
		"--scheduler-name=kai-scheduler"))
	for _, args := range [][]string{
		{"delete", "crd", "capacityrequests.capmgr.io"},
		{"delete", "validatingadmissionpolicybinding", "capmgr-queues"},
		{"delete", "mutatingwebhookconfiguration", "capmgr"},
		{"patch", "deployment", "kuberay-operator", "--type=json",
			`--patch=[{"op": "add", "path": "/spec/template/spec/containers/0/args", "value": ["--batch-scheduler=kai-scheduler"]}]`},
		{"-n", "capmgr-system", "annotate", "serviceaccount", "capmgr",
			"eks.amazonaws.com/role-arn=arn:aws:iam::111122223333:role/capmgr"},
	} {
		if _, err := s.Kubectl(t.Context(), nil, args...); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.AWS.ChangeGroup(t.Context(), "careless", fakeaws.GroupChange{Min: ptr.To(1)}); err != nil {
		t.Fatal(err)
	}
	_, err := s.AWS.Inject(t.Context(), fakeaws.Fault{
		Kind: fakeaws.Refuse, Service: "ec2", Operation: "CreateFleet", Code: "UnauthorizedOperation",
	})
	if err != nil {
		t.Fatal(err)
	}
}
