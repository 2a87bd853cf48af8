package scenarios

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"sigs.k8s.io/yaml"
)

// manualStory returns a story in the cluster that the manual's examples assume, with some settings for the queue nlp.
func manualStory(queue, files string) *txtar.Archive {
	return txtar.Parse(fmt.Appendf(nil, `
-- config.yaml --
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {}}
nodeGroups: [{name: g5, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: 16, hourlyPrice: 1}]
-- cluster.yaml --
cloud: {g5: {type: g5.xlarge, taints: ['nvidia.com/gpu:NoSchedule']}}
nodes: [{name: cpu-1, type: m5.4xlarge}]
queues: [{name: nlp, %s}]
%s`, queue, files))
}

// TestManualDay plays docs/start/concepts.md#one-job-one-day.
func TestManualDay(t *testing.T) {
	runScenario(t, manualStory("quota: 4, gpus: 4", `
-- train --
rayJobs: [{name: train, backoffLimit: 1, queue: nlp, workers: [{name: gpu, replicas: 4, min: 4, max: 4, cpu: 2, gpus: 1}]}]
-- evaluation --
pods: [{name: evaluation, queue: nlp, cpu: 2, gpus: 1}]
-- demo --
pods: [{name: demo, queue: nlp, priority: inference, cpu: 2, gpus: 1}]
-- events --
submit-jobs
create train
pass 1h
expect-on train g5 4
create evaluation
pass 1h
node-gone g5-01
pass 2h
expect-on train g5 4
expect-bound evaluation 0
create demo
pass 15m
expect-on train g5 0
expect-on demo g5 1
expect-on evaluation g5 1
expect-nodes 3
pass 45m
finish pod/demo
finish pod/evaluation
pass 3h
expect-on train g5 4
expect-purchases g5 7
complete rayjob/train
pass 15m
expect-nodes 1
expect-total-cost 31.5
`))
}

// TestManualHourlyBudget plays docs/admin/teams.md#what-an-hourly-limit-guarantees, including the node that hangs.
func TestManualHourlyBudget(t *testing.T) {
	runScenario(t, manualStory("quota: 8, scaling: '{maxHourlyCost: 5}'", `
-- train --
rayJobs: [{name: train, backoffLimit: 1, queue: nlp, workers: [{name: gpu, replicas: 4, min: 4, max: 4, cpu: 2, gpus: 1}]}]
-- job --
rayJobs: [{name: job, queue: nlp, workers: [{name: gpu, replicas: 2, min: 2, max: 2, cpu: 2, gpus: 1}]}]
-- notebook --
pods: [{name: notebook, queue: nlp, cpu: 2, gpus: 1}]
-- events --
submit-jobs
create train
pass 10m
create job
pass 10m
create notebook
pass 40m
expect-on notebook g5 1
lose g5-01
pass 2h
expect-on train g5 4
expect-on job g5 0
complete rayjob/train
pass 15m
expect-on job g5 2
expect-purchases g5 6
expect-nodes 4
`))
}

// TestManualPause plays docs/admin/teams.md#pause-a-team.
func TestManualPause(t *testing.T) {
	runScenario(t, manualStory("quota: 4, gpus: 4", `
-- train --
rayJobs: [{name: train, backoffLimit: 1, queue: nlp, workers: [{name: gpu, replicas: 2, min: 2, max: 2, cpu: 2, gpus: 1}]}]
-- notebook --
pods: [{name: notebook, queue: nlp, cpu: 2, gpus: 1}]
-- events --
submit-jobs
create train
pass 1h
pause queue/nlp upgrade until Friday
create notebook
node-gone g5-01
pass 1h
expect-on train g5 2
expect pod/notebook Paused
expect-text pod/notebook queue nlp is paused: "upgrade until Friday"
expect-headline Healthy
unpause queue/nlp
pass 10m
expect-on notebook g5 1
`))
}

// TestManualFront plays docs/admin/teams.md#move-a-job-to-the-front.
func TestManualFront(t *testing.T) {
	runScenario(t, manualStory("quota: 1, gpus: 1", `
-- next --
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata: {name: next}
value: 60
preemptionPolicy: Never
-- running --
rayJobs: [{name: running, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- older --
rayJobs: [{name: older, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- train --
rayJobs: [{name: train, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- events --
submit-jobs
create running
pass 10m
create older
pass 1m
create train
pass 1m
create next
label rayjob/train ray.io/priority-class-name=next
pass 1h
expect-evictions rayjob/running 0
expect rayjob/running Running
succeed rayjob/running
pass 10m
expect rayjob/train Running
expect rayjob/older WaitingForQuota
`))
}

// TestManualUrgentJob plays docs/admin/teams.md#start-a-job-at-once.
func TestManualUrgentJob(t *testing.T) {
	runScenario(t, manualStory("quota: 2, gpus: 2", `
-- old --
rayJobs: [{name: old, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- young --
rayJobs: [{name: young, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- train --
rayJobs: [{name: train, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- events --
submit-jobs
create old
pass 3h
create young
pass 1h
create train
pass 10m
expect rayjob/train WaitingForQuota
label rayjob/train ray.io/priority-class-name=build-preemptible
pass 10m
expect rayjob/train Running
expect-evictions rayjob/old 0
succeed rayjob/train
pass 10m
expect rayjob/young Running
`))
}

// TestManualClusterUpgrade plays the steps for Auto Scaling groups in docs/admin/operations.md#upgrade-the-cluster.
func TestManualClusterUpgrade(t *testing.T) {
	runScenario(t, manualStory("quota: 4, gpus: 4", `
-- train --
rayJobs: [{name: train, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- next --
rayJobs: [{name: next, queue: nlp, workers: [{name: gpu, replicas: 1, min: 1, cpu: 2, gpus: 1}]}]
-- events --
submit-jobs
create train
pass 1h
template g5 2
cordon g5-01
pass 2h
expect-on train g5-01 1
complete rayjob/train
create next
pass 15m
expect-on next g5-02 1
expect-nodes 2
`))
}

// TestManualTraining applies the manifest of docs/use/training.md. The job must come back after more preemptions than it has retries.
func TestManualTraining(t *testing.T) {
	page, err := os.ReadFile("../../docs/use/training.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(string(page))
	if block == nil {
		t.Fatal("the page has no manifest")
	}
	// In a real cluster, the webhook names the scheduler.
	manifest := strings.ReplaceAll(block[1], "containers:", "schedulerName: capmgr\n          containers:")
	const preemption = `
create demo
pass 10m
expect-on demo g5 1
expect rayjob/train WaitingForQuota
delete pod/demo
pass 15m
expect-on train g5 2`
	runScenario(t, manualStory("quota: 2, gpus: 2", "-- train --\n"+manifest+`
-- demo --
pods: [{name: demo, queue: nlp, priority: inference, cpu: 2, gpus: 1}]
-- events --
judge-guarantees
submit-jobs
run-job train training 3h
pass 1m
expect rayjob/train WaitingForNodes
pass 30m
expect-on train g5 2`+strings.Repeat(preemption, 3)+`
pass 4h
expect-nodes 1
expect-charged rayjob/train used 4
`))
}

// TestManualJupyterHub starts three notebooks with the profile of docs/use/other-workloads.md#jupyterhub.
func TestManualJupyterHub(t *testing.T) {
	page, err := os.ReadFile("../../docs/use/other-workloads.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile(`kubespawner_override:\n((?: {6}.*\n)+)`).FindSubmatch(page)
	if block == nil {
		t.Fatal("the page has no profile for JupyterHub")
	}
	var profile map[string]json.RawMessage
	if err := yaml.Unmarshal(block[1], &profile); err != nil {
		t.Fatal(err)
	}
	// KubeSpawner copies these settings into a pod without an owner, and the API server derives the requests from the limits.
	notebook := func(user string) string {
		return fmt.Sprintf(`
-- %[1]s --
apiVersion: v1
kind: Pod
metadata: {name: jupyter-%[1]s, labels: %[2]s}
spec:
  schedulerName: %[3]s
  tolerations: %[4]s
  containers: [{name: notebook, resources: {requests: %[5]s, limits: %[5]s}}]`,
			user, profile["extra_labels"], profile["scheduler_name"], profile["tolerations"], profile["extra_resource_limits"])
	}
	runScenario(t, manualStory("quota: 2", notebook("first")+notebook("second")+notebook("third")+`
-- events --
create first
create second
pass 10m
create third
pass 10m
expect-on jupyter g5 2
expect pod/jupyter-third NonPreemptibleOverQuota
delete pod/jupyter-first
delete pod/jupyter-second
pass 15m
expect-on jupyter-third g5 1
expect-nodes 2
`))
}
