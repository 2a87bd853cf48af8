package admin

import (
	"strings"
	"testing"
)

func TestSimulateReadsNodePoolsAndQueues(t *testing.T) {
	const (
		dir  = " ../../../docs/simulate/"
		pool = `{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: gpu}, spec: {template: {spec: {
  nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: gpu},
  requirements: [{key: node.kubernetes.io/instance-type, operator: In, values: [g6e.xlarge]}]}}}}`
	)
	trace := "simulate --trace " + tempFile(t, "job,submit_s,duration_s,gpus,queue\na,0,360000,2,nlp\n")
	command := trace + " -f " + tempFile(t, pool)
	const onG6e = "Without any waste it costs $372." // A g6e.xlarge costs $1.861 an hour.
	prints(t, command, onG6e)
	prints(t, command+" --config "+tempFile(t, configWithNodePool), onG6e)
	prints(t, command+" -o json -f "+tempFile(t, prints(t, "create queue nlp --gpus 1 --dry-run")), "ExceedsLimit")

	prints(t, command+" --snapshot"+dir+"cluster.json", "cannot be combined")
	prints(t, command+" --config"+dir+"config.yaml", "uses a NodePool")
	prints(t, command+" --config "+tempFile(t, strings.ReplaceAll(configWithNodePool, "nodePool: gpu", "nodePool: other")), "other")
	prints(t, trace+" -f"+dir+"teams.yaml", "a simulation needs node groups")
}
