package samples

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

const (
	kai      = "github.com/kai-scheduler/KAI-scheduler"
	training = "github.com/kubeflow/training-operator"
	mpi      = "github.com/kubeflow/mpi-operator"
	trainer  = "github.com/kubeflow/trainer/v2"
	jobSet   = "sigs.k8s.io/jobset"
	lws      = "sigs.k8s.io/lws"
	spark    = "github.com/kubeflow/spark-operator/v2"
)

// documentedManifests lists a manifest from the documentation of each kind. For a Markdown page, the manifest is its first
// YAML block.
var documentedManifests = []struct {
	module string
	files  []string // the workload first
	crds   []string
	pods   int
}{
	{training, []string{"examples/pytorch/simple.yaml"},
		[]string{"manifests/base/crds/kubeflow.org_pytorchjobs.yaml"}, 2},
	{training, []string{"examples/tensorflow/dist-mnist/tf_job_mnist.yaml"},
		[]string{"manifests/base/crds/kubeflow.org_tfjobs.yaml"}, 4},
	{training, []string{"examples/jax/cpu-demo/demo.yaml"},
		[]string{"manifests/base/crds/kubeflow.org_jaxjobs.yaml"}, 2},
	{training, []string{"examples/xgboost/xgboostjob.yaml"},
		[]string{"manifests/base/crds/kubeflow.org_xgboostjobs.yaml"}, 3},
	{mpi, []string{"examples/v2beta1/pi/pi.yaml"}, []string{"manifests/base/kubeflow.org_mpijobs.yaml"}, 3},
	{jobSet, []string{"keps/104-StartupPolicy/README.md"},
		[]string{"config/components/crd/bases/jobset.x-k8s.io_jobsets.yaml"}, 3},
	{trainer, []string{"examples/yaml/01-multi-node.yaml", "manifests/base/runtimes/torch_distributed.yaml"}, []string{
		"manifests/base/crds/trainer.kubeflow.org_trainjobs.yaml",
		"manifests/base/crds/trainer.kubeflow.org_clustertrainingruntimes.yaml"}, 3},
	{lws, []string{"docs/examples/sample/lws.yaml"},
		[]string{"config/crd/bases/leaderworkerset.x-k8s.io_leaderworkersets.yaml"}, 12},
	{spark, []string{"examples/spark-pi.yaml"},
		[]string{"config/crd/bases/sparkoperator.k8s.io_sparkapplications.yaml"}, 2},
	{kai, []string{"docs/elastic/pytorch-elastic.yaml"}, nil, 2},
}

// podsOfKAIExamples has the examples of KAI Scheduler with workloads, and their numbers of pods.
var podsOfKAIExamples = map[string]int{
	"examples/batch/batch-job-min-member.yaml":                      6,
	"examples/batch/external-podgroup-job.yaml":                     2,
	"examples/external-podgroup/multi-topology-jobs.yaml":           6,
	"examples/quickstart/pods/cpu-only-pod.yaml":                    1,
	"examples/quickstart/pods/gpu-pod.yaml":                         1,
	"examples/ray/ray-job.yaml":                                     4,
	"examples/time-based-fairshare/two-queue-oscillation/jobs.yaml": 2,
}

// workloadSample is a set of manifests that are applied in their own namespace.
type workloadSample struct {
	name      string
	namespace string
	objects   []*unstructured.Unstructured
	pods      int
}

// TestKinds applies KAI Scheduler's examples unchanged, and a manifest of each kind with a scheduler name and a queue
// added. The CustomResourceDefinitions of the operators are installed while capmgr is already running.
func TestKinds(t *testing.T) {
	if os.Getenv("CAPMGR_SAMPLES") == "" {
		t.Skip("requires a control plane of its own: run make test-samples")
	}
	ctrl.SetLogger(logr.Discard())
	dirs := downloadModules(t)
	c := startCluster(t, filepath.Join(dirs[kai], "deployments/kai-scheduler/crds/kai.scheduler_topologies.yaml"))
	c.addRacks(t)
	crds := []string{filepath.Join(dirs[kai], "deployments/kai-scheduler/crds/scheduling.run.ai_podgroups.yaml")}
	samples, queues := kaiExamples(t, dirs[kai])
	for _, d := range documentedManifests {
		s := &workloadSample{name: project(d.module) + ": `" + d.files[0] + "`", pods: d.pods}
		for _, file := range d.files {
			s.objects = append(s.objects, readObjects(t, filepath.Join(dirs[d.module], file))...)
		}
		for _, u := range s.objects {
			setScheduler(u.Object)
		}
		s.objects[0].SetLabels(labels.Merge(s.objects[0].GetLabels(), labels.Set{v1alpha1.QueueLabel: "default-queue"}))
		samples = append(samples, s)
		for _, file := range d.crds {
			crds = append(crds, filepath.Join(dirs[d.module], file))
		}
	}
	check(t, c.Apply(t.Context(), crds...))
	for _, file := range queues { // the cluster has some with the same names
		_, err := c.Kubectl(t.Context(), nil, "apply", "--server-side", "--force-conflicts", "--filename="+file)
		check(t, err)
	}

	var table strings.Builder
	table.WriteString("| sample | pods | `capmgr explain` | gang | queue | minimum |\n|---|---|---|---|---|---|\n")
	for k, s := range samples {
		s.namespace = fmt.Sprint("sample-", k)
		c.tryAndCreate(t, s)
	}
	for _, s := range samples {
		table.WriteString(c.awaitSample(t, s))
	}
	compareSection(t, filepath.Join(c.Root, "test", "conformance", "samples", "README.md"),
		"<!-- generated by TestKinds -->\n", table.String())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func project(module string) string { return path.Base(strings.TrimSuffix(module, "/v2")) }

// downloadModules returns the directories of KAI Scheduler as tools/upstream pins it, and of the modules in
// testdata/operators.sum. Only their manifests are used.
func downloadModules(t *testing.T) map[string]string {
	t.Helper()
	download := func(dir, module string) (m struct{ Dir, Sum string }) {
		cmd := exec.CommandContext(t.Context(), "go", "-C", dir, "mod", "download", "-json", module)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("download %s: %v\n%s", module, err, out)
		}
		check(t, json.Unmarshal(out, &m))
		return m
	}
	dirs := map[string]string{kai: download("../../../tools/upstream", kai).Dir}
	sums, err := os.ReadFile("testdata/operators.sum")
	check(t, err)
	for line := range strings.Lines(string(sums)) {
		fields := strings.Fields(line)
		m := download(t.TempDir(), fields[0]+"@"+fields[1])
		if m.Sum != fields[2] {
			t.Fatalf("%s has the checksum %s, want %s", fields[0], m.Sum, fields[2])
		}
		dirs[fields[0]] = m.Dir
	}
	return dirs
}

// kaiExamples returns all examples with workloads, and the files with Queues. The others configure KAI Scheduler
// itself.
func kaiExamples(t *testing.T, dir string) (samples []*workloadSample, queues []string) {
	t.Helper()
	check(t, fs.WalkDir(os.DirFS(dir), "examples", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".yaml" || path.Base(name) == "simulation-config.yaml" {
			return err
		}
		file := filepath.Join(dir, name)
		switch objects := readObjects(t, file); {
		case podsOfKAIExamples[name] > 0:
			samples = append(samples, &workloadSample{
				name: project(kai) + ": `" + name + "`", objects: objects, pods: podsOfKAIExamples[name],
			})
		case objects[0].GetKind() == "Queue":
			queues = append(queues, file)
		case !strings.HasPrefix(path.Base(name), "scheduling-shard-"):
			t.Errorf("%s is new: add it to podsOfKAIExamples", name)
		}
		return nil
	}))
	return samples, queues
}

func readObjects(t *testing.T, file string) (objects []*unstructured.Unstructured) {
	t.Helper()
	text, err := os.ReadFile(file)
	check(t, err)
	if filepath.Ext(file) == ".md" {
		_, text, _ = bytes.Cut(text, []byte("```yaml\n"))
		text, _, _ = bytes.Cut(text, []byte("```"))
	}
	for decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096); ; {
		u := &unstructured.Unstructured{}
		err := decoder.Decode(u)
		if errors.Is(err, io.EOF) {
			return objects
		}
		check(t, err)
		if u.GetKind() != "" {
			objects = append(objects, u)
		}
	}
}

// setScheduler sets schedulerName where it is missing: in the specs of pods, and of Spark's driver and executors.
func setScheduler(value any) {
	switch value := value.(type) {
	case []any:
		for _, v := range value {
			setScheduler(v)
		}
	case map[string]any:
		if (value["containers"] != nil || value["cores"] != nil) && value["schedulerName"] == nil {
			value["schedulerName"] = "capmgr"
		}
		for _, v := range value {
			setScheduler(v)
		}
	}
}

// addRacks adds the nodes that the example with two Topologies needs.
func (c *cluster) addRacks(t *testing.T) {
	t.Helper()
	for k := range 4 {
		name := fmt.Sprint("racked-", k)
		check(t, c.AddNode(t.Context(), name, "192", "768Gi", 8))
		_, err := c.Kubectl(t.Context(), nil, "label", "--overwrite", "node", name, corev1.LabelHostname+"="+name,
			fmt.Sprint("topology.test/rack-domain=rack-", k/2), fmt.Sprint("topology.test/zone-domain=zone-", k/2))
		check(t, err)
	}
}

// tryAndCreate asks `capmgr plan` about a sample, and creates its objects.
func (c *cluster) tryAndCreate(t *testing.T, s *workloadSample) {
	t.Helper()
	check(t, c.Client.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: s.namespace}}))
	var manifests []byte
	for _, u := range s.objects {
		u.SetNamespace(s.namespace)
		if u.GetKind() == "Topology" { // what the plan depends on
			check(t, c.Client.Create(t.Context(), u))
			continue
		}
		text, err := u.MarshalJSON()
		check(t, err)
		manifests = append(append(manifests, text...), "---\n"...)
	}
	file := filepath.Join(t.TempDir(), "sample.yaml")
	check(t, os.WriteFile(file, manifests, 0o600))
	out, errOut, status, err := c.Capmgr(t.Context(), "plan", "--config="+c.ConfigPath(), "--filename="+file)
	if err != nil || status != 0 {
		t.Errorf("%s: capmgr plan ends with %d, %v; want that it would run:\n%s%s", s.name, status, err, out, errOut)
	}
	for _, u := range s.objects {
		if u.GetKind() == "RayJob" {
			c.dashboards.Job(u.GetName(), "RUNNING")
		}
		if u.GetKind() != "Topology" {
			check(t, c.Client.Create(t.Context(), u))
		}
	}
}

// awaitSample waits until all pods of a sample are bound and `capmgr explain` says so. It returns the sample's row.
func (c *cluster) awaitSample(t *testing.T, s *workloadSample) string {
	t.Helper()
	u := s.objects[slices.IndexFunc(s.objects, func(u *unstructured.Unstructured) bool {
		return u.GetKind() != "Topology"
	})]
	target, last := strings.ToLower(u.GetKind())+"/"+u.GetName(), ""
	for start := time.Now(); time.Since(start) < patience; pause(t, 200*time.Millisecond) {
		if err := (operator{c.Client, s.objects}).reconcile(t.Context(), u); err != nil {
			last = err.Error() // such as a ServiceAccount that does not exist yet
			continue
		}
		list := &corev1.PodList{}
		check(t, c.Client.List(t.Context(), list, client.InNamespace(s.namespace)))
		bound := slices.DeleteFunc(list.Items, func(p corev1.Pod) bool { return p.Spec.NodeName == "" })
		last = fmt.Sprintf("%d of %d pods are bound", len(bound), s.pods)
		if len(bound) != s.pods {
			continue
		}
		out, errOut, status, err := c.Capmgr(t.Context(), "explain", "--namespace="+s.namespace, target)
		check(t, err)
		last = out + errOut
		if status == 0 {
			return fmt.Sprintf("| %s | %d | `%s` | %s |\n", s.name, s.pods, target, gangOf(out, bound))
		}
	}
	out, errOut, _, _ := c.Capmgr(t.Context(), "explain", "--namespace="+s.namespace, target)
	t.Errorf("%s does not run: %s\n%s%s", s.name, last, out, errOut)
	return ""
}

// gangOf returns the kind of the gang that `capmgr explain` reports, and the queues and minimums that pods were bound
// with.
func gangOf(explanation string, pods []corev1.Pod) string {
	var queues, minimums []string
	for _, p := range pods {
		queue, _, _ := strings.Cut(p.Annotations[v1alpha1.RightsWhenBoundAnnotation], ",")
		queues = append(queues, queue)
		minimums = append(minimums, p.Annotations[v1alpha1.MinimumWhenBoundAnnotation])
	}
	slices.Sort(queues)
	kind, _, _ := strings.Cut(explanation, "/")
	return kind + " | " + strings.Join(slices.Compact(queues), ", ") +
		" | " + strings.ReplaceAll(slices.Max(minimums), ",", ", ")
}
