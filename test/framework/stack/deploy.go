package stack

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// deploy applies the manifests of the chart, and the queues of an example in deploy/. It leaves out the Deployment, because the manager
// runs as a local process with the same service account. It also leaves the webhook to installWebhook, because the API server cannot reach
// Services here.
func (s *Stack) deploy(ctx context.Context, example string) error {
	served, err := s.servedKinds()
	if err != nil {
		return err
	}
	manifests, err := s.Manifests(func(kind string) bool {
		return served[kind] && !isPolicy(kind) && !slices.Contains([]string{
			"CustomResourceDefinition", "Deployment", "Job", "MutatingWebhookConfiguration",
		}, kind)
	})
	if err != nil {
		return err
	}
	queues, err := os.ReadFile(filepath.Join(s.Root, "deploy", example, "queues.yaml"))
	if err != nil {
		return err
	}
	if err := s.ApplyText(ctx, manifests+separator+defaultQueue+separator+string(queues)); err != nil {
		return err
	}
	return s.NewToken(ctx)
}

// defaultQueue is what the Job capmgr-default-queue creates. No kubelet runs that Job here.
const defaultQueue = `apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: default}
spec:
  resources:
    gpu: {quota: 0, limit: -1, overQuotaWeight: 1}
    cpu: {quota: -1, limit: -1, overQuotaWeight: 1}
    memory: {quota: -1, limit: -1, overQuotaWeight: 1}`

// servedKinds returns the kinds that the API server serves. Helm leaves out the kinds that an older API server does not know, but
// deploy/capmgr.yaml contains all of them.
func (s *Stack) servedKinds() (map[string]bool, error) {
	_, lists, err := s.Kube.Discovery().ServerGroupsAndResources()
	if err != nil {
		return nil, fmt.Errorf("discover the kinds of the API: %w", err)
	}
	served := map[string]bool{}
	for _, l := range lists {
		for _, r := range l.APIResources {
			served[r.Kind] = true
		}
	}
	return served, nil
}

const separator = "\n---\n"

var kindLine = regexp.MustCompile(`(?m)^kind: (\w+)$`)

// Manifests returns the objects of deploy/capmgr.yaml whose kind is selected.
func (s *Stack) Manifests(selected func(kind string) bool) (string, error) {
	text, err := os.ReadFile(filepath.Join(s.Root, "deploy", "capmgr.yaml"))
	if err != nil {
		return "", err
	}
	return selectKinds(text, selected)
}

// enforcedValue matches a value that depends on policies.enforce. The chart writes the other value into a comment behind it.
var enforcedValue = regexp.MustCompile(`(?m): [^#\n]* # (.*) if the rules are enforced$`)

// EnforcePolicies applies the admission policies as with the chart value policies.enforce=true. Like deploy/upgrade.sh, it does without Helm,
// which make test would need minutes to compile.
func (s *Stack) EnforcePolicies(ctx context.Context) error {
	policies, err := s.Manifests(isPolicy)
	if err != nil {
		return err
	}
	if !enforcedValue.MatchString(policies) {
		return errors.New("deploy/capmgr.yaml lacks the comments with the values that enforce the policies")
	}
	return s.ApplyText(ctx, enforcedValue.ReplaceAllString(policies, ": $1"))
}

// render renders the chart with one value, such as policies.enforce=true, and returns the objects whose kind is selected.
func (s *Stack) render(ctx context.Context, value string, selected func(kind string) bool) (string, error) {
	//nolint:gosec // Helm with the chart of this repository
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, "helm"), "template", "capmgr",
		filepath.Join(s.Root, "deploy", "chart"), "--namespace=capmgr-system", "--set="+value)
	text, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("render the chart: %w", err)
	}
	return selectKinds(text, selected)
}

// selectKinds returns the manifests whose kind is selected.
func selectKinds(text []byte, selected func(kind string) bool) (string, error) {
	var found []string
	for _, manifest := range strings.Split(string(text), separator) {
		if kind := kindLine.FindStringSubmatch(manifest); kind != nil && selected(kind[1]) {
			found = append(found, manifest)
		}
	}
	if len(found) == 0 {
		return "", errors.New("the manifests of capmgr have none of the kinds")
	}
	return strings.Join(found, separator), nil
}

// isPolicy reports whether a kind is an admission policy or its binding.
func isPolicy(kind string) bool { return strings.HasPrefix(kind, "ValidatingAdmissionPolicy") }

// ApplyText applies manifests with strict validation.
func (s *Stack) ApplyText(ctx context.Context, manifests string) error {
	_, err := s.Kubectl(ctx, strings.NewReader(manifests),
		"apply", "--server-side", "--force-conflicts", "--validate=strict", "-f", "-")
	return err
}

// AddNode creates a node outside of all node groups, and waits until KWOK has made it ready.
func (s *Stack) AddNode(ctx context.Context, name, cpu, memory string, gpus int64) error {
	resources := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory),
		corev1.ResourcePods: resource.MustParse("110"), corev1.ResourceEphemeralStorage: resource.MustParse("100Gi"),
	}
	if gpus > 0 {
		resources["nvidia.com/gpu"] = *resource.NewQuantity(gpus, resource.DecimalSI)
	}
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{
			corev1.LabelHostname: name, corev1.LabelOSStable: "linux", corev1.LabelArchStable: "amd64",
			corev1.LabelTopologyZone: "us-east-1a", corev1.LabelInstanceTypeStable: "local"},
			// In deploy/kind, KWOK selects its nodes by this annotation.
			Annotations: map[string]string{"kwok.x-k8s.io/node": "fake"}},
		Status: corev1.NodeStatus{Capacity: resources, Allocatable: resources},
	}
	if _, err := s.Kube.CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("create node %s: %w", name, err)
	}
	return poll(ctx, "node "+name+" to be Ready", func(ctx context.Context) (bool, error) {
		n, err := s.Kube.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return false, err
		}
		return nodeReady(n), nil
	})
}

func nodeReady(n *corev1.Node) bool {
	for _, c := range n.Status.Conditions {
		if c.Type == corev1.NodeReady {
			return c.Status == corev1.ConditionTrue
		}
	}
	return false
}
