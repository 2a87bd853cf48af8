package admin

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cli/playground"
)

func TestExplainTakesTheNamesInStatus(t *testing.T) {
	p := startPlayground(t, playground.Options{})
	p.write("far.yaml", strings.Replace(job("a-name-that-is-longer-than-any-column", "research", "64", "1h"),
		"metadata:\n", "metadata:\n  namespace: far\n", 1))
	p.pass(10 * time.Minute)
	_, waiting, _ := strings.Cut(prints(t, "status --playground", "job/far/a-name-that-is-longer-than-any-column "), "\nWAITING")
	waiting, _, _ = strings.Cut(waiting, "\n\n")
	for _, row := range strings.Split(waiting, "\n")[1:] {
		cells := strings.Fields(row)
		prints(t, "explain --playground "+cells[0], cells[0]+" in queue "+cells[1], cells[len(cells)-1])
	}
}

func TestStatusListsAllWorkloadsOnRequest(t *testing.T) {
	p := startPlayground(t, playground.Options{})
	for k := range 14 {
		name := fmt.Sprint("lost-", k)
		p.write(name+".yaml", job(name, "missing-"+name, "1", "1h"))
	}
	p.pass(10 * time.Minute)
	prints(t, "status --playground", "more workloads (--all lists them)", "more problems (--all lists them)")
	if all := prints(t, "status --playground --all"); strings.Count(all, "\njob/default/lost-") != 14 || strings.Contains(all, "--all") {
		t.Errorf("got\n%s", all)
	}
	all := prints(t, "status --playground --all -o json", "lost-13")
	if strings.Contains(all, "moreWaiting") || strings.Contains(all, "moreProblems") {
		t.Errorf("got\n%s", all)
	}
}

func TestHeadlineNamesTheWorkload(t *testing.T) {
	p := startPlayground(t, playground.Options{})
	p.write("long.yaml", job("long", "no-such-queue", "2", "48h"))
	p.pass(10 * time.Minute)
	if status := prints(t, "status --playground"); !strings.HasPrefix(status, "long cannot start: ") {
		t.Errorf("got\n%s", status)
	}
}

func TestStatusShowsBudgetsAndRunningWorkloads(t *testing.T) {
	startExample(t)
	budget := regexp.MustCompile(`\nresearch .* 16 +\$3,\d{3} +\$5,000\n`)
	if out := prints(t, "status --playground", "SPENT", "BUDGET"); !budget.MatchString(out) || strings.Contains(out, "RUNNING") {
		t.Errorf("got\n%s", out)
	}
	train := regexp.MustCompile(`\nraycluster/default/train +research +8 +A10G +\$11.34 `)
	if out := prints(t, "status --playground --all"); !train.MatchString(out) {
		t.Errorf("got\n%s", out)
	}
}
