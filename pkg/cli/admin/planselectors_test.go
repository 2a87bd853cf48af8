package admin

import (
	"strings"
	"testing"
)

func TestPlanNamesASelectorThatNoNodeMatches(t *testing.T) {
	newHome(t)
	const command = "plan --no-cluster -f ../../../docs/simulate/nodepool.yaml -f "
	copied := strings.Replace(autoscaledService, "containers: [{name: head", "nodeSelector: {pool: heads}, containers: [{name: head", 1)
	prints(t, command+tempFile(t, copied), `no node matches the node selector "pool=heads"`)

	bought := strings.Replace(autoscaledService, "containers: [{name: worker", "nodeSelector: {karpenter.sh/nodepool: gpu}, containers: [{name: worker", 1)
	if got := prints(t, command+tempFile(t, bought), "1 x gpu-g5-12xlarge"); strings.Contains(got, "node selector") {
		t.Errorf("it warns about a node that capmgr buys:\n%s", got)
	}
}
