package e2e

import (
	"context"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// deleteProtectedNodes deletes three nodes of Karpenter whose pods have do-not-disrupt. On a Spot node, capmgr's own mark must not hold up
// the drain, but a user's mark must. On another node, a job keeps the mark until it ends, and its status and doctor say so.
func (c *usedCluster) deleteProtectedNodes(t *testing.T) {
	requireRealKarpenter(t)
	if !c.hasCapmgr {
		return
	}
	c.addNodePool(t, "spot", "m5.xlarge", "{key: spot, effect: NoSchedule}")
	c.kubectl(t, "patch", "nodepool/spot", "--type=json",
		`--patch=[{"op": "replace", "path": "/spec/template/spec/requirements/1/values", "value": ["spot"]}]`)
	worker := largePod()
	selectPool(&worker, "spot")
	standing, job := storyCluster("crawl", worker, 1), storyJob("distill", 1)
	worker.Annotations = map[string]string{v1alpha1.DoNotDisruptAnnotation: "true"}
	marked := storyCluster("index", worker, 1)
	c.submit(t, standing, marked, job)
	c.waitForWorkloads(t)

	ofJob, ofMarked, ofStanding := c.protectedWorker(t, job.Name), c.protectedWorker(t, marked.Name), c.protectedWorker(t, standing.Name)
	c.history.expectLoss(&ofStanding)
	c.kubectl(t, "delete", "node", "--wait=false", ofJob.Spec.NodeName, ofMarked.Spec.NodeName)
	c.kubectl(t, "delete", "node", "--timeout=5m", ofStanding.Spec.NodeName)
	c.waitForWorkloads(t)
	// capmgr status would need a kubelet to forward a port, so this reads the status of the job.
	for _, command := range []string{"kubectl get rayjob " + job.Name + " --output=json", "capmgr doctor"} {
		eventually(t, 30*time.Second, command+" to name the blocked drain", func(context.Context) (bool, string, error) {
			out := c.shell(t, command+" || true")
			return strings.Contains(out, ofJob.Spec.NodeName), out, nil
		})
	}
	if c.protectedWorker(t, job.Name).UID != ofJob.UID || c.protectedWorker(t, marked.Name).UID != ofMarked.UID {
		t.Error("a protected worker was replaced")
	}
	c.finish(t, standing, marked, job)
	c.kubectl(t, "wait", "--for=delete", "--timeout=5m", "node/"+ofJob.Spec.NodeName)
}

// protectedWorker returns the only worker of a workload, which must have do-not-disrupt.
func (c *usedCluster) protectedWorker(t *testing.T, workload string) corev1.Pod {
	t.Helper()
	workers := c.history.workersOf(workload)
	if len(workers) != 1 || workers[0].Annotations[v1alpha1.DoNotDisruptAnnotation] != "true" {
		t.Fatalf("want one protected worker of %s: %+v", workload, workers)
	}
	return workers[0]
}
