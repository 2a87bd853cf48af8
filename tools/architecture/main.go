// Command architecture draws the import graph of this repository as an SVG file:
//
//	go run ./tools/architecture >docs/imports.svg
//
// Each package has a row and a column. A dot means that the row's package imports the column's package. Every package
// comes after the packages that it imports, so all dots are below the diagonal.
package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

const module = "github.com/capmgr/capmgr/"

// goPackage holds the fields that `go list` prints for a package.
type goPackage struct {
	ImportPath string
	Imports    []string
}

func main() {
	packages, err := listPackages(context.Background())
	if err != nil {
		fmt.Fprintln(os.Stderr, "architecture:", err)
		os.Exit(1)
	}
	fmt.Print(draw(packages))
}

// listPackages returns capmgr's packages, sorted so that each comes after the packages that it imports.
func listPackages(ctx context.Context) ([]goPackage, error) {
	cmd := exec.CommandContext(ctx, "go", "list", "-json=ImportPath,Imports", "./api/...", "./pkg/...", "./cmd/...")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64", "GOWORK=off")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var packages []goPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p goPackage
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	depths := map[string]int{}
	var depth func(path string) int
	depth = func(path string) int {
		if depths[path] == 0 {
			depths[path] = 1
			for _, p := range packages {
				for _, i := range p.Imports {
					if p.ImportPath == path && strings.HasPrefix(i, module) {
						depths[path] = max(depths[path], depth(i)+1)
					}
				}
			}
		}
		return depths[path]
	}
	slices.SortFunc(packages, func(a, b goPackage) int {
		return cmp.Or(depth(a.ImportPath)-depth(b.ImportPath), strings.Compare(a.ImportPath, b.ImportPath))
	})
	return packages, nil
}

const (
	cell   = 24  // cell is the width and height of a cell.
	names  = 220 // names is the space for the row names on the left and the column names at the top.
	margin = 20
	style  = `text{font:13px ui-monospace,Menlo,Consolas,monospace;fill:#1f2933}` +
		`.page{fill:#fff}.grid{stroke:#cbd2d9}.self{fill:#cbd2d9}.import{fill:#127fbf}` +
		`@media(prefers-color-scheme:dark){text{fill:#e4e7eb}.page{fill:#14191f}.grid{stroke:#3e4c59}.self{fill:#3e4c59}.import{fill:#40c3f7}}`
)

// draw returns the import graph as SVG, with one element per line.
func draw(packages []goPackage) string {
	var out strings.Builder
	put := func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }
	side := len(packages) * cell
	size := names + side + margin
	put(
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]d %[1]d" width="%[1]d" role="img"><title>Import graph</title>`, size)
	put(`<style>%s</style>`, style)
	put(`<rect class="page" width="%d" height="%d"/>`, size, size)
	put(`<text x="%[1]d" y="40">Go packages: the row</text><text x="%[1]d" y="60">imports the column</text>`, margin)
	for i, p := range packages {
		name, at := strings.TrimPrefix(p.ImportPath, module), names+i*cell
		put(`<path class="grid" d="M%d %dh%dM%d %dv%d"/>`, names, at, side, at, names, side)
		put(`<text x="%d" y="%d" text-anchor="end">%s</text>`, names-8, at+16, name)
		put(`<text transform="translate(%d %d) rotate(-90)">%s</text>`, at+16, names-8, name)
		put(`<rect class="self" x="%d" y="%d" width="%d" height="%d"/>`, at, at, cell, cell)
		for k, imported := range packages {
			if slices.Contains(p.Imports, imported.ImportPath) {
				put(`<circle class="import" cx="%d" cy="%d" r="6"/>`, names+k*cell+cell/2, at+cell/2)
			}
		}
	}
	put(`</svg>`)
	return out.String()
}
