package main

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/txtar"
)

const module = "github.com/capmgr/capmgr"

// loader type-checks the packages in a record. It imports all other packages in the versions of the current go.mod.
type loader struct {
	positions *token.FileSet
	files     map[string][]*ast.File // files holds the recorded files by import path.
	checked   map[string]*types.Package
	exports   map[string]string // exports maps each other package to the file with its export data.
	others    types.Importer
}

// load returns the packages of a record that other modules can import.
func load(file string) (*apidiff.Module, error) {
	archive, err := txtar.ParseFile(file)
	if err != nil {
		return nil, err
	}
	l := &loader{positions: token.NewFileSet(), files: map[string][]*ast.File{}, checked: map[string]*types.Package{}}
	var imports []string
	for _, f := range archive.Files {
		parsed, err := parser.ParseFile(l.positions, f.Name, f.Data, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		name := path.Join(module, path.Dir(f.Name))
		l.files[name] = append(l.files[name], parsed)
		for _, spec := range parsed.Imports {
			if imported := strings.Trim(spec.Path.Value, `"`); !strings.HasPrefix(imported, module+"/") {
				imports = append(imports, imported)
			}
		}
	}
	if l.exports, err = compile(imports); err != nil {
		return nil, err
	}
	l.others = importer.ForCompiler(l.positions, "gc", func(name string) (io.ReadCloser, error) {
		return os.Open(l.exports[name])
	})
	m := &apidiff.Module{Path: module}
	for _, name := range slices.Sorted(maps.Keys(l.files)) {
		if slices.Contains(strings.Split(name, "/"), "internal") {
			continue
		}
		p, err := l.Import(name)
		if err != nil {
			return nil, err
		}
		m.Packages = append(m.Packages, p)
	}
	if len(m.Packages) == 0 {
		return nil, errors.New("the record has no packages")
	}
	return m, nil
}

// compile returns the export data file of each package. Once capmgr has been built, these files are already in the
// build cache.
func compile(packages []string) (map[string]string, error) {
	args := append([]string{"list", "-e", "-export", "-f={{.ImportPath}} {{.Export}}"}, packages...)
	cmd := exec.CommandContext(context.Background(), "go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("compile the imported packages: %w", err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[name] = file
	}
	return exports, nil
}

// Import implements types.Importer.
func (l *loader) Import(name string) (p *types.Package, err error) {
	switch {
	case l.checked[name] != nil:
		return l.checked[name], nil
	case l.files[name] != nil:
		config := types.Config{Importer: l, IgnoreFuncBodies: true}
		l.checked[name], err = config.Check(name, l.positions, l.files[name], nil)
		return l.checked[name], err
	case l.exports[name] == "":
		// A dependency that was used only in function bodies may have been removed from go.mod since the release, so an
		// empty package stands in for it. If a declaration does use it, type checking fails.
		p = types.NewPackage(name, path.Base(name))
		p.MarkComplete()
		return p, nil
	}
	return l.others.Import(name)
}
