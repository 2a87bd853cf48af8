package operators

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

const (
	// teamLabel is on the nodes of a team, and rackLabel divides them.
	teamLabel, rackLabel = "test/team", "test/rack"
	// patience is how long a test waits for one condition. It leaves room for a busy machine, and for the back-off of the Job
	// controller.
	patience = 5 * time.Minute
)

// team is the part of the cluster that belongs to one test: a namespace and a queue with the same name, and some nodes.
type team struct {
	t    *testing.T
	name string
	// scheduler is the scheduler name in the pod templates of the manifests.
	scheduler string
}

// newTeam creates a team whose queue has a quota and a limit of some GPUs. It gets a rack for each further argument, with
// that many nodes of one GPU.
func newTeam(t *testing.T, name string, gpus int, racks ...int) *team {
	t.Helper()
	m := &team{t: t, name: name, scheduler: "capmgr"}
	t.Cleanup(m.logAfterFailure)
	m.create(`{apiVersion: v1, kind: Namespace, metadata: {name: TEAM}}`)
	m.create(fmt.Sprintf(`{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: TEAM}, spec: {resources: {
  gpu: {quota: %d, limit: %[1]d}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}}}`, gpus))
	for rack, nodes := range racks {
		for k := range nodes {
			node := fmt.Sprintf("%s-%d-%d", name, rack, k)
			m.check(cluster.AddNode(t.Context(), node, "8", "32Gi", 1))
			labels := fmt.Appendf(nil, `{"metadata": {"labels": {%q: %q, %q: "%[2]s-%[4]d"}}}`, teamLabel, name, rackLabel, rack)
			_, err := cluster.Kube.CoreV1().Nodes().Patch(t.Context(), node, types.MergePatchType, labels, metav1.PatchOptions{})
			m.check(err)
		}
	}
	return m
}

// setLimit changes the quota and the limit of the team's queue.
func (m *team) setLimit(gpus int) {
	m.t.Helper()
	m.patch(m.parse(`{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: TEAM}}`),
		fmt.Sprintf("spec: {resources: {gpu: {quota: %d, limit: %[1]d}}}", gpus))
}

func (m *team) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// eventually waits until a function returns no error.
func (m *team) eventually(try func(ctx context.Context) error) {
	m.t.Helper()
	var last error
	if wait.PollUntilContextTimeout(m.t.Context(), 500*time.Millisecond, patience, true, func(context.Context) (bool, error) {
		last = try(m.t.Context())
		return last == nil, nil
	}) != nil {
		m.t.Fatalf("after %s: %v", patience, last)
	}
}

var podTemplate = regexp.MustCompile(`POD\(([\w-]+)(?:, ([\w-]+))?\)`)

// parse returns the object of a manifest. In its text, TEAM stands for the name of the team, QUEUE for its queue label, and
// POD(ROLE) or POD(ROLE, SCHEDULER) for the template of a pod with one GPU.
func (m *team) parse(manifest string) *unstructured.Unstructured {
	m.t.Helper()
	restartPolicy := "Never"
	if strings.Contains(manifest, "kind: LeaderWorkerSet") || strings.Contains(manifest, "kind: Deployment") {
		restartPolicy = "Always"
	}
	manifest = podTemplate.ReplaceAllStringFunc(manifest, func(text string) string {
		arguments := podTemplate.FindStringSubmatch(text)
		return fmt.Sprintf(`{metadata: {labels: {role: %s}}, spec: {schedulerName: %q, restartPolicy: %s, nodeSelector: {%s: TEAM}, `+
			`containers: [{name: node, image: example, resources: {limits: {nvidia.com/gpu: 1}}}]}}`,
			arguments[1], cmp.Or(arguments[2], m.scheduler), restartPolicy, teamLabel)
	})
	manifest = strings.NewReplacer("TEAM", m.name, "QUEUE", v1alpha1.QueueLabel+": "+m.name).Replace(manifest)
	u := &unstructured.Unstructured{}
	m.check(yaml.UnmarshalStrict([]byte(manifest), u))
	u.SetNamespace(m.name)
	return u
}

// create creates the object of a manifest; see parse.
func (m *team) create(manifest string) *unstructured.Unstructured {
	m.t.Helper()
	return m.submit(m.parse(manifest))
}

// submit creates an object. It tries again while a webhook is starting, or has yet to see an object that this one refers to.
func (m *team) submit(u *unstructured.Unstructured) *unstructured.Unstructured {
	m.t.Helper()
	m.eventually(func(ctx context.Context) error {
		return cluster.Client.Create(ctx, u, client.FieldValidation("Strict"))
	})
	return u
}

func (m *team) patch(u *unstructured.Unstructured, patch string) {
	m.t.Helper()
	text, err := yaml.YAMLToJSON([]byte(patch))
	m.check(err)
	m.check(cluster.Client.Patch(m.t.Context(), u, client.RawPatch(types.MergePatchType, text)))
}

func (m *team) remove(o client.Object) {
	m.t.Helper()
	m.check(cluster.Client.Delete(m.t.Context(), o, client.PropagationPolicy(metav1.DeletePropagationBackground)))
}

// pods returns the pods whose names have a prefix, by name. It leaves out the pods that have failed or are being deleted.
func (m *team) pods(prefix string) []*corev1.Pod {
	m.t.Helper()
	list, err := cluster.Kube.CoreV1().Pods(m.name).List(m.t.Context(), metav1.ListOptions{})
	m.check(err)
	var pods []*corev1.Pod
	for k := range list.Items {
		if p := &list.Items[k]; strings.HasPrefix(p.Name, prefix) && isPresent(p) {
			pods = append(pods, p)
		}
	}
	return pods
}

func isPresent(p *corev1.Pod) bool {
	return p.DeletionTimestamp == nil && p.Status.Phase != corev1.PodFailed
}

// phaseOf returns "pending", "bound", "running" or "succeeded".
func phaseOf(p *corev1.Pod) string {
	switch {
	case p.Spec.NodeName == "":
		return "pending"
	case p.Status.Phase == corev1.PodPending:
		return "bound"
	}
	return strings.ToLower(string(p.Status.Phase))
}

// summary counts pods by their role and phase, such as "1 leader running, 2 worker pending".
func summary(pods []*corev1.Pod) string {
	counts := map[string]int{}
	for _, p := range pods {
		counts[p.Labels["role"]+" "+phaseOf(p)]++
	}
	var parts []string
	for _, key := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[key], " ", key))
	}
	return strings.Join(parts, ", ")
}

// awaitPods waits until the pods whose names have a prefix match a summary, and returns them.
func (m *team) awaitPods(prefix, want string) (pods []*corev1.Pod) {
	m.t.Helper()
	m.eventually(func(context.Context) error {
		if pods = m.pods(prefix); summary(pods) != want {
			return fmt.Errorf("the pods named %s* are %q, want %q", prefix, summary(pods), want)
		}
		return nil
	})
	return pods
}

// awaitStatus waits until the output of `capmgr explain` for a workload, such as jobset/train, has the given reason and
// fragments.
func (m *team) awaitStatus(workload string, reason plan.Reason, fragments ...string) {
	m.t.Helper()
	fragments = append(fragments, string(reason))
	m.eventually(func(ctx context.Context) error {
		out, problems, _, err := cluster.Capmgr(ctx, "explain", workload, "--namespace", m.name)
		text := strings.Join(strings.Fields(out), " ")
		if slices.ContainsFunc(fragments, func(f string) bool { return !strings.Contains(text, f) }) {
			return errors.Join(err, fmt.Errorf("the status of %s lacks some of %q:\n%s%s", workload, fragments, out, problems))
		}
		return nil
	})
}

// awaitCondition waits until a condition in the status of an object is true.
func (m *team) awaitCondition(u *unstructured.Unstructured, condition string) {
	m.t.Helper()
	_, err := cluster.Kubectl(m.t.Context(), nil, "wait", "--namespace", m.name, u.GetKind()+"/"+u.GetName(),
		"--for=condition="+condition, "--timeout="+patience.String())
	m.check(err)
}

// bind does the work of another scheduler.
func (m *team) bind(p *corev1.Pod, node string) {
	m.t.Helper()
	binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: p.Name}, Target: corev1.ObjectReference{Name: node}}
	m.check(cluster.Kube.CoreV1().Pods(m.name).Bind(m.t.Context(), binding, metav1.CreateOptions{}))
}

// finish lets pods succeed.
func (m *team) finish(pods ...*corev1.Pod) {
	m.t.Helper()
	for _, p := range pods {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"status": {"phase": "Succeeded"}}`))
		m.check(cluster.Client.Status().Patch(m.t.Context(), p, patch))
	}
}

// preempt runs a pod with a high priority on one of the team's GPUs, and returns it.
func (m *team) preempt() client.Object {
	m.t.Helper()
	urgent := m.create(`{apiVersion: batch/v1, kind: Job, metadata: {name: urgent, labels: {QUEUE, priorityClassName: inference}},
  spec: {template: POD(urgent, capmgr)}}`)
	m.awaitPods("urgent", "1 urgent running")
	return urgent
}

// expectOnePurchase checks that the team's nodes were bought together.
func (m *team) expectOnePurchase(nodes int) {
	m.t.Helper()
	calls, err := cluster.AWS.Calls(m.t.Context(), 0)
	m.check(err)
	var launched []int
	for _, c := range calls {
		if c.Operation == "LaunchInstances" && c.Param("AutoScalingGroupName") == m.name {
			launched = append(launched, len(c.InstanceIDs))
		}
	}
	if !slices.Equal(launched, []int{nodes}) {
		m.t.Errorf("the launches had %v nodes, want one with %d", launched, nodes)
	}
}

// expectOwnRacks checks that the pods with the same value of a label share a rack, which no others use.
func (m *team) expectOwnRacks(pods []*corev1.Pod, label string) {
	m.t.Helper()
	racks, groups := map[string]string{}, map[string]string{}
	for _, p := range pods {
		rack, group := p.Spec.NodeName[:strings.LastIndex(p.Spec.NodeName, "-")], p.Labels[label]
		racks[group], groups[rack] = cmp.Or(racks[group], rack), cmp.Or(groups[rack], group)
		if group == "" || racks[group] != rack || groups[rack] != group {
			m.t.Errorf("pod %s of group %q is in rack %s; the racks of the groups are %v", p.Name, group, rack, racks)
		}
	}
}

func (m *team) logAfterFailure() {
	if !m.t.Failed() {
		return
	}
	for _, what := range []string{"pods", "events"} {
		out, err := cluster.Kubectl(context.WithoutCancel(m.t.Context()), nil, "get", what, "--namespace", m.name, "--output=wide")
		m.t.Log("\n"+out, err)
	}
}
