// Command apidiff finds changes in the api packages that would break programs that import them. TestGoAPI in
// test/conformance/releases runs it from the root of the repository:
//
//	apidiff record            prints the declarations of the packages
//	apidiff compare OLD NEW   prints the incompatible changes between two such records
//
// A record is the source code without comments and function bodies. Unlike the compiler's export data, it can be
// reviewed, and every later version of Go can read it. Unlike an old commit, it is also available in a checkout without
// history.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/txtar"
)

func main() {
	var err error
	switch args := os.Args[1:]; {
	case len(args) == 1 && args[0] == "record":
		err = record()
	case len(args) == 3 && args[0] == "compare":
		err = compare(args[1], args[2])
	default:
		err = errors.New("usage: apidiff record | apidiff compare OLD NEW")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "apidiff:", err)
		os.Exit(1)
	}
}

func record() error {
	var archive txtar.Archive
	err := filepath.WalkDir("api", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := declarations(path)
		archive.Files = append(archive.Files, txtar.File{Name: filepath.ToSlash(path), Data: text})
		return err
	})
	if err != nil {
		return fmt.Errorf("read the packages: %w", err)
	}
	_, err = os.Stdout.Write(txtar.Format(&archive))
	return err
}

// declarations returns a file without its comments, function bodies and empty lines.
func declarations(path string) ([]byte, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, declaration := range file.Decls {
		if f, ok := declaration.(*ast.FuncDecl); ok {
			f.Body = &ast.BlockStmt{} // Generic functions must have a body, even an empty one.
		}
	}
	var text bytes.Buffer
	err = format.Node(&text, positions, file)
	return bytes.ReplaceAll(text.Bytes(), []byte("\n\n"), []byte("\n")), err
}

func compare(oldPath, newPath string) error {
	before, err := load(oldPath)
	if err != nil {
		return fmt.Errorf("load %s: %w", oldPath, err)
	}
	after, err := load(newPath)
	if err != nil {
		return fmt.Errorf("load %s: %w", newPath, err)
	}
	var lines []string
	for _, change := range apidiff.ModuleChanges(before, after).Changes {
		if !change.Compatible {
			lines = append(lines, change.Message+"\n")
		}
	}
	slices.Sort(lines)
	_, err = fmt.Print(strings.Join(lines, ""))
	return err
}
