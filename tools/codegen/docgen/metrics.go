package main

import (
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strings"
)

var constructor = regexp.MustCompile(`^New(Counter|Gauge|Histogram)(Vec)?$`)

// metricsTable returns a table of the Prometheus metrics that a package defines. Metrics that are defined with NewDesc
// are listed as gauges.
func (s *source) metricsTable() string {
	var rows []string
	s.walk(func(n ast.Node) {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return
		}
		function, ok := call.Fun.(*ast.SelectorExpr)
		if !ok {
			return
		}
		if m := constructor.FindStringSubmatch(function.Sel.Name); m != nil {
			options := call.Args[0].(*ast.CompositeLit)
			rows = append(rows, s.metricRow(option(options, "Name"),
				strings.ToLower(m[1]), call.Args[1:], option(options, "Help")))
		} else if function.Sel.Name == "NewDesc" {
			name, _ := literal(call.Args[0])
			help, _ := literal(call.Args[1])
			rows = append(rows, s.metricRow(name, "gauge", call.Args[2:3], help))
		}
	})
	if len(rows) == 0 {
		return ""
	}
	slices.Sort(rows)
	return "| name | type | labels | meaning |\n|---|---|---|---|\n" + strings.Join(rows, "")
}

// option returns a field of a composite literal.
func option(options *ast.CompositeLit, name string) string {
	for _, e := range options.Elts {
		if pair := e.(*ast.KeyValueExpr); pair.Key.(*ast.Ident).Name == name {
			text, _ := literal(pair.Value)
			return text
		}
	}
	return ""
}

func (s *source) metricRow(name, kind string, labels []ast.Expr, help string) string {
	var names []string
	for _, l := range labels {
		if list, ok := l.(*ast.CompositeLit); ok {
			for _, e := range list.Elts {
				label, _ := literal(e)
				names = append(names, "`"+label+"`")
			}
		}
	}
	return fmt.Sprintf("| `%s` | %s | %s | %s |\n", name, kind, strings.Join(names, ", "), s.format(help))
}
