package submit

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/workload/lint"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// enterProject changes to a new directory with some files, as a user who has neither a cluster nor settings for Git.
func enterProject(t *testing.T, files map[string]string) {
	t.Helper()
	home := t.TempDir()
	for name, value := range map[string]string{
		"HOME": home, "XDG_CONFIG_HOME": home, "GIT_CONFIG_NOSYSTEM": "1", "GIT_CEILING_DIRECTORIES": filepath.Dir(home),
		"KUBECONFIG": filepath.Join(home, "missing"), "KUBERNETES_SERVICE_HOST": "",
	} {
		t.Setenv(name, value)
	}
	t.Chdir(t.TempDir())
	for name, content := range files {
		must(t, os.MkdirAll(filepath.Dir(name), 0o700))
		must(t, os.WriteFile(name, []byte(content), 0o600))
	}
}

// printed is the result of a dry run.
type printed struct {
	job      rayv1.RayJob
	secret   corev1.Secret
	messages string
}

func tryDryRun(t *testing.T, args ...string) (p printed, _ error) {
	t.Helper()
	var out, messages strings.Builder
	root := AddTo(cli.NewPlugin())
	root.SetOut(&out)
	root.SetErr(&messages)
	root.SetArgs(append([]string{"submit", "--dry-run", "-o", "yaml", "--image", "ray"}, args...))
	if err := root.ExecuteContext(t.Context()); err != nil {
		return p, err
	}
	secret, job, _ := strings.Cut(out.String(), "\n---\n")
	must(t, yaml.UnmarshalStrict([]byte(secret), &p.secret))
	must(t, yaml.UnmarshalStrict([]byte(job), &p.job))
	p.messages = messages.String()
	return p, nil
}

func dryRun(t *testing.T, args ...string) printed {
	t.Helper()
	p, err := tryDryRun(t, args...)
	must(t, err)
	return p
}

func expectText(t *testing.T, text string, fragments ...string) {
	t.Helper()
	for _, fragment := range fragments {
		if !strings.Contains(text, fragment) {
			t.Errorf("%q is missing from:\n%s", fragment, text)
		}
	}
}

// The job differs from the manifest in the manual only in how it gets its program.
func TestJobHasTheSettingsOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/use/training.md")
	must(t, err)
	var want rayv1.RayJob
	must(t, yaml.UnmarshalStrict(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(page)[1], &want))
	enterProject(t, nil)
	p := dryRun(t, append(strings.Fields("--image rayproject/ray:2.60.0-gpu --queue nlp --gpus 2 --time 3h --checkpoint-interval 10m --"),
		strings.Fields(want.Spec.Entrypoint)...)...)

	for _, job := range []*rayv1.RayJob{&want, &p.job} {
		job.Name = ""
		for _, pod := range podSpecsOf(job) {
			pod.Volumes, pod.Containers[0].VolumeMounts = nil, nil
		}
	}
	if diff := cmp.Diff(want, p.job); diff != "" {
		t.Errorf("the job differs from the manual (-want +got):\n%s", diff)
	}
	expectText(t, p.messages, "runs on the Ray head, which has no GPU", "2 workers with 1 GPU, 3 CPUs and 12Gi", "Local files are lost")
}

func podSpecsOf(job *rayv1.RayJob) []*corev1.PodSpec {
	cluster := job.Spec.RayClusterSpec
	return []*corev1.PodSpec{&cluster.HeadGroupSpec.Template.Spec, &cluster.WorkerGroupSpecs[0].Template.Spec}
}

func TestSizeOfWorkers(t *testing.T) {
	type size struct {
		Workers           int32
		GPUs, CPU, Memory string
		GPUsOfEntrypoint  float32
	}
	enterProject(t, nil)
	for flags, want := range map[string]size{
		"":                                    {1, "1", "3", "12Gi", 0},
		"--gpus 8 --gpus-per-worker 4":        {2, "4", "12", "48Gi", 0},
		"--gpus 2 --cpus 7.5 --memory 30G":    {2, "1", "7500m", "30G", 0},
		"--gpus 4 --single-worker":            {1, "4", "12", "48Gi", 4},
		"--single-worker --gpus-per-worker=1": {1, "1", "3", "12Gi", 1},
	} {
		spec := dryRun(t, strings.Fields(flags+" python train.py --gpus 99")...).job.Spec
		group := spec.RayClusterSpec.WorkerGroupSpecs[0]
		limits := group.Template.Spec.Containers[0].Resources.Limits
		got := size{*group.MinReplicas, new(limits[gpuResource]).String(), limits.Cpu().String(), limits.Memory().String(), spec.EntrypointNumGpus}
		if got != want || spec.Entrypoint != "python train.py --gpus 99" {
			t.Errorf("%s: got %+v for %q, want %+v", flags, got, spec.Entrypoint, want)
		}
	}
}

func TestFlagsReachTheJob(t *testing.T) {
	enterProject(t, map[string]string{"train.py": ""})
	t.Setenv("TOKEN", "hush")
	const value = `a,b="c" $(D) $E`
	p := dryRun(t, "-n", "ml", "--gpu-model", "h100", "--priority-class", "build", "--service-account", "trainer", "--time", "2d",
		"-e", "TOKEN", "--env", "ODD=first", "--env", "ODD="+value, "--env", "EMPTY=", "--", "python", "train.py")

	if model := ray.GPUModelOf(&p.job.Spec.RayClusterSpec.WorkerGroupSpecs[0]); model != "H100" {
		t.Errorf("capmgr reads the model %q", model)
	}
	if warnings := lint.Workload(&p.job, []string{"build"}); len(warnings) > 0 || p.job.Labels["priorityClassName"] != "build" {
		t.Errorf("the job has the labels %v and the mistakes %q", p.job.Labels, warnings)
	}
	if p.job.Namespace != "ml" || p.secret.Namespace != "ml" {
		t.Errorf("the objects are in the namespaces %q and %q", p.job.Namespace, p.secret.Namespace)
	}
	for _, pod := range podSpecsOf(&p.job) {
		got := map[string]string{}
		for _, v := range pod.Containers[0].Env {
			if ref := v.ValueFrom.SecretKeyRef; ref.Name == p.secret.Name {
				got[v.Name] = string(p.secret.Data[ref.Key])
			}
		}
		if diff := cmp.Diff(map[string]string{"TOKEN": "hush", "ODD": value, "EMPTY": ""}, got); diff != "" {
			t.Errorf("variables (-want +got):\n%s", diff)
		}
		if pod.ServiceAccountName != "trainer" || pod.Volumes[0].Secret.SecretName != p.secret.Name {
			t.Errorf("a pod has the ServiceAccount %q and the volumes %v", pod.ServiceAccountName, pod.Volumes)
		}
	}
	if job, _ := yaml.Marshal(p.job); strings.Contains(string(job)+p.messages, "hush") {
		t.Error("the value of a variable is visible outside the Secret")
	}
}

func TestMistakesAreNamed(t *testing.T) {
	enterProject(t, nil)
	for flags, want := range map[string]string{
		"":                                    "name the command",
		"--image= python":                     "--image must name",
		"--gpus 0 python":                     "--gpus must be between 1 and 4096",
		"--gpus-per-worker 0 python":          "--gpus-per-worker must be at least 1",
		"--gpus 6 --gpus-per-worker 4 python": "6 is no multiple of 4",
		"--gpus 4 --gpus-per-worker 2 --single-worker python": "leave out --gpus-per-worker",
		"--gpu-model A10 python":                              "A10G",
		"--cpus -1 python":                                    "--cpus",
		"--cpus 4Gi python":                                   "without a unit",
		"--cpus 4G python":                                    "without a unit",
		"--time 0s python":                                    "longer than 0s",
		"--time 999999d python":                               "--time",
		"--checkpoint-interval 0 python":                      "longer than 0s",
		"--memory 16 python":                                  "with a unit",
		"--memory 16GB python":                                "as in 24Gi",
		"--time 3 python":                                     "a duration with a unit",
		"--checkpoint-interval -5m python":                    "--checkpoint-interval",
		"--queue a/b python":                                  "--queue",
		"--env =x python":                                     "--env number 1",
		"--env NOT_SET_HERE python":                           "NOT_SET_HERE is not set",
		"--env A=\xff python":                                 "not UTF-8",
		"--exclude [ python":                                  "--exclude",
		"--requirements missing.txt python":                   "missing.txt",
		"--requirements . python":                             "not a regular file",
		"--dry-run=none python":                               "--output needs --dry-run",
		"--attach train":                                      "attach",
		"python " + strings.Repeat("$", 1<<15):                "at most 64.0 KiB",
	} {
		if _, err := tryDryRun(t, strings.Fields(flags)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: got the error %v, want %q", flags, err, want)
		}
	}
	if _, err := tryDryRun(t, "--", "python train.py"); err == nil || !strings.Contains(err.Error(), "leave out the quotes") {
		t.Errorf("a quoted command: got the error %v", err)
	}
}

func TestNamesAreNewAndValid(t *testing.T) {
	for command, want := range map[string]string{
		"python src/Fine_Tune.py --init other.py":        "fine-tune-",
		"python -m nlp.train":                            "nlp-train-",
		"python -m torch.distributed.run train.py":       "train-",
		"sh 01_run.sh":                                   "run-",
		"python обучение.py":                             "job-",
		"nvidia-smi":                                     "job-",
		"python " + strings.Repeat("long_", 20) + "x.py": "long-long-",
	} {
		name := newName(strings.Fields(command))
		const kubeRayLimit = 47
		if !strings.HasPrefix(name, want) || len(name) > kubeRayLimit || len(validation.IsDNS1035Label(name)) > 0 || name == newName(strings.Fields(command)) {
			t.Errorf("%s: got the name %s, want a new one that begins with %s", command, name, want)
		}
	}
}
