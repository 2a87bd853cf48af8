package architecture

import (
	"go/ast"
	"regexp"
	"testing"
)

// TestDecisionsHaveNoSentences checks that the deciding packages return facts, and leave the words to package explain.
func TestDecisionsHaveNoSentences(t *testing.T) {
	words := regexp.MustCompile(`[A-Za-z%]+ [a-z%]+`)
	for _, p := range listPackages(t) {
		if p.Path == "pkg/scheduler/explain" || !matches(p.Path, "pkg/scheduler/...", "pkg/scaling", "pkg/model/...") {
			continue
		}
		p.walk(func(_ *ast.File, n ast.Node) {
			if lit, ok := n.(*ast.BasicLit); ok && words.MatchString(literal(lit)) {
				t.Errorf("%s: the text %s belongs in pkg/scheduler/explain", p.position(n), lit.Value)
			}
		})
	}
}
