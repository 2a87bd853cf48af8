package releases

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// beforeAncestors is the last release whose ledger has no ancestors, and charges free GPUs to the cluster.
const beforeAncestors = "9e0d782"

func outputOf(t *testing.T, dir string, input []byte, name string, args ...string) []byte {
	t.Helper()
	var problems bytes.Buffer
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stdin, cmd.Stderr = dir, bytes.NewReader(input), &problems
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &problems)
	}
	return output
}

// buildFormerAccountant builds testdata/accountant with the code of that release.
func buildFormerAccountant(t *testing.T) (program string) {
	if exec.Command("git", "cat-file", "-e", beforeAncestors).Run() != nil {
		t.Skipf("this checkout lacks the commit %s: run git fetch --unshallow", beforeAncestors)
	}
	dir := t.TempDir()
	source := outputOf(t, "../../..", nil, "git", "archive", beforeAncestors, "go.mod", "go.sum", "api", "pkg/ledger", "pkg/model", "pkg/util")
	outputOf(t, dir, source, "tar", "-xf", "-")
	check(t, os.CopyFS(dir, os.DirFS("testdata/accountant")))
	outputOf(t, dir, nil, "go", "build", "-o", "accountant", ".")
	return filepath.Join(dir, "accountant")
}

// quarterOfANode returns a cluster in which the queue team holds one GPU of a node that has four and costs $4 an hour.
func quarterOfANode(now time.Time, parent string) *snapshot.Snapshot {
	p := &snapshot.Pod{UID: "p", Gang: "job", Node: "n", Request: snapshot.Resources{MilliGPU: 1000}}
	return &snapshot.Snapshot{
		Now:        now,
		Queues:     []*snapshot.Queue{{Name: parent}, {Name: "team", Parent: parent}},
		Gangs:      []*snapshot.Gang{{ID: "job", Kind: "Job", Namespace: "ml", Name: "job", Queue: "team", Members: []*snapshot.Pod{p}}},
		Nodes:      []*snapshot.Node{{Name: "n", Group: "gpu", Allocatable: snapshot.Resources{MilliGPU: 4000}, Pods: []*snapshot.Pod{p}}},
		NodeGroups: []*snapshot.NodeGroup{{Name: "gpu", Price: 4e6, Instances: []snapshot.Instance{{ID: "n", Node: "n"}}}},
	}
}

// The two releases take turns, within one day, across midnights, and across the end of a month. At last, the queue is moved.
func TestLedgerSurvivesRollback(t *testing.T) {
	former := buildFormerAccountant(t)
	for _, hours := range []snapshot.Dollars{1, 17, 60, 250} {
		store, now := ledger.MemoryStore{}, time.Date(2026, 3, 2, 8, 30, 0, 0, time.UTC)
		for turn, parent := range []string{"first", "first", "first", "first", "second"} {
			from := now
			now = now.Add(time.Duration(hours) * time.Hour)
			snapshots := []*snapshot.Snapshot{quarterOfANode(from, parent), quarterOfANode(now, parent)}
			if turn == 0 || turn == 2 {
				input, err := json.Marshal(map[string]any{"Store": store, "Snapshots": snapshots})
				check(t, err)
				check(t, json.Unmarshal(outputOf(t, "", input, former), &store))
				continue
			}
			l, writer, err := ledger.Open(t.Context(), store)
			check(t, err)
			accountant := ledger.NewAccountant(l, nil)
			for _, s := range snapshots {
				accountant.Observe(s, nil)
			}
			check(t, writer.Save(t.Context(), accountant.Ledger()))
		}
		l, err := ledger.Load(t.Context(), store)
		check(t, err)
		want := map[string]snapshot.Dollars{"/": 6e6 * hours, "/first/team": 10e6 * hours, "/second/team": 4e6 * hours}
		for _, by := range []ledger.Grouping{ledger.ByQueue, ledger.ByWorkload} {
			got := map[string]snapshot.Dollars{}
			for _, row := range l.Rows(ledger.Query{SplitsAncestors: true}, by) {
				got[string(row.Ancestors)+row.Queue] += row.Usage.Total().Cost
			}
			if !maps.Equal(got, want) || len(l.Damage) > 0 {
				t.Errorf("turns of %d hours, by %s: got %v with the damage %v, want %v", hours, by, got, l.Damage, want)
			}
		}
	}
}
