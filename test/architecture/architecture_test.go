package architecture

import (
	"fmt"
	"go/ast"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestImports(t *testing.T) {
	for _, p := range listPackages(t) {
		for _, violation := range importViolations(p) {
			t.Error(violation)
		}
	}
}

// importViolations returns a line for each import of a package that the tables do not allow.
func importViolations(p goPackage) (found []string) {
	allowed, restricted := importsAllowedFor(p.Path)
	if !restricted && matches(p.Path, "api/...", "pkg/...") {
		found = append(found, p.Path+" is not in a folder that is listed in layers")
	}
	if strings.HasPrefix(p.Path, schedulerInternal) && partOf(p.Path) < 0 {
		found = append(found, p.Path+" is not listed in schedulerParts")
	}
	p.imports(func(path string, spec *ast.ImportSpec) {
		at := p.position(spec)
		if !mayImportPart(p.Path, path) {
			found = append(found, fmt.Sprintf("%s: %s may not import %s; see schedulerParts", at, p.Path, path))
		}
		if restricted && isOurs(path) && !matches(path, allowed...) {
			found = append(found, fmt.Sprintf("%s: %s may not import %s; allowed are %v", at, p.Path, path, allowed))
		}
		for _, r := range allowedImporters {
			if matches(path, r.imported) {
				if !matches(p.Path, r.by...) {
					found = append(found, fmt.Sprintf("%s: only %v may import %s: %s", at, r.by, path, r.reason))
				}
				break
			}
		}
		if matches(p.Path, deciding...) && matches(path, impure...) {
			found = append(found, fmt.Sprintf("%s: %s may not import %s: decisions are pure functions",
				at, p.Path, path))
		}
	})
	for _, r := range forbiddenDependencies {
		for _, dep := range p.Deps {
			if matches(p.Path, r.packages...) && matches(dep, r.forbidden...) && !matches(dep, r.except...) {
				found = append(found, fmt.Sprintf("%s may not depend on %s: %s", p.Path, dep, r.reason))
			}
		}
	}
	return found
}

const schedulerInternal = "pkg/scheduler/internal/"

// partOf returns the position of a package in schedulerParts, or -1 if it is not listed there.
func partOf(path string) int {
	return slices.IndexFunc(schedulerParts, func(part string) bool { return path == schedulerInternal+part })
}

// mayImportPart reports whether an import respects the order of the scheduler's packages. Only Decide puts them together, and only tests
// use the first of them.
func mayImportPart(importer, imported string) bool {
	switch part := partOf(imported); {
	case part < 0:
		return true
	case importer == "pkg/scheduler":
		return part > 0
	default:
		return partOf(importer) >= 0 && partOf(importer) < part
	}
}

// importsAllowedFor returns the packages of this repository that a package may import. It returns false if no rule
// restricts the package.
func importsAllowedFor(path string) (imports []string, ok bool) {
	for _, r := range stricterImports {
		if matches(path, r.packages) {
			return r.imports, true
		}
	}
	imports = []string{"api/...", "deploy"}
	for _, layer := range slices.Backward(layers) {
		imports = append(imports, "pkg/"+layer+"/...")
		if matches(path, "pkg/"+layer+"/...") {
			return imports, true
		}
	}
	return nil, false
}

// TestImportViolations checks each row of the tables with a package that breaks it.
func TestImportViolations(t *testing.T) {
	example := func(pattern string) string { return strings.TrimSuffix(pattern, "/...") }
	check := func(p goPackage, broken bool) {
		t.Helper()
		if found := importViolations(p); len(found) > 0 != broken {
			t.Errorf("%s with dependencies %v: got violations %q, want some: %v", p.Path, p.Deps, found, broken)
		}
	}
	importing := func(path, imported string) goPackage {
		if isOurs(imported) {
			imported = module + imported
		}
		return parsePackage(t, path, fmt.Sprintf("import _ %q", imported))
	}
	for _, r := range stricterImports {
		check(importing(example(r.packages), "cmd/capmgr"), true)
		for _, allowed := range r.imports {
			check(importing(example(r.packages), example(allowed)), false)
		}
	}
	for k := 1; k < len(layers); k++ {
		check(importing("pkg/"+layers[k], "pkg/"+layers[k-1]), true)
	}
	for k := 1; k < len(schedulerParts); k++ {
		earlier, later := schedulerInternal+schedulerParts[k-1], schedulerInternal+schedulerParts[k]
		check(importing(earlier, later), false)
		check(importing(later, earlier), true)
		check(importing(later, example(impure[0])), true)
		check(importing("pkg/scheduler/explain", later), true)
	}
	check(importing(schedulerInternal+"unlisted", "fmt"), true)
	check(importing("pkg/execute", "pkg/state"), false)
	check(importing("pkg/unlisted", "fmt"), true)
	for _, r := range allowedImporters {
		check(importing("tools/example", example(r.imported)), true)
		check(importing(example(r.by[0]), example(r.imported)), false)
	}
	for _, path := range impure {
		check(importing("pkg/model/plan", example(path)), true)
	}
	for _, r := range forbiddenDependencies {
		for _, dep := range r.forbidden {
			check(goPackage{Path: example(r.packages[0]), Deps: []string{example(dep)}}, true)
		}
		for _, dep := range r.except {
			check(goPackage{Path: example(r.packages[0]), Deps: []string{example(dep)}}, false)
		}
	}
}

// TestRulesMatchPackages checks that every rule applies to some package. A rule for a package that was renamed could
// never fail.
func TestRulesMatchPackages(t *testing.T) {
	patterns := slices.Concat(deciding, clients)
	for _, layer := range layers {
		patterns = append(patterns, "pkg/"+layer+"/...")
	}
	for _, r := range stricterImports {
		patterns = append(append(patterns, r.packages), r.imports...)
	}
	for _, r := range allowedImporters {
		patterns = append(append(patterns, r.imported), r.by...)
	}
	for _, r := range forbiddenDependencies {
		patterns = append(patterns, r.packages...)
	}
	packages := listPackages(t)
	for _, pattern := range patterns {
		if isOurs(pattern) && !slices.ContainsFunc(packages,
			func(p goPackage) bool { return matches(p.Path, pattern) }) {
			t.Errorf("%s matches no package", pattern)
		}
	}
}

// TestDocumentedPackagesExist checks the paths in docs/design.md.
func TestDocumentedPackagesExist(t *testing.T) {
	text, err := os.ReadFile("../../docs/design.md")
	if err != nil {
		t.Fatal(err)
	}
	paths := regexp.MustCompile("`((?:api|cmd|pkg|test|tools)/[a-zA-Z0-9_./-]*)").
		FindAllStringSubmatch(string(text), -1)
	if len(paths) == 0 {
		t.Fatal("docs/design.md names no package")
	}
	for _, m := range paths {
		if _, err := os.Stat("../../" + m[1]); err != nil {
			t.Errorf("docs/design.md names %s: %v", m[1], err)
		}
	}
}
