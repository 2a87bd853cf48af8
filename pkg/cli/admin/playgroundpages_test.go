package admin

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cli/playground"
)

func (p testPlayground) remove(name string) {
	if err := os.Remove(filepath.Join(p.Dir, name)); err != nil {
		p.t.Fatal(err)
	}
}

func TestPagesTellTheTruthAboutTheStories(t *testing.T) {
	p := startExample(t)
	p.shows("/ui/workloads/?q=scratch", "1 workload ended in the last 40 days", "scratch")
	p.shows("/ui/workloads/default/raycluster/scratch", "Total cost")

	detector := p.press("preempt")
	p.pass(2 * time.Minute)
	p.shows(detector, "It pays $6.04/h with the nodes that it waits for")
	p.pass(8 * time.Minute)
	p.lacks(detector, "that it waits for")
	p.shows(detector, "Cost now $6.04", "Nodes It pays $6.04/h", "from 4 to 6 workers: capacity is on its way")
	if _, page := p.request(http.MethodGet, detector); strings.Count(page, "In use") != 6 {
		t.Errorf("detector has six workers, and its page says:\n%s", page)
	}

	tune, finetune := p.press("budget"), p.press("submit")
	p.pass(time.Minute)
	status := prints(t, "explain --playground tune", "BudgetExceeded", "It is expected to start")
	if strings.Contains(status, "preempt") {
		t.Errorf("the status has a second cause or a second time:\n%s", status)
	}
	prints(t, "explain --playground -v tune", "reclaimWaitFactor", "reclaimTimeout")
	for range 16 {
		p.lacks(finetune, "does not know when", "Delete it")
		p.pass(time.Minute)
	}
	p.shows("/ui/workloads/?q=finetune", "1 workload ended", "Finished")
	p.lacks(finetune, "It pays")

	p.remove("tune.yaml")
	p.pass(time.Minute)
	p.shows(tune, "Not found")

	caption := p.press("break")
	p.pass(45 * time.Minute)
	p.remove("caption.yaml")
	p.pass(5 * time.Minute)
	p.shows(caption, "caption Failed", "Its pods were failing until then")
	p.lacks(caption, "Finished", "ran for")
	p.shows("/ui/workloads/?state=finished&q=caption", "Failed")
}

func TestDeletedWorkloadsAreNotCalledFinished(t *testing.T) {
	p := startPlayground(t, playground.Options{})
	p.pass(time.Minute) // Their nodes are booting.
	manifests, err := os.ReadFile(filepath.Join(p.Dir, "workloads.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	const train = "/ui/workloads/default/raycluster/train"
	p.remove("workloads.yaml")
	p.pass(5 * time.Minute)
	p.shows(train, "train Deleted", "It was deleted, and never ran")
	p.lacks(train, "Finished")

	p.write("workloads.yaml", string(manifests))
	p.pass(time.Hour)
	p.remove("workloads.yaml")
	for range 3 {
		p.pass(time.Minute)
		p.lacks(train, "Finished", "Waiting")
	}
	p.lacks("/ui/workloads/?state=finished", "Finished")
}

func TestPagesNameAFileThatIsNotApplied(t *testing.T) {
	p := startExample(t)
	const note = "Your last change is not applied"
	for text, want := range map[string]string{
		"kind: Queue\nmetadata: {name: \"a}\n":                     "yaml: line",
		"apiVersion: ray.io/v1\nkind: RayJob\nmetadata: {name: a}": "rayClusterSpec",
	} {
		p.write("mine.yaml", text)
		if page := p.press("submit"); page != "/ui/" {
			t.Errorf("the button leads to %s", page)
		}
		for _, path := range []string{"/ui/", "/ui/queues/research"} {
			p.shows(path, note, "mine.yaml", want)
		}
		p.lacks("/ui/", "Watch")
	}
	p.remove("mine.yaml")
	p.pass(0)
	p.lacks("/ui/", note)
}
