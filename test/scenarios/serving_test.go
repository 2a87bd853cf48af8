package scenarios

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

const servingStory = `
-- config.yaml --
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaults: {scaling: {}}
nodeGroups:
- {name: g5, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: 4}
- {name: spot, provider: aws, aws: {autoScalingGroup: spot}, maxNodes: 4}
-- cluster.yaml --
cloud:
  g5: {type: g5.12xlarge, taints: ['nvidia.com/gpu:NoSchedule']}
  spot: {type: g5.12xlarge, spot: true, taints: ['nvidia.com/gpu:NoSchedule'], labels: {karpenter.sh/capacity-type: spot}}
nodes: [{name: cpu-1, type: m5.4xlarge}]
queues: [{name: nlp, quota: 8}]
-- chat --
%s
-- events --
roll-out
create chat
pass 10m
expect-on chat g5 1
scale rayservice/chat %s
pass 10m
expect-on chat %s
`

// TestServingPage applies the manifests of docs/use/serving.md, and lets each service grow.
func TestServingPage(t *testing.T) {
	page, err := os.ReadFile("../../docs/use/serving.md")
	if err != nil {
		t.Fatal(err)
	}
	// In a real cluster, the webhook names the scheduler.
	text := strings.ReplaceAll(string(page), "containers:", "schedulerName: capmgr\n          containers:")
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(text, -1)
	if len(blocks) != 2 {
		t.Fatalf("the page has %d manifests, want 2", len(blocks))
	}
	service, groups := blocks[0][1], blocks[1][1]
	withoutGroups, _, _ := strings.Cut(service, "    workerGroupSpecs:")
	runScenario(t, txtar.Parse(fmt.Appendf(nil, servingStory, service, "base 2", "g5 2")))
	runScenario(t, txtar.Parse(fmt.Appendf(nil, servingStory, withoutGroups+groups, "peak 1", "spot 1")))
}
