package scheduler_test

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// maxFunctions limits how many deciding functions run for the smallest cluster, by kind of decision. Package explain
// decides nothing, and is not counted.
var maxFunctions = map[string]int{"Bind": 58, "Purchase": 80, "Evict": 106}

// maxFunctionLines limits the length of the functions of the scheduler.
const maxFunctionLines = 60

// TestSmallestClusters decides on the smallest cluster for each kind of decision. TestCodePathsAreShort counts the
// functions that run.
func TestSmallestClusters(t *testing.T) {
	for name, test := range map[string]struct {
		setup func(*testCluster)
		want  []string
	}{
		"Bind": {func(c *testCluster) {
			c.addNodes(2, 1)
			c.addGang("new", "q", 50, 2, 2)
		}, []string{"bind gang/default/new"}},
		"Purchase": {func(c *testCluster) {
			c.addNodeGroup("g5", "a", 1, 1_006_000)
			c.setPurchaseLimits("q", nil)
			c.addGang("new", "q", 50, 1, 1)
		}, []string{"create capacity request", "launch 1 node of g5"}},
		"Evict": {func(c *testCluster) {
			c.addNodes(1, 1)
			c.addGang("low", "q", 50, 1, 1, 0)
			c.addGang("new", "q", 75, 1, 1)
		}, []string{"evict all pods of gang/default/low"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.addQueue("q", "", unlimited, unlimited)
			test.setup(c)
			steps := c.steps()
			if len(steps) != len(test.want) {
				t.Fatalf("got %d steps, want %d:\n%s", len(steps), len(test.want), strings.Join(steps, "\n"))
			}
			for k, want := range test.want {
				if !strings.HasPrefix(steps[k], want) {
					t.Errorf("got step %q, want %q", steps[k], want)
				}
			}
		})
	}
}

// TestCodePathsAreShort runs TestSmallestClusters with coverage.
func TestCodePathsAreShort(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "scheduler.test")
	run(t, "go", "test", "-c", "-covermode=set", "-coverpkg=.,./queue,./preempt,../model/...", "-o", binary, ".")
	for name, most := range maxFunctions {
		t.Run(name, func(t *testing.T) {
			profile := filepath.Join(t.TempDir(), "cover.out")
			run(t, binary, "-test.run=^TestSmallestClusters$/^"+name+"$", "-test.coverprofile="+profile)
			var executed []string
			for line := range strings.Lines(run(t, "go", "tool", "cover", "-func="+profile)) {
				if fields := strings.Fields(line); fields[0] != "total:" && fields[2] != "0.0%" {
					executed = append(executed, strings.Join(fields[:2], " "))
				}
			}
			t.Logf("%d functions run", len(executed))
			if len(executed) > most {
				t.Errorf("more than %d functions run:\n%s", most, strings.Join(executed, "\n"))
			}
		})
	}
}

func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s%s", name, strings.Join(args, " "), err, out, &stderr)
	}
	return string(out)
}

func TestFunctionsAreShort(t *testing.T) {
	checkFunctionLengths(t, ".")
	checkFunctionLengths(t, "../model")
}

func checkFunctionLengths(t *testing.T, dir string) {
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, 0)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			if lines := files.Position(f.End()).Line - files.Position(f.Pos()).Line + 1; lines > maxFunctionLines {
				t.Errorf("%s: %s has %d lines, more than %d",
					files.Position(f.Pos()), f.Name.Name, lines, maxFunctionLines)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
