// Package samples applies the samples of KubeRay, KAI Scheduler and other operators, and compares the results with
// README.md.
package samples

import (
	"context"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

var update = flag.Bool("update", false, "update the table in README.md")

// sample is a manifest of KubeRay with a Ray workload.
type sample struct {
	path      string // path is relative to the directory of the samples.
	file      string
	namespace string
	verb      string // verb is the kubectl command. It is "create" if the API server generates the name.
	rayJob    string // rayJob is the name of the sample's RayJob, or a prefix of that name.

	workload string // workload is the argument for `capmgr explain`, such as rayjob/nightly. It is empty if the API server refuses it.
	refused  string // what kubectl says about objects that the API server refuses
	outcome  outcome
}

// outcome is what became of a sample.
type outcome struct {
	reason plan.Reason
	text   string // the explanation and what the user can do
}

// TestSamples applies each sample in a namespace of its own, and waits for the outcome in README.md.
func TestSamples(t *testing.T) {
	if os.Getenv("CAPMGR_SAMPLES") == "" {
		t.Skip("requires a control plane of its own: run make test-samples")
	}
	ctrl.SetLogger(logr.Discard())
	c := startCluster(t)
	samples, err := readSamples(c.SamplePath(""))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(c.Root, "test", "conformance", "samples", "README.md")
	_, documented, _ := readSection(t, path, begin)
	c.apply(t, samples)
	c.awaitRunning(t, samples, documented)
	c.explain(t, samples, documented)
	compareSection(t, path, begin, tableOf(samples))
}

// readSection returns a generated section of a page, and the text around it with the markers.
func readSection(t *testing.T, path, marker string) (head, section, tail string) {
	t.Helper()
	document, err := os.ReadFile(path)
	check(t, err)
	head, rest, _ := strings.Cut(string(document), marker)
	section, tail, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s has no section %s", path, marker)
	}
	return head + marker, section, end + tail
}

// compareSection compares a generated section of a page with a table, or updates it.
func compareSection(t *testing.T, path, marker, table string) {
	t.Helper()
	head, documented, tail := readSection(t, path, marker)
	if *update {
		check(t, os.WriteFile(path, []byte(head+table+tail), 0o644)) //nolint:gosec // documentation
		return
	}
	if diff := cmp.Diff(table, documented); diff != "" {
		t.Errorf("%s differs; `make test-samples UPDATE=1` updates it (-got +documented):\n%s", path, diff)
	}
}

// readSamples returns the samples with a RayCluster, RayJob or RayService by path.
func readSamples(dir string) (samples []*sample, err error) {
	err = filepath.WalkDir(dir, func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".yaml" {
			return err
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		path, err := filepath.Rel(dir, file)
		for manifest := range strings.SplitSeq(string(text), "\n---") {
			o := &metav1.PartialObjectMetadata{}
			if err := yaml.Unmarshal([]byte(manifest), o); err != nil {
				return err
			}
			if !slices.Contains([]string{"RayCluster", "RayJob", "RayService"}, o.Kind) {
				continue
			}
			s := &sample{path: path, file: file, verb: "apply",
				namespace: strings.ReplaceAll(strings.TrimSuffix(filepath.Base(path), ".yaml"), ".", "-")}
			if o.GenerateName != "" {
				s.verb = "create"
			}
			if o.Kind == "RayJob" {
				s.rayJob = o.Name + strings.TrimSuffix(o.GenerateName, "-")
			}
			samples = append(samples, s)
		}
		return err
	})
	return samples, err
}

// apply applies the samples as users do. It applies one at a time, because some samples contain the same ClusterRoles, and kubectl fails
// if two of its processes both try to create one.
func (c *cluster) apply(t *testing.T, samples []*sample) {
	t.Helper()
	for _, s := range samples {
		check(t, c.Client.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: s.namespace}}))
		c.dashboards.Job(s.rayJob, "RUNNING")
		created, err := c.Kubectl(t.Context(), nil, s.verb, "--namespace="+s.namespace, "--filename="+s.file, "--output=name")
		if err != nil {
			s.refused = refusal(err.Error())
		}
		for object := range strings.FieldsSeq(created) {
			if kind, name, isRay := strings.Cut(object, ".ray.io/"); isRay {
				s.workload = kind + "/" + name
			}
		}
	}
}

var aboutFile = regexp.MustCompile(`(?m)^.*\.yaml": (.*)$`)

// refusal returns what kubectl says about the objects of a file, without the name of the file.
func refusal(text string) string {
	var reasons []string
	for _, line := range aboutFile.FindAllStringSubmatch(text, -1) {
		reasons = append(reasons, line[1])
	}
	if len(reasons) == 0 {
		return text
	}
	return strings.Join(slices.Compact(reasons), "; ")
}

// patience is how long the test waits for another sample to start before it gives up on the remaining ones. It is long,
// because other tests and builds may run at the same time.
const patience = 2 * time.Minute

// awaitRunning waits for all samples that the documentation lists as running.
func (c *cluster) awaitRunning(t *testing.T, samples []*sample, documented string) {
	t.Helper()
	for last := time.Now(); time.Since(last) < patience; {
		pause(t, time.Second)
		list := &rayv1.RayClusterList{}
		if err := c.Client.List(t.Context(), list); err != nil {
			t.Logf("list RayClusters: %v", err) // the API server may be slow while all samples start
			continue
		}
		missing := 0
		for _, s := range samples {
			switch {
			case s.outcome.reason == plan.Running:
			case slices.ContainsFunc(list.Items, func(rc rayv1.RayCluster) bool {
				return rc.Namespace == s.namespace && runs(&rc)
			}):
				s.outcome, last = outcome{reason: plan.Running}, time.Now()
			case isDocumented(documented, s, outcome{reason: plan.Running}) ||
				!strings.Contains(documented, "`"+s.path+"`"):
				missing++
			}
		}
		if missing == 0 {
			return
		}
	}
}

// runs reports whether the minimum of a RayCluster is bound, and KubeRay considers it ready.
func runs(rc *rayv1.RayCluster) bool {
	v, err := plan.ParseStatus(rc.Annotations[v1alpha1.StatusAnnotation])
	return err == nil && v.Reason == plan.Running && rc.Status.State == rayv1.Ready //nolint:staticcheck // RayJobs still use this field
}

// explain sets the outcome of each sample that does not run to the output of `capmgr explain`. It retries until the
// output matches the documentation. It does not have to retry for long, because capmgr reports missing pods after 20
// seconds.
func (c *cluster) explain(t *testing.T, samples []*sample, documented string) {
	t.Helper()
	for start := time.Now(); ; {
		differs := false
		for _, s := range samples {
			if s.outcome.reason == plan.Running || s.workload == "" ||
				s.outcome.reason != "" && isDocumented(documented, s, s.outcome) {
				continue
			}
			out, errOut, _, err := c.Capmgr(t.Context(), "explain", "--namespace="+s.namespace, s.workload)
			if err != nil {
				t.Fatal(err)
			}
			s.outcome = parse(out)
			if errOut != "" {
				s.outcome.text = strings.TrimSpace(errOut)
			}
			differs = differs || !isDocumented(documented, s, s.outcome)
		}
		if !differs || time.Since(start) > time.Minute {
			return
		}
		pause(t, 5*time.Second)
	}
}

var (
	explanation = regexp.MustCompile(`(?m)^  ([A-Z]\w+) +(.*)$`)
	nextStep    = regexp.MustCompile(`(?m)^  What you can do +(.*)$`)
	nextClause  = regexp.MustCompile(`([;.])\n {3,}`)
	// generated matches the suffix of a name that KubeRay or the API server has generated.
	generated = regexp.MustCompile(`-[bcdfghjklmnpqrstvwxz2456789]{5}\b`)
)

// parse reads the output of `capmgr explain`.
func parse(out string) (o outcome) {
	out = nextClause.ReplaceAllString(out, "$1 ")
	if m := explanation.FindStringSubmatch(out); m != nil {
		o.reason, o.text = plan.Reason(m[1]), m[2]
	}
	if m := nextStep.FindStringSubmatch(out); m != nil {
		o.text += " " + m[1]
	}
	// How many pods and nodes it concerns depends on the samples before it.
	if unbound := "a volume claim is not bound yet"; strings.Contains(o.text, unbound) {
		o.text = unbound + "."
	}
	o.text = generated.ReplaceAllString(o.text, "-…")
	return o
}

const (
	begin = "<!-- generated by TestSamples -->\n"
	end   = "<!-- end -->"
)

func tableOf(samples []*sample) string {
	var table strings.Builder
	table.WriteString("| sample | outcome | explanation |\n|---|---|---|\n")
	for _, s := range samples {
		table.WriteString(row(s, s.outcome))
	}
	return table.String()
}

// row returns the row of a sample in README.md.
func row(s *sample, o outcome) string {
	result, text := "`"+string(o.reason)+"`", o.text
	switch {
	case o.reason == plan.Running:
		result = "runs"
	case o.reason == "" && s.workload == "":
		result = "refused"
	case o.reason == "":
		result = "not explained"
	}
	if s.verb == "create" {
		text = strings.TrimSpace("Use `kubectl create`: the API server generates its name. " + text)
	}
	if s.refused != "" {
		text = strings.TrimSpace("The API server refuses a part: " + s.refused + ". " + text)
	}
	return "| `" + s.path + "` | " + result + " | " + strings.ReplaceAll(text, "|", "\\|") + " |\n"
}

func isDocumented(documented string, s *sample, o outcome) bool {
	return strings.Contains(documented, row(s, o))
}

// pause waits between two polls.
func pause(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-t.Context().Done():
		t.Fatal(context.Cause(t.Context()))
	case <-time.After(d):
	}
}
