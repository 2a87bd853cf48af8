package admin

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cli/playground"
)

// In the example, the queue speech uses 4 of its 6 GPUs, and each GPU costs $1.006 an hour.

func TestAdvisedBudgetPaysForIdleNodesToo(t *testing.T) {
	p := startExample(t)
	text, err := os.ReadFile(filepath.Join(p.Dir, "workloads.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	_, withoutChat, _ := strings.Cut(string(text), "---\n")
	p.write("workloads.yaml", withoutChat)
	p.pass(time.Minute)
	p.write("six.yaml", job("six", "speech", "6", "1h"))
	p.pass(time.Minute)
	prints(t, "explain --playground job/six", "of queue speech to 10.", "of queue speech to 10.06 (dollars per hour)")
}

func TestAdvisedLimitCountsPromisedGPUs(t *testing.T) {
	for limited, want := range map[string]string{"": `"limit":8`, "A10G": "A10G: {limit: 8}"} {
		p := startExample(t)
		if limited != "" {
			p.edit("queues.yaml", "quota: 6, limit: 6", "quota: 6, limit: 20")
			p.edit("queues.yaml", "  name: speech\n  annotations:\n",
				fmt.Sprintf("  name: speech\n  annotations:\n    capmgr.io/gpu-models: '{%s: {limit: 6}}'\n", limited))
		}
		p.write("first.yaml", job("first", "speech", "2", "1h"))
		p.pass(time.Minute) // Its nodes are booting.
		p.write("second.yaml", job("second", "speech", "2", "1h"))
		p.pass(time.Minute)
		p.shows("/ui/", "Queue speech uses or has been promised 6")
		if first := p.advice("second")[0]; !strings.Contains(first.Setting, want) {
			t.Errorf("the first suggestion lacks %s: %s", want, first.Setting)
		}
	}
}

func TestPastMonthShowsTheTreeOfItsTime(t *testing.T) {
	p := startExample(t)
	p.pass(playground.ExampleOpens.AddDate(0, 0, 18).Sub(p.Page.Now()))
	p.write("dept.yaml", "{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: dept}}")
	p.edit("queues.yaml", "spec:\n  resources:\n    gpu: {quota: 4, limit: 12", "spec:\n  parentQueue: dept\n  resources:\n    gpu: {quota: 4, limit: 12")
	p.pass(time.Hour)
	p.shows("/ui/spending/queues.csv", "dept")
	p.shows("/ui/spending/queues.csv?period=last-month", "vision")
	p.lacks("/ui/spending/queues.csv?period=last-month", "dept")
}

// A forecast would otherwise ask the cloud for another reserved node every three minutes, for a simulated week.
func TestClusterWithoutLimitsKeepsItsReservations(t *testing.T) {
	s := startExample(t).State()
	_, config := s.WithoutLimits(s.Config)
	for k, g := range config.NodeGroups {
		if isKept := *g.MaxNodes == *s.Config.NodeGroups[k].MaxNodes; isKept != (g.Name == "g6e-reserved") {
			t.Errorf("%s may have %d nodes", g.Name, *g.MaxNodes)
		}
	}
}
