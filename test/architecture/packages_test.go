package architecture

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/capmgr/capmgr/"

// goPackage is a package of this repository without its tests. Packages of this repository have no module prefix in
// their paths.
type goPackage struct {
	Path  string
	Deps  []string // Deps has the direct and indirect dependencies, without the standard library.
	Files []*ast.File
	fset  *token.FileSet
}

// listPackages returns the packages of the module.
func listPackages(t *testing.T) []goPackage {
	t.Helper()
	packages, err := parsedPackages()
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

// parsedPackages lists and parses the packages of the module once.
var parsedPackages = sync.OnceValues(func() ([]goPackage, error) {
	cmd := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,Standard,Module,Deps,GoFiles", "./...")
	cmd.Dir = "../.."
	// The manager is built with the same settings.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOWORK=off")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, stderr.String())
	}
	type listed struct {
		ImportPath, Dir string
		Standard        bool
		Module          *struct{ Main bool }
		Deps, GoFiles   []string
	}
	var ours []listed
	standard := map[string]bool{}
	for in := json.NewDecoder(bytes.NewReader(out)); ; {
		var l listed
		err := in.Decode(&l)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, fmt.Errorf("read go list: %w", err)
		}
		if l.Standard {
			standard[l.ImportPath] = true
		} else if l.Module != nil && l.Module.Main {
			ours = append(ours, l)
		}
	}
	var packages []goPackage
	for _, l := range ours {
		p := goPackage{Path: strings.TrimPrefix(l.ImportPath, module), fset: token.NewFileSet()}
		for _, dep := range l.Deps {
			if !standard[dep] {
				p.Deps = append(p.Deps, strings.TrimPrefix(dep, module))
			}
		}
		for _, name := range l.GoFiles {
			file, err := parse(p.fset, filepath.Join(l.Dir, name), nil)
			if err != nil {
				return nil, err
			}
			p.Files = append(p.Files, file)
		}
		packages = append(packages, p)
	}
	return packages, nil
})

// parsePackage returns a package with one file, main.go. source follows its package clause.
func parsePackage(t *testing.T, path, source string) goPackage {
	t.Helper()
	p := goPackage{Path: path, fset: token.NewFileSet()}
	file, err := parse(p.fset, path+"/main.go", "package p\n"+source)
	if err != nil {
		t.Fatal(err)
	}
	p.Files = []*ast.File{file}
	return p
}

func parse(fset *token.FileSet, name string, source any) (*ast.File, error) {
	f, err := parser.ParseFile(fset, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, fmt.Errorf("parse: %w", err)
	}
	return f, nil
}

// position returns the file and line of a node.
func (p goPackage) position(n ast.Node) string {
	at := p.fset.Position(n.Pos())
	return fmt.Sprintf("%s/%s:%d", p.Path, filepath.Base(at.Filename), at.Line)
}

// imports calls visit with each direct import.
func (p goPackage) imports(visit func(path string, spec *ast.ImportSpec)) {
	for _, f := range p.Files {
		for _, spec := range f.Imports {
			visit(strings.TrimPrefix(strings.Trim(spec.Path.Value, "`\""), module), spec)
		}
	}
}

// walk calls visit with every node of every file.
func (p goPackage) walk(visit func(file *ast.File, n ast.Node)) {
	for _, f := range p.Files {
		ast.Inspect(f, func(n ast.Node) bool {
			if n != nil {
				visit(f, n)
			}
			return true
		})
	}
}

// importName returns the name of an import in a file, or "".
func importName(f *ast.File, path string) string {
	for _, spec := range f.Imports {
		if strings.Trim(spec.Path.Value, "`\"") != path {
			continue
		}
		if spec.Name != nil {
			return spec.Name.Name
		}
		return path[strings.LastIndex(path, "/")+1:]
	}
	return ""
}

// matches reports whether a path matches one of the patterns, such as "pkg/workload/ray" or "pkg/workload/ray/...".
func matches(path string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		parent, recursive := strings.CutSuffix(pattern, "/...")
		return path == parent || recursive && strings.HasPrefix(path, parent+"/")
	})
}

// isOurs reports whether a path or pattern refers to this repository. Such paths are written without the module prefix.
func isOurs(path string) bool {
	return matches(path, "api/...", "cmd/...", "pkg/...", "test/...", "tools/...")
}
