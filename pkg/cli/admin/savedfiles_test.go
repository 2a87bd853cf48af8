package admin

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/snapshotfile"
)

// answerOf runs a command, and returns its output or its error.
func answerOf(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	root := NewCommand()
	root.SetArgs(args)
	root.SetOut(&out)
	if err := root.ExecuteContext(t.Context()); err != nil && !errors.As(err, new(cli.ExitCode)) {
		return "error: " + err.Error()
	}
	return out.String()
}

// emptyCluster returns the flag for the snapshot of a cluster without nodes.
func emptyCluster(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cluster.json")
	s := newWorld(t, "testdata/plan.yaml").ClusterSnapshot()
	s.Config.DefaultQueue = "research"
	if err := snapshotfile.Save(path, s, manager.Scheme()); err != nil {
		t.Fatal(err)
	}
	return "--snapshot=" + path
}

func TestFilesAsSaved(t *testing.T) {
	a, b := job("a", "research", "1", "1h"), job("b", "research", "2", "1h")
	asJSON := func(manifest string) string {
		text, err := yaml.YAMLToJSON([]byte(manifest))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	both, withoutKind := a+"---\n"+b, strings.NewReplacer("apiVersion: batch/v1\nkind: Job\n", "")
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"both.yaml": both, "dir/a.yaml": a, "dir/b.json": asJSON(b), "dir/README.md": "Jobs", "dir/old/a.yaml": a,
		"tree/a.yml": a, "tree/more/b.yaml": b,
		"utf16.yaml":  "\xff\xfe" + strings.Join(strings.Split(both, ""), "\x00") + "\x00",
		"stream.json": "\ufeff" + asJSON(a) + "\r\n" + asJSON(b),
		"list.json": `{"apiVersion": "batch/v1", "kind": "JobList", "items": [` +
			asJSON(withoutKind.Replace(a)) + "," + asJSON(withoutKind.Replace(b)) + "]}",
		"exported.yaml": both + "status: {succeeded: 2, conditions: [{type: Complete, status: 'True'}]}",
		"cron.yaml": a + "---\n{apiVersion: batch/v1, kind: CronJob, metadata: {name: b}, spec: {jobTemplate: " +
			asJSON(withoutKind.Replace(b)) + "}}",
		"others.yaml": "{apiVersion: v1, kind: Secret, metadata: {name: token}}\n---\n" +
			"{apiVersion: batch.volcano.sh/v1alpha1, kind: Job, metadata: {name: volcano}}",
		"foreign.yaml": strings.Replace(job("redis", "", "1", ""), "schedulerName: capmgr", "", 1),
		"values.yaml":  a + "---\npassword: secret",
		"typo.yaml":    strings.Replace(a, "parallelism", "paralelism", 1),
		"kind.yaml":    strings.Replace(a, "kind: Job", "kind: job", 1),
		"quoted.yaml":  strings.Replace(a, "parallelism: 1", `parallelism: "1"`, 1),
		"label.yaml":   strings.Replace(a, "kai.scheduler/queue", "kai.scheduler/qeue", 1),
		"days.yaml":    job("a", "research", "1", "2d"),
		"million.yaml": job("a", "research", "1000000", "1h"),
		"exponent.yaml": strings.Replace(a, "cpu: 1", "cpu: ' 1E2000000000'", 1) +
			"      volumes: [{name: v, emptyDir: {sizeLimit: '1E-2000000000'}}]",
		"million.csv":    "job,submit_s,duration_s,gpus\na,0,60,1000000",
		"unfinished.csv": "job,submit_s,duration_s,gpus\na,0,60,1\nb,0,60,9",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	cluster := emptyCluster(t)
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
	clean := answerOf(t, "plan", cluster, "-f", "both.yaml")
	for _, c := range []struct{ command, want string }{
		{"plan -f both.yaml", "3 x g5-xlarge"},
		{"plan -f dir/a.yaml -f dir/b.json", clean},
		{"plan -f dir", clean},
		{"plan -R -f tree", clean},
		{"plan -f utf16.yaml", clean},
		{"plan -f stream.json", clean},
		{"plan -f list.json", clean},
		{"plan -f exported.yaml", clean},
		{"plan -f cron.yaml", clean},
		{"plan -f both.yaml -f others.yaml -f foreign.yaml",
			clean + "  Left out  job/redis (another scheduler)\n  Left out  secret/token\n  Left out  job/volcano\n"},
		{"plan -f others.yaml",
			"error: there is no workload to simulate in others.yaml, only secret/token, job/volcano"},
		{"plan -f both.yaml -f absent.yaml", "error: read manifests in absent.yaml: no such file"},
		{"plan -f values.yaml", "values.yaml: document 2: must be an object of Kubernetes"},
		{"plan -f typo.yaml", `error: job/a: unknown field "spec.paralelism"`},
		{"plan -f kind.yaml", "batch/v1 has no kind job; did you mean Job?"},
		{"plan -f quoted.yaml", "spec.parallelism: must be a whole number without quotes; got string"},
		{"plan -f label.yaml", "job/a: capmgr ignores the label kai.scheduler/qeue: did you mean kai.scheduler/queue?"},
		{"plan -f days.yaml", "in its declared runtime"},
		{"plan -f both.yaml --config /dev/zero", "larger than the limit of 16 MiB"},
		{"plan -f million.yaml", "spec.parallelism: a workload may have at most 10000 pods"},
		{"plan -f exponent.yaml", "It is not expected to start"},
		{"simulate --trace million.csv", "line 2: gpus: must be an integer from 0 to 10000"},
		{"simulate --trace unfinished.csv --page page.html", "Costs are not compared"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if got := answerOf(t, append(strings.Fields(c.command), cluster)...); !strings.Contains(got, c.want) {
			t.Errorf("%s: got\n%s\nwant\n%s", c.command, got, c.want)
		}
		runtime.ReadMemStats(&after)
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > 200 {
			t.Errorf("%s allocated %d MiB", c.command, used)
		}
	}
}

// TestPlanSamplesOfKubeRay: each sample that describes a Ray cluster gets an answer.
func TestPlanSamplesOfKubeRay(t *testing.T) {
	const module = "github.com/ray-project/kuberay/ray-operator"
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", module).Output()
	if err != nil {
		t.Fatal(err)
	}
	samples, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "config", "samples", "*.yaml"))
	if err != nil || len(samples) < 60 {
		t.Fatalf("found %d samples: %v", len(samples), err)
	}
	cluster := emptyCluster(t)
	for _, path := range samples {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		want := "Now       ray"
		switch {
		case bytes.Contains(text, []byte("\nkind: RayService")):
			want += "service/"
		case !bytes.Contains(text, []byte("headGroupSpec:")):
			want = "there is no workload to simulate"
		}
		if got := answerOf(t, "plan", cluster, "-f", path); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %q", filepath.Base(path), got, want)
		}
	}
}
