package architecture

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	maxColumns = 120
	tabWidth   = 4
)

// TestStyle checks that lines are short and that conditions change nothing, in tests and tools too. The linter lll
// cannot tell code from the contents of raw strings.
func TestStyle(t *testing.T) {
	for _, dir := range []string{"api", "cmd", "deploy", "pkg", "test", "tools"} {
		err := filepath.WalkDir(filepath.Join("../..", dir), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".go" {
				return err
			}
			source, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			for _, violation := range styleViolations(t, string(source)) {
				t.Errorf("%s:%s", path, violation)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestStyleViolations(t *testing.T) {
	long := strings.Repeat("x", maxColumns)
	for statement, want := range map[string]int{
		`s := "` + long + `"`:               1,
		"// " + long:                        1,
		"s := `" + long + "`":               0,
		"f() //nolint:gosec // " + long:     0,
		"if delete(m, k); len(m) == 0 {}":   1,
		"if n++; n > 1 {}":                  1,
		"if g.Name = f(); g.Name == nil {}": 1,
		"if n := f(); n > 1 {}":             0,
		"if n, err = f(); err != nil {}":    0,
	} {
		if got := styleViolations(t, "package p\nfunc f() {\n"+statement+"\n}"); len(got) != want {
			t.Errorf("%s: got violations %q, want %d", statement, got, want)
		}
	}
}

func styleViolations(t *testing.T, source string) (found []string) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, "", source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if ast.IsGenerated(file) {
		return nil
	}
	lines := strings.Split(source, "\n")
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			if n.Value[0] == '`' { // cannot be wrapped
				clear(lines[fset.Position(n.Pos()).Line-1 : fset.Position(n.End()).Line])
			}
		case *ast.IfStmt:
			if n.Init != nil && !declaresOrSetsError(n.Init) {
				found = append(found, fmt.Sprintf("%d: write inside a condition", fset.Position(n.Pos()).Line))
			}
		}
		return true
	})
	for k, line := range lines {
		for _, directive := range []string{"//nolint:", "// +kubebuilder:"} { // must stay on one line
			line, _, _ = strings.Cut(line, directive)
		}
		line = strings.ReplaceAll(strings.TrimRight(line, " "), "\t", strings.Repeat(" ", tabWidth))
		if columns := utf8.RuneCountInString(line); columns > maxColumns {
			found = append(found, fmt.Sprintf("%d: %d columns, more than %d", k+1, columns, maxColumns))
		}
	}
	return found
}

func declaresOrSetsError(s ast.Stmt) bool {
	assignment, ok := s.(*ast.AssignStmt)
	return ok && (assignment.Tok == token.DEFINE ||
		slices.ContainsFunc(assignment.Lhs, func(e ast.Expr) bool { return types.ExprString(e) == "err" }))
}
