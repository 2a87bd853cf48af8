package releases

import (
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/capmgr/capmgr/pkg/simulate"
)

var (
	recorded = flag.String("record", "", "write names.txt and api.txt of this version")
	source   = flag.String("source", "../../..", "directory with the files of the version for -record")
)

// TestNames checks that the Go names and keys in api, the JSON fields, the reasons and the metrics of each released
// version still exist.
func TestNames(t *testing.T) {
	if *recorded != "" {
		text := strings.Join(sets.List(namesIn(t, *source)), "\n") + "\n"
		check(t, os.WriteFile(filepath.Join(*recorded, "names.txt"), []byte(text), 0o600))
	}
	current, former := namesIn(t, "../../.."), read(t, "../../../pkg/model/plan/former.go")
	forEach(t, "names.txt", func(t *testing.T, path string) {
		for _, name := range strings.Split(strings.TrimSpace(read(t, path)), "\n") {
			words := strings.Fields(name)
			isAlias := words[0] == "plan" && strings.Contains(former, strconv.Quote(words[2]))
			if !current.Has(name) && !isAlias {
				t.Errorf("%s is gone: keep it beside its new name", name)
			}
		}
	})
}

// namesIn returns lines with an area, a kind of name, and the name.
func namesIn(t *testing.T, root string) sets.Set[string] {
	t.Helper()
	names := sets.New[string]()
	for dir, area := range map[string]string{
		"api/queue/v2": "queue", "api/tags": "api", "api/v1alpha1": "api", "pkg/cli/doctor": "doctor",
		"pkg/metrics": "metrics", "pkg/console/overview": "status", "pkg/model/plan": "plan", "pkg/model/snapshot": "plan",
		"pkg/model/message": "status",
		"pkg/workload/ray":  "annotations", "pkg/simulate": "simulate", "pkg/simulate/trial": "trial",
		"pkg/simulate/replay": "simulate",
	} {
		paths, err := filepath.Glob(filepath.Join(root, dir, "*.go"))
		check(t, err)
		for _, path := range paths {
			if strings.HasSuffix(path, "_test.go") || strings.Contains(path, "zz_generated") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			check(t, err)
			for node := range ast.Preorder(file) {
				for _, name := range namesOf(node, strings.HasPrefix(dir, "api/")) {
					names.Insert(area + " " + name)
				}
			}
		}
	}
	return names
}

func namesOf(node ast.Node, isAPI bool) (names []string) {
	var declared []*ast.Ident
	switch n := node.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value)
		field, _, _ := strings.Cut(reflect.StructTag(text).Get("json"), ",")
		switch {
		case field != "" && field != "-":
			return []string{"json " + field}
		case strings.HasPrefix(text, "capmgr_"):
			return []string{"metric " + text}
		}
	case *ast.ValueSpec:
		declared = n.Names
		kind, _ := n.Type.(*ast.Ident)
		for _, value := range n.Values {
			literal, ok := value.(*ast.BasicLit)
			if ok && literal.Kind == token.STRING && n.Names[0].IsExported() && (isAPI || kind.String() == "Reason") {
				names = append(names, "value "+strings.Trim(literal.Value, `"`))
			}
		}
	case *ast.Field:
		declared = n.Names
	case *ast.TypeSpec:
		declared = append(declared, n.Name)
	case *ast.FuncDecl:
		declared = append(declared, n.Name)
	}
	for _, name := range declared {
		if isAPI && name.IsExported() {
			names = append(names, "go "+name.Name)
		}
	}
	return names
}

func TestSnapshotsAreRead(t *testing.T) {
	forEach(t, "cluster.json", func(t *testing.T, path string) {
		s, err := simulate.ReadSnapshot(strings.NewReader(read(t, path)), newScheme(t))
		check(t, err)
		world, err := s.NewWorld(s.Config, nil)
		check(t, err)
		p := world.Decide()
		if text := p.Statuses[0].FormerText(); !strings.Contains(text, `"reserved":"`) {
			t.Errorf("the former status lacks the time of the reservation: %s", text)
		}
		var got []string
		for _, status := range p.Statuses {
			got = append(got, status.Gang.Name+" "+string(status.Reason))
		}
		want := []string{"finetune ScalingLimitReached", "notebook Running", "report Running", "sweep-7 Running"}
		if !slices.Equal(got, want) || len(p.Steps) > 0 {
			t.Errorf("got %q and the steps %v, want %q and none", got, p.Steps, want)
		}
	})
}
