package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
)

// This file has the part of TestClusterInUse in which nodes are replaced under a service. It needs the real Karpenter.

const (
	modelPool  = "models"
	imageLabel = "e2e/image"
	// Both types have one GPU. Karpenter's provider for KWOK never runs out of instances, so during a shortage, the NodePool does not allow
	// the cheap type.
	cheapType, dearType = "g5.xlarge", "g5.8xlarge"
	serviceReplicas     = 3
)

func hasRealKarpenter() bool { return os.Getenv("CAPMGR_KARPENTER") != "" }

func requireRealKarpenter(t *testing.T) {
	t.Helper()
	if !hasRealKarpenter() {
		t.Skip("requires Karpenter: run make test-karpenter")
	}
}

// setModelPool creates or changes a NodePool with Karpenter's default policy and budget for disruptions.
func (c *usedCluster) setModelPool(t *testing.T, image, instanceTypes string) {
	t.Helper()
	failOn(t, c.ApplyText(t.Context(), fmt.Sprintf(`
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: %[1]s}
spec:
  template:
    metadata: {labels: {%s: %s}}
    spec:
      nodeClassRef: {group: karpenter.kwok.sh, kind: KWOKNodeClass, name: default}
      requirements:
      - {key: node.kubernetes.io/instance-type, operator: In, values: [%s]}
      - {key: karpenter.sh/capacity-type, operator: In, values: [on-demand]}
      - {key: topology.kubernetes.io/zone, operator: In, values: [us-east-1a]}
      taints: [{key: %[1]s, effect: NoSchedule}]
`, modelPool, imageLabel, image, instanceTypes)))
}

// selectPool makes a pod run in a NodePool that has its own name as a taint.
func selectPool(pod *corev1.PodTemplateSpec, pool string) {
	pod.Spec.NodeSelector = map[string]string{karpenterPoolLabel: pool}
	pod.Spec.Tolerations = []corev1.Toleration{{Key: pool, Operator: corev1.TolerationOpExists}}
}

// configureModelPool edits the configuration that eks init has written. It raises the cost limit, and shortens the times for which capmgr
// leaves young nodes and pods alone.
func (c *usedCluster) configureModelPool(t *testing.T) {
	t.Helper()
	path := filepath.Join(c.home, "config.yaml")
	text, err := os.ReadFile(path)
	failOn(t, err)
	var config map[string]any
	failOn(t, yaml.Unmarshal(text, &config))
	config["limits"] = map[string]string{"maxHourlyCost": "25.00"}
	for _, item := range config["nodeGroups"].([]any) {
		if group := item.(map[string]any); group["name"] == modelPool {
			group["expectedBootTime"], group["provisionTimeout"], group["scaleDownAfterIdle"] = "10s", "1m", "10s"
		}
	}
	text, err = yaml.Marshal(config)
	failOn(t, err)
	failOn(t, os.WriteFile(path, text, 0o600))
}

func (c *usedCluster) renewNodesOfKarpenter(t *testing.T) {
	requireRealKarpenter(t)
	c.renewNodes(t, "Karpenter", nil)
}

func (c *usedCluster) renewNodesOfCapmgr(t *testing.T) {
	requireRealKarpenter(t)
	c.shell(t, "capmgr create queue serving --gpus 4 --max-hourly-cost 10") // That is just enough for four nodes of the dear type.
	c.renewNodes(t, "capmgr", map[string]string{v1alpha1.QueueLabel: "serving"})
}

// renewNodes starts a service and a training without checkpoints during a shortage. Then the shortage ends, the nodes get a new image, and
// an administrator deletes a node. Whoever buys the nodes, the service must end on current ones of the cheap type. checkNoHarm notices if
// the training is stopped. The move for money comes first, because it would have to wait for a day after any other move.
func (c *usedCluster) renewNodes(t *testing.T, buyer string, labels map[string]string) {
	service, training := storyService("translate"), storyJob("pretrain", 1)
	service.Labels, training.Labels = labels, labels
	workers := &service.Spec.RayClusterSpec.WorkerGroupSpecs[0]
	workers.Replicas = new(int32(serviceReplicas))
	selectPool(&workers.Template, modelPool)
	selectPool(&training.Spec.RayClusterSpec.WorkerGroupSpecs[0].Template, modelPool)
	for _, workload := range []client.Object{service, training} {
		c.submit(t, workload)
		c.waitForWorkloads(t)
	}
	c.waitForReplicas(t, service.Name, nodeKind{buyer, dearType, "first"})

	replicas := c.history.followReplicas(service.Name, func() ([]string, error) { return c.usableModelNodes(t.Context()) })
	c.setModelPool(t, "first", dearType+", "+cheapType)
	c.waitForReplicas(t, service.Name, nodeKind{buyer, cheapType, "first"})
	c.setModelPool(t, "second", dearType+", "+cheapType)
	c.waitForReplicas(t, service.Name, nodeKind{buyer, cheapType, "second"}, c.checkNoAlarm)
	c.kubectl(t, "delete", "node", c.history.workersOf(service.Name)[0].Spec.NodeName, "--timeout=10m")
	c.waitForReplicas(t, service.Name, nodeKind{buyer, cheapType, "second"})
	c.waitForModelNodes(t, serviceReplicas+1)
	c.history.stopFollowing()
	failOn(t, replicas.err)

	t.Logf("the service had at least %d replicas, which were moved %d times", replicas.fewest, replicas.moves)
	c.fewestReplicas = append(c.fewestReplicas, replicas.fewest)
	if buyer == "capmgr" && (replicas.fewest < serviceReplicas-1 || replicas.moves != 2*serviceReplicas+1 || len(replicas.stranded) > 0) {
		t.Errorf("want one move at a time, no needless one, and none before the new node is ready; %v had no node to go to", replicas.stranded)
	}
	c.finish(t, service, training)
	c.removeNodes(t, func(node string) bool { return c.history.claimOf(node).pool == modelPool })
	c.setModelPool(t, "first", dearType)
}

// waitForReplicas waits until all replicas of a service are ready on nodes of one kind, and repeats some checks meanwhile.
func (c *usedCluster) waitForReplicas(t *testing.T, service string, want nodeKind, checks ...func(*testing.T)) {
	t.Helper()
	began := time.Now()
	eventually(t, 2*time.Minute, fmt.Sprint("all replicas to be on nodes like ", want), func(context.Context) (bool, string, error) {
		for _, check := range checks {
			check(t)
		}
		var got []nodeKind
		for _, p := range c.history.workersOf(service) {
			if isServing(&p) {
				got = append(got, c.history.claimOf(p.Spec.NodeName).nodeKind)
			}
		}
		return slices.Equal(got, slices.Repeat([]nodeKind{want}, serviceReplicas)), fmt.Sprint(got), nil
	})
	t.Logf("all replicas were on nodes like %v after %s", want, time.Since(began).Round(time.Second))
}

// checkNoAlarm fails if capmgr status asks for an administrator. It rightly says that kube-scheduler also allocates GPUs in this cluster.
func (c *usedCluster) checkNoAlarm(t *testing.T) {
	t.Helper()
	if !c.hasCapmgr {
		return
	}
	var o overview.Overview
	failOn(t, json.Unmarshal([]byte(c.shell(t, "capmgr status --output=json --manager-address="+c.chart.LeaderAddress())), &o))
	for _, p := range o.Problems {
		if cause := p.Cause.String(); p.Class != overview.ResolvesItself && !strings.HasPrefix(cause, "Two schedulers") {
			t.Errorf("routine work is reported as a problem: %s", cause)
		}
	}
}

func (c *usedCluster) waitForModelNodes(t *testing.T, want int) {
	t.Helper()
	eventually(t, time.Minute, fmt.Sprintf("%d nodes to be left", want), func(context.Context) (bool, string, error) {
		var left []claimRecord
		for _, claim := range c.history.allClaims() {
			if claim.pool == modelPool && !claim.isGone {
				left = append(left, claim)
			}
		}
		return len(left) == want, fmt.Sprint(left), nil
	})
}
