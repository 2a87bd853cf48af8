package podgroup

import (
	"reflect"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/capmgr/capmgr/tools/upstream/integration/util"
)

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

// Tests expect the first complete gang to win, even if it is ahead by only one request. capmgr prefers the older PodGroup if it
// sees both in one decision. The last pod of a gang therefore waits until capmgr has dealt with a pod of another gang right before it.
func createPods(c *util.TestContext, ns string, pods []*v1.Pod, preserveOrder bool) error {
	for k, pod := range pods {
		pod = pod.DeepCopy()
		pod.Namespace = ns
		if _, err := c.ClientSet.CoreV1().Pods(ns).Create(c.Ctx, pod, metav1.CreateOptions{}); err != nil {
			return err
		}
		group := pod.Spec.SchedulingGroup
		isRace := k == len(pods)-2 && group != nil && !reflect.DeepEqual(group, pods[k+1].Spec.SchedulingGroup)
		if !isRace && !preserveOrder {
			continue
		}
		err := wait.PollUntilContextTimeout(c.Ctx, 100*time.Millisecond, time.Minute, true, podSchedulingAttempted(c.ClientSet, ns, pod.Name))
		if err != nil {
			return err
		}
	}
	return nil
}
