package scenarios

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
)

// TestGeneratedClustersWithSharedNodes lets the judge check the scaling limits at every start, while the jobs of three teams come and
// go on nodes with several GPUs. The other generated clusters have too few workloads for nodes to change hands often.
func TestGeneratedClustersWithSharedNodes(t *testing.T) {
	for seed := *generatedFrom; seed < *generatedFrom+max(10, *generatedRuns/8); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			archive := drawSharedNodes(seed)
			s, err := newScenario(archive)
			if err != nil {
				t.Fatal(err)
			}
			output, err := s.runAll(eventsOf(archive))
			if err != nil {
				t.Errorf("got the error %v in\n%s", err, txtar.Format(withEvents(archive, output)))
			}
		})
	}
}

func drawSharedNodes(seed uint64) *txtar.Archive {
	random := rand.New(rand.NewPCG(seed, 0))
	oneOf := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	limit := func() string {
		return oneOf("maxHourlyCost: 3", "maxHourlyCost: 7", "maxHourlyCost: 12", "maxGPUs: 2", "maxGPUs: 6", "maxNodes: {four: 1, eight: 0}", "nodeGroups: [four]")
	}
	text := fmt.Appendf(nil, `-- config.yaml --
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
nodeGroups:
- {name: four, provider: aws, aws: {autoScalingGroup: four}, maxNodes: 4, minNodes: %s}
- {name: eight, provider: aws, aws: {autoScalingGroup: eight}, maxNodes: 2}
queues: {a: {scaling: {%s}}, b: {scaling: {%s}}, both: {scaling: {%s}}, c: {scaling: {}}}
-- cluster.yaml --
cloud: {four: {type: g5.12xlarge}, eight: {type: g5.48xlarge}}
nodes: [{name: cpu-1, cpu: 32, memory: 128Gi}]
queues: [{name: both, quota: 8}, {name: a, parent: both, quota: 4}, {name: b, parent: both, quota: 0}, {name: c, quota: 4}]
`, oneOf("0", "0", "0", "1"), limit(), limit(), oneOf("", limit()))
	var events, alive []string
	for k := range 24 {
		name, queue := fmt.Sprint("job", k), oneOf("a", "b", "c")
		gpus := oneOf("1", "1", "2", "3")
		if queue == "c" {
			gpus = oneOf(gpus, "5")
		}
		text = fmt.Appendf(text, "-- %s --\nrayClusters: [{name: %[1]s, queue: %s, priority: %s, workers: [{name: gpu, min: 1, replicas: %s, cpu: 2, gpus: %s}]}]\n",
			name, queue, oneOf("train", "train", "build-preemptible"), oneOf("1", "1", "2"), gpus)
		events, alive = append(events, "create "+name), append(alive, name)
		if at := random.IntN(len(alive)); len(alive) > 6 {
			events = append(events, "delete raycluster/"+alive[at])
			alive = slices.Delete(alive, at, at+1)
		}
		events = append(events, "pass "+oneOf("10s", "2m", "6m", "20m"))
	}
	return txtar.Parse(fmt.Appendf(text, "-- events --\n%s\n", strings.Join(events, "\n")))
}
