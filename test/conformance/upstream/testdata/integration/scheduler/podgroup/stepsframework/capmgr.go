package podgroup

import "github.com/capmgr/capmgr/tools/upstream/integration/util"

// These steps look into the queue of kube-scheduler. For capmgr, the pods have to say that they wait.

func waitForPodsInUnschedulableEntities(c *util.TestContext, ns string, pods []string) error {
	return waitForPodsUnschedulable(c, ns, pods)
}

func waitForPodsInIncompletePodGroupPods(c *util.TestContext, ns string, pods []string) error {
	return waitForPodsUnschedulable(c, ns, pods)
}

func verifyPodSchedulingAttempts(c *util.TestContext, ns string, check *VerifyPodsSchedulingAttempts) error {
	return waitForPodsUnschedulable(c, ns, check.PodNames)
}
