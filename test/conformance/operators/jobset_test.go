package operators

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

const jobSet = "apiVersion: jobset.x-k8s.io/v1alpha2\nkind: JobSet\n"

// stagedJobSet returns a JobSet whose two workers are created once its driver has reached the given status.
func stagedJobSet(name, status string) string {
	return jobSet + fmt.Sprintf(`metadata: {name: %s, labels: {QUEUE}}
spec:
  replicatedJobs:
  - {name: driver, template: {spec: {template: POD(driver)}}}
  - name: worker
    dependsOn: [{name: driver, status: %s}]
    template: {spec: {parallelism: 2, completions: 2, template: POD(worker)}}`, name, status)
}

func TestJobSetGetsNodesForAllStagesAtOnce(t *testing.T) {
	belongsTo(t, "kubernetes")
	m := newTeam(t, "jobset-staged", 3)
	m.create(stagedJobSet("train", "Ready"))
	m.awaitPods("train", "1 driver running, 2 worker running")
	m.awaitStatus("jobset/train", plan.Running)
	m.expectOnePurchase(3)
}

func TestJobSetStageUsesTheQuotaOfAFinishedOne(t *testing.T) {
	belongsTo(t, "kubernetes")
	m := newTeam(t, "jobset-complete", 2, 2)
	m.create(stagedJobSet("train", "Complete"))
	m.finish(m.awaitPods("train", "1 driver running")...)
	m.awaitPods("train", "1 driver succeeded, 2 worker running")
}

// Both drivers would fit together, but then neither JobSet could get its workers.
func TestJobSetsRunOneAfterTheOther(t *testing.T) {
	belongsTo(t, "kubernetes")
	m := newTeam(t, "jobset-in-turn", 0, 6)
	first := m.create(stagedJobSet("first", "Ready"))
	m.awaitStatus("jobset/first", plan.ExceedsLimit)
	m.create(stagedJobSet("second", "Ready"))
	m.awaitStatus("jobset/second", plan.ExceedsLimit)
	m.setLimit(4)

	running := m.awaitPods("first", "1 driver running, 2 worker running")
	m.awaitStatus("jobset/second", plan.WaitingForQuota)
	m.awaitPods("second", "1 driver pending")
	m.finish(running...)
	m.awaitCondition(first, "Completed")
	m.awaitPods("second", "1 driver running, 2 worker running")
}

// The first pod of a Job would also fit into the smallest rack, where the second one could not follow.
func TestJobSetWithExclusivePlacement(t *testing.T) {
	belongsTo(t, "kubernetes")
	m := newTeam(t, "jobset-exclusive", 4, 1, 4, 2)
	m.create(jobSet + `metadata: {name: train, labels: {QUEUE}, annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: test/rack}}
spec: {replicatedJobs: [{name: worker, replicas: 2, template: {spec: {parallelism: 2, completions: 2, template: POD(worker)}}}]}`)
	m.expectOwnRacks(m.awaitPods("train", "4 worker running"), "jobset.sigs.k8s.io/job-index")
}

// documentedFailurePolicy returns the podFailurePolicy that the documentation recommends, as a field of a flow mapping.
func documentedFailurePolicy(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/use/other-workloads.md")
	if err != nil {
		t.Fatal(err)
	}
	rule := regexp.MustCompile(`podFailurePolicy:\s+rules:\s+- (\{.*\})\n`).FindSubmatch(page)
	if rule == nil {
		t.Fatal("docs/use/other-workloads.md shows no podFailurePolicy")
	}
	return fmt.Sprintf("podFailurePolicy: {rules: [%s]}", rule[1])
}

const jobSetWithoutRetries = jobSet + `metadata: {name: train, labels: {QUEUE}}
spec:
  replicatedJobs:
  - {name: worker, template: {spec: {parallelism: 2, completions: 2, backoffLimit: 0, template: POD(worker)}}}`

func TestJobSetReturnsAfterPreemption(t *testing.T) {
	belongsTo(t, "kubernetes")
	m := newTeam(t, "jobset-preempted", 2, 2)
	m.create(strings.Replace(jobSetWithoutRetries, "backoffLimit: 0", "backoffLimit: 0, "+documentedFailurePolicy(t), 1))
	m.awaitPods("train", "2 worker running")
	urgent := m.preempt()
	m.awaitPods("train", "2 worker pending")
	m.remove(urgent)
	m.awaitPods("train", "2 worker running")
}

func TestJobSetWithoutFailurePolicyFailsByPreemption(t *testing.T) {
	belongsTo(t, "kubernetes")
	m := newTeam(t, "jobset-fails", 2, 2)
	train := m.create(jobSetWithoutRetries)
	m.awaitPods("train", "2 worker running")
	m.preempt()
	m.awaitCondition(train, "Failed")
}

func TestSuspendedJobSetShowsNoOldStatus(t *testing.T) {
	belongsTo(t, "kubernetes")
	m := newTeam(t, "jobset-suspended", 2, 2)
	train := m.create(jobSetWithoutRetries)
	m.awaitStatus("jobset/train", plan.Running)
	m.patch(train, "spec: {suspend: true}")
	m.awaitPods("train", "")
	if out, problems, _, _ := cluster.Capmgr(t.Context(), "explain", "jobset/train", "-n", m.name); !strings.Contains(problems, "has no pods") {
		t.Errorf("got %q and the error %q, want to be told that it has no pods", out, problems)
	}
}
