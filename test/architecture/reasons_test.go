package architecture

import (
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/util/jsonpath"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// These are the titles of the sections of the manual that list reasons.
const (
	workloadSection = "Reasons in the status of a workload"
	purchaseSection = "Reasons in the status of a node purchase"
	eventSection    = "Events that capmgr records"
)

// readReasons returns the reasons in each of these sections, by its title. A reason is a heading or the first cell of a row. The tests in
// test/scenarios check the examples of statuses.
func readReasons(t *testing.T) map[string][]string {
	t.Helper()
	var text []byte
	for _, name := range []string{"docs/use/troubleshooting.md", "docs/reference/events.md"} {
		page, err := os.ReadFile("../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		text = append(text, page...)
	}
	entry := regexp.MustCompile("^(?:### |\\| )`([A-Za-z]+)`")
	sections, current := map[string][]string{}, ""
	for line := range strings.Lines(string(text)) {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			current = strings.TrimSpace(title)
		} else if m := entry.FindStringSubmatch(line); m != nil {
			sections[current] = append(sections[current], m[1])
		}
	}
	for _, title := range []string{workloadSection, purchaseSection, eventSection} {
		if sections[title] == nil {
			t.Fatalf("the manual has no section %q", title)
		}
	}
	return sections
}

// TestReasonsAreDocumented compares the reasons in the code with those in the manual, and their order.
func TestReasonsAreDocumented(t *testing.T) {
	packages := listPackages(t)
	var reasons []string
	for _, r := range plan.Reasons() {
		reasons = append(reasons, string(r))
	}
	constants := slices.Sorted(slices.Values(reasonConstants(packages)))
	if diff := cmp.Diff(constants, slices.Sorted(slices.Values(reasons))); diff != "" {
		t.Errorf("plan.Reasons() differs from the constants (-constants +list):\n%s", diff)
	}
	sections := readReasons(t)
	if diff := cmp.Diff(reasons, sections[workloadSection]); diff != "" {
		t.Errorf("reasons of statuses (-code +docs):\n%s", diff)
	}
	if diff := cmp.Diff(v1alpha1.CapacityRequestReasons(), sections[purchaseSection]); diff != "" {
		t.Errorf("reasons of CapacityRequests (-code +docs):\n%s", diff)
	}
	for _, name := range eventReasons(packages) {
		if !slices.Contains(sections[eventSection], name) {
			t.Errorf("event reason %s is not documented", name)
		}
	}
}

// TestColumns evaluates the columns of the kubectl commands in docs/use/troubleshooting.md.
func TestColumns(t *testing.T) {
	text, err := os.ReadFile("../../docs/use/troubleshooting.md")
	if err != nil {
		t.Fatal(err)
	}
	condition := func(kind string) map[string]any {
		return map[string]any{"type": kind, "reason": "NoNodeFits", "message": "needs 1 GPU"}
	}
	object := map[string]any{"metadata": map[string]any{"name": "train"},
		"status": map[string]any{
			"conditions": []any{map[string]any{"type": "Other", "reason": "no", "message": "no"}, nil},
		}}
	commands := regexp.MustCompile(`(?m)^kubectl get (\w+) -o custom-columns='(.*)'$`).
		FindAllStringSubmatch(string(text), -1)
	types := map[string]string{"rayclusters": v1alpha1.ConditionScheduled, "pods": "PodScheduled"}
	if len(commands) != len(types) {
		t.Fatalf("got %d commands, want %d", len(commands), len(types))
	}
	for _, command := range commands {
		object["status"].(map[string]any)["conditions"].([]any)[1] = condition(types[command[1]])
		var values []string
		for _, column := range strings.Split(command[2], ",") {
			_, path, _ := strings.Cut(column, ":")
			var value strings.Builder
			parser := jsonpath.New(column)
			if err := errors.Join(parser.Parse("{"+path+"}"), parser.Execute(&value, object)); err != nil {
				t.Fatal(err)
			}
			values = append(values, value.String())
		}
		if diff := cmp.Diff([]string{"train", "NoNodeFits", "needs 1 GPU"}, values); diff != "" {
			t.Errorf("%s (-want +got):\n%s", command[1], diff)
		}
	}
}

// reasonConstants returns the values of the constants of type Reason in pkg/model/plan.
func reasonConstants(packages []goPackage) (out []string) {
	for _, p := range packages {
		if p.Path != "pkg/model/plan" {
			continue
		}
		p.walk(func(_ *ast.File, n ast.Node) {
			spec, ok := n.(*ast.ValueSpec)
			if !ok {
				return
			}
			if kind, ok := spec.Type.(*ast.Ident); ok && kind.Name == "Reason" {
				for _, v := range spec.Values {
					out = append(out, literal(v))
				}
			}
		})
	}
	return out
}

// eventReasons returns the reasons of the events that pkg/execute records.
func eventReasons(packages []goPackage) (out []string) {
	for _, p := range packages {
		if p.Path != "pkg/execute" {
			continue
		}
		p.walk(func(_ *ast.File, n ast.Node) {
			call, ok := n.(*ast.CallExpr)
			if !ok || len(call.Args) != 4 {
				return
			}
			if method, ok := call.Fun.(*ast.SelectorExpr); ok && method.Sel.Name == "event" {
				if name := literal(call.Args[2]); name != "" {
					out = append(out, name)
				}
			}
		})
	}
	return out
}

// literal returns the value of a string literal, or "" for other expressions.
func literal(e ast.Expr) string {
	lit, ok := e.(*ast.BasicLit)
	if !ok || lit.Kind != token.STRING {
		return ""
	}
	text, _ := strconv.Unquote(lit.Value)
	return text
}

// literalReasons finds reasons that are string literals.
func literalReasons(p goPackage) (found []string) {
	if p.Path == "pkg/model/plan" || !matches(p.Path, "pkg/...", "cmd/...") {
		return nil
	}
	p.walk(func(f *ast.File, n ast.Node) {
		reason := ""
		switch n := n.(type) {
		case *ast.CallExpr:
			if s, ok := n.Fun.(*ast.SelectorExpr); ok && s.Sel.Name == "Reason" && len(n.Args) == 1 {
				if x, ok := s.X.(*ast.Ident); ok && x.Name == importName(f, module+"pkg/model/plan") {
					reason = literal(n.Args[0])
				}
			}
		case *ast.CompositeLit:
			reason = literalReason(n)
		}
		if reason != "" {
			found = append(found, fmt.Sprintf("%s: reason %q is not a constant of pkg/model/plan", p.position(n), reason))
		}
	})
	return found
}

// literalReason returns the string literal for the reason in a literal of a struct that has one, or "".
func literalReason(lit *ast.CompositeLit) string {
	name := ""
	switch kind := lit.Type.(type) {
	case *ast.Ident:
		name = kind.Name
	case *ast.SelectorExpr:
		name = kind.Sel.Name
	}
	if !slices.Contains([]string{"Result", "Status"}, name) {
		return ""
	}
	for k, e := range lit.Elts {
		if pair, ok := e.(*ast.KeyValueExpr); !ok && k == 0 {
			return literal(e)
		} else if ok && strings.EqualFold(fmt.Sprint(pair.Key), "reason") {
			return literal(pair.Value)
		}
	}
	return ""
}
