package admin

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cli/playground"
)

const modelsConfig = `apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
webhook: {}
limits: {maxSparePercent: 0}
defaults: {scaling: {}}
nodeGroups:
- {name: t4, provider: karpenter, karpenter: {nodePool: gpu}, instanceType: g4dn.xlarge, maxNodes: 2, hourlyPrice: 0.5}
- {name: a10g, provider: karpenter, karpenter: {nodePool: gpu}, instanceType: g5.xlarge, maxNodes: 2, hourlyPrice: 1}
- {name: h100, provider: karpenter, karpenter: {nodePool: h100, capacityType: reserved}, instanceType: p5.4xlarge, maxNodes: 2, hourlyPrice: 7}
`

// startWithModels starts a playground with three GPU models and no workloads.
func startWithModels(t *testing.T, queues ...string) testPlayground {
	p := startPlayground(t, playground.Options{})
	p.write("workloads.yaml", "")
	p.write("queues.yaml", strings.Join(queues, "\n---\n"))
	p.pass(time.Hour)
	p.write("config.yaml", modelsConfig)
	p.pass(time.Minute)
	return p
}

func modelQueue(name string, gpus int, annotations string) string {
	return fmt.Sprintf(`{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: %s, annotations: {%s}}, spec: {resources: `+
		`{gpu: {quota: %d, limit: %[3]d}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}}}`, name, annotations, gpus)
}

// submit adds a RayCluster whose workers have one GPU each. The model and the priority class may be empty.
func (p testPlayground) submit(name, queue string, workers int, model, priorityClass string) {
	p.t.Helper()
	if model != "" {
		model = "ray.io/accelerator-type: " + model
	}
	if priorityClass != "" {
		priorityClass = ", priorityClassName: " + priorityClass
	}
	p.write(name+".yaml", fmt.Sprintf(`apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: %s, labels: {kai.scheduler/queue: %s%s}}
spec:
  headGroupSpec: {template: {spec: {containers: [{name: head, image: ray, resources: {limits: {cpu: 1}}}]}}}
  workerGroupSpecs:
  - {groupName: gpu, replicas: %d, minReplicas: %[4]d, maxReplicas: %[4]d, labels: {%s},
     template: {spec: {containers: [{name: worker, image: ray, resources: {limits: {cpu: 2, nvidia.com/gpu: 1}}}]}}}
`, name, queue, priorityClass, workers, model))
	p.pass(10 * time.Minute)
}

// says is like prints, but ignores line breaks and the width of columns. A text that begins with ! must be missing.
func says(t *testing.T, command string, texts ...string) {
	t.Helper()
	out := prints(t, command)
	for _, text := range texts {
		if text, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(strings.Join(strings.Fields(out), " "), text) == isUnwanted {
			t.Errorf("capmgr %s is wrong about %q:\n%s", command, text, out)
		}
	}
}

func TestAdviceNamesOnlyNodeGroupsOfTheRightModel(t *testing.T) {
	p := startWithModels(t, modelQueue("a", 1, `capmgr.io/scaling: "{maxHourlyCost: 1}"`))
	p.submit("big", "a", 5, "A10G", "")
	says(t, "explain --playground big", "maxNodes of node group a10g in the configuration to 5", "!t4", "!h100")

	// The purchases for different models add up in the budget.
	p.submit("small", "a", 4, "T4", "")
	says(t, "status --playground", "node group a10g in the configuration to 5", "node group t4 in the configuration to 4", "to 7.00 (dollars")
	p.edit("config.yaml", "maxNodes: 2, hourlyPrice: 0.5", "maxNodes: 4, hourlyPrice: 0.5")
	p.edit("config.yaml", "maxNodes: 2, hourlyPrice: 1", "maxNodes: 5, hourlyPrice: 1")
	p.write("queues.yaml", modelQueue("a", 9, `capmgr.io/scaling: "{maxHourlyCost: 7}"`))
	p.pass(10 * time.Minute)
	says(t, "status --playground --all", "!WAITING", "GPUS MODEL", "big a 5 A10G", "small a 4 T4")
}

func TestAdviceStaysWithinAReservation(t *testing.T) {
	p := startWithModels(t, modelQueue("a", 8, ""))
	p.submit("first", "a", 2, "H100", "")
	p.submit("second", "a", 1, "H100", "")
	says(t, "explain --playground second", "H100", "!maxNodes")
	says(t, "status --playground", "second a 1st 1 H100", "!maxNodes")
	p.submit("any", "a", 5, "", "")
	says(t, "explain --playground any", "!node group h100 in the configuration")
}

func TestAdviceForAModelNamesTheAnnotation(t *testing.T) {
	p := startWithModels(t, modelQueue("a", 8, `capmgr.io/gpu-models: "{H100: {quota: 2}, a10g: {limit: 1}}"`), modelQueue("b", 8, ""))
	p.submit("big", "a", 2, "A10G", "")
	const command = "kubectl annotate --overwrite queue a 'capmgr.io/gpu-models={A10G: {limit: 2}, H100: {quota: 2}}'"
	says(t, "explain --playground big", "the limit for A10G in the annotation capmgr.io/gpu-models of queue a to 2", "!spec.resources")
	says(t, "status --playground", "The limit of queue a is 1 A10G GPU", command, "!spec.resources")
	if first := p.advice("big")[0]; first.Setting != command {
		t.Errorf("the first suggestion is %+v", first)
	}

	p.submit("notebook", "b", 1, "H100", "inference")
	says(t, "status --playground", "queue b 'capmgr.io/gpu-models={H100: {quota: 1}}'")

	// The idle reservation is no way out for non-preemptible work without a quota.
	p.submit("service", "b", 6, "", "inference")
	says(t, "explain --playground service", "!node group h100", "!raise the quota for H100")
}

func TestCommandsShowModels(t *testing.T) {
	p := startWithModels(t, modelQueue("owner", 8, `capmgr.io/gpu-models: "{H100: {quota: 1, limit: 2}}"`), modelQueue("other", 8, ""))
	p.submit("borrower", "other", 2, "H100", "")
	p.pass(time.Hour)
	says(t, "status --playground", "GPU MODEL QUEUE USED QUOTA LIMIT H100 other 2 0 - 2 over quota H100 owner 0 1 2")
	says(t, "explain --playground queue/owner", "H100: 0 in use, 1 guaranteed, at most 2.", "H100.limit 2 annotation capmgr.io/gpu-models")
	says(t, "explain --playground queue/other -o json", `"model": "H100", "usedMilliGPU": 2000, "quotaMilliGPU": 0, "limitMilliGPU": -1`)
	says(t, "explain --playground borrower", "It runs on H100 GPUs")
	says(t, "explain --playground nodegroup/h100", "1 H100 GPU on each node")
	if out := prints(t, "usage --playground --by model"); !regexp.MustCompile(`MODEL.*\n *H100 +2\.\d +\$16`).MatchString(out) {
		t.Errorf("got\n%s", out)
	}
	p.write("job.txt", strings.Replace(job("new", "owner", "1", "1h"), "  template:\n", "  template:\n    metadata: {labels: {ray.io/accelerator-type: H100}}\n", 1))
	says(t, "plan --playground -f "+p.Dir+"/job.txt", "raycluster/default/borrower")

	p.edit("queues.yaml", "H100: {", "H10: {")
	p.pass(time.Minute)
	const mistake = `"H10" is not a known GPU model; did you mean H100?`
	says(t, "status --playground", "The annotation capmgr.io/gpu-models of queue owner is invalid", mistake)
	says(t, "explain --playground queue/owner", mistake)
	var warnings strings.Builder
	root := NewCommand()
	root.SetArgs([]string{"check", p.Dir + "/queues.yaml"})
	root.SetOut(&warnings)
	root.SetErr(&warnings)
	if _ = root.ExecuteContext(t.Context()); !strings.Contains(warnings.String(), mistake) {
		t.Errorf("capmgr check says: %s", &warnings)
	}
}

func TestPagesShowModels(t *testing.T) {
	p := startWithModels(t, modelQueue("owner", 1, `capmgr.io/gpu-models: "{H100: {quota: 1, limit: 2}}"`), modelQueue("other", 8, ""))
	p.submit("borrower", "other", 2, "", "")
	p.submit("first", "owner", 1, "T4", "")
	p.submit("second", "owner", 1, "A10G", "")
	p.shows("/ui/workloads/default/raycluster/borrower", "GPU model H100")
	p.shows("/ui/workloads/default/raycluster/second", "WaitingForQuota", "GPU model A10G")
	p.shows("/ui/workloads/?q=h100", "1 workload", "borrower", "Running H100", "Matching nodes: h100-")
	p.shows("/ui/workloads/?q=a10g", "1 workload", "second", "Waiting A10G")
	p.shows("/ui/queues/", "H100 other 2 0 ∞ 2 over quota H100 owner 0 1 2")
	p.shows("/ui/queues/owner", "H100 owner 0 1 2", "first 1 T4")
	p.shows("/ui/node-groups/h100", "GPU model H100")
	_, found := p.request(http.MethodGet, "/ui/workloads/?q=h100")
	p.shows("/ui/nodes/"+regexp.MustCompile(`h100-\d+`).FindString(found), "GPU model H100")

	p.write("borrower.yaml", "")
	p.pass(10 * time.Minute)
	p.shows("/ui/workloads/?q=h100", "1 workload ended", "borrower")
}
