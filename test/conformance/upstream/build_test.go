package upstream

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/test/framework/localcluster"
)

// module pins the suites.
const module = "github.com/capmgr/capmgr/tools/upstream"

// build compiles a suite from our files in testdata and the files of its pinned module. It uses a temporary module,
// because go test -overlay does not replace files in the module cache.
func (s *suite) build(t *testing.T) {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, s.name)
	check(t, os.CopyFS(root, os.DirFS("../../../tools/upstream")))
	check(t, os.CopyFS(dir, os.DirFS(filepath.Join("testdata", s.name))))
	goCommand(t, root, "mod", "download", s.Module)
	s.sources = goCommand(t, root, "list", "-m", "-f", "{{.Dir}}", s.Module)
	from := filepath.Join(s.sources, s.Directory)
	for _, pattern := range s.Files {
		files, err := filepath.Glob(filepath.Join(from, pattern))
		if len(files) == 0 {
			t.Fatalf("%s has no files %s: %v", from, pattern, err)
		}
		for _, file := range files {
			// Tests become ordinary files, so that all packages are linked into one program.
			s.add(t, file, dir+strings.Replace(strings.TrimPrefix(file, from), "_test.go", "_tests.go", 1))
		}
	}
	bin, _, err := localcluster.Output()
	check(t, err)
	s.program = filepath.Join(bin, "upstream-"+s.name)
	const version = " -X k8s.io/component-base/version.gitVersion="
	release := goCommand(t, root, "list", "-m", "-f", "{{.Version}}", "k8s.io/kubernetes")
	goCommand(t, dir, "test", "-c", "-vet=off", "-ldflags=-s -w"+version+release, "-o", s.program)
}

// testFunction matches the declaration of a test.
var testFunction = regexp.MustCompile(`(?m)^func (Test\w+)\(t \*testing\.T\)`)

// checkListed fails if a file has a test that suite_test.go does not call. That way, tests can be left out only in
// suite.yaml.
func (s *suite) checkListed(t *testing.T, source string, text []byte) {
	t.Helper()
	list, err := os.ReadFile(filepath.Join("testdata", s.name, "suite_test.go"))
	check(t, err)
	for _, test := range testFunction.FindAllSubmatch(text, -1) {
		if !bytes.Contains(list, fmt.Appendf(nil, ".%s)", test[1])) {
			t.Errorf("suite_test.go of %s does not run %s of %s", s.name, test[1], source)
		}
	}
}

// ordered matches outermost containers of Ginkgo, which skip their remaining specs after a failure.
var ordered = regexp.MustCompile(`(?m)^(\treturn|var _ =) Describe\(.* Ordered,`)

// hasExpectations matches the names of functions that are tests rather than helpers.
var hasExpectations = regexp.MustCompile(`^([Tt]est|Describe)[A-Z]`)

// add copies a file without the functions that capmgr.go in the target directory declares.
func (s *suite) add(t *testing.T, source, target string) {
	t.Helper()
	text, err := os.ReadFile(source)
	check(t, err)
	if !s.Ginkgo {
		s.checkListed(t, source, text)
	}
	text = bytes.ReplaceAll(text, []byte(`"`+path.Join(s.Module, s.Directory)+"/"), []byte(`"`+module+"/"+s.name+"/"))
	text = bytes.ReplaceAll(text, []byte("k8s.io/kubectl/pkg/util/resource"), []byte(module+"/kai/resource"))
	text = ordered.ReplaceAll(text, []byte("$0 ContinueOnFailure,"))
	if ours, err := os.ReadFile(filepath.Join(filepath.Dir(target), "capmgr.go")); err == nil {
		text = without(t, text, func(name string) bool { return bytes.Contains(ours, []byte("\nfunc "+name+"(")) })
	}
	check(t, os.MkdirAll(filepath.Dir(target), 0o700))
	check(t, os.WriteFile(target, text, 0o600))
}

// without removes functions from a file, and the imports that only they use.
func without(t *testing.T, text []byte, replaced func(name string) bool) []byte {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", text, 0)
	check(t, err)
	before := qualifiers(file)
	file.Decls = slices.DeleteFunc(file.Decls, func(d ast.Decl) bool {
		f, ok := d.(*ast.FuncDecl)
		if !ok || f.Recv != nil || !replaced(f.Name.Name) {
			return false
		}
		if hasExpectations.MatchString(f.Name.Name) {
			t.Errorf("capmgr.go replaces the test %s; only helpers may be replaced", f.Name.Name)
		}
		return true
	})
	after := qualifiers(file)
	for _, d := range file.Decls {
		if imports, ok := d.(*ast.GenDecl); ok && imports.Tok == token.IMPORT {
			imports.Specs = slices.DeleteFunc(imports.Specs, func(spec ast.Spec) bool {
				name := nameOf(spec.(*ast.ImportSpec))
				return before[name] && !after[name]
			})
		}
	}
	var out bytes.Buffer
	check(t, format.Node(&out, positions, file))
	if bytes.Contains(text, []byte(`. "github.com/onsi/gomega"`)) { // its uses have no qualifier
		out.WriteString("\nvar _ = Expect\n")
	}
	return out.Bytes()
}

func nameOf(spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	return path.Base(strings.Trim(spec.Path.Value, `"`))
}

// qualifiers returns the names before a dot that the file does not declare.
func qualifiers(file *ast.File) map[string]bool {
	names := map[string]bool{}
	for n := range ast.Preorder(file) {
		if selector, ok := n.(*ast.SelectorExpr); ok {
			if x, ok := selector.X.(*ast.Ident); ok && x.Obj == nil {
				names[x.Name] = true
			}
		}
	}
	return names
}

func goCommand(t *testing.T, dir string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Stderr = dir, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
