package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"strings"
)

var keyName = regexp.MustCompile(`(Label|Annotation|Taint)$`)

// keyComment matches comments such as "QueueLabel, on a pod or its owner, is the name of the queue." The object
// may contain a comma only in a list of kinds, such as "a RayCluster, RayJob or RayService".
var keyComment = regexp.MustCompile(`^\w+, on ([^,]+(?:, \w+ or \w+)?), (.*)$`)

// keyTables returns a table for each const block that declares labels, annotations or taints.
func (s *source) keyTables() string {
	var out, written, taints strings.Builder
	for _, f := range s.files {
		for _, d := range f.Decls {
			group, ok := d.(*ast.GenDecl)
			if !ok || group.Tok != token.CONST {
				continue
			}
			rows := ""
			for _, spec := range group.Specs {
				v := spec.(*ast.ValueSpec)
				if keyName.MatchString(v.Names[0].Name) {
					rows += s.keyRow(v, docText(v.Doc, group.Doc))
				}
			}
			switch title := strings.TrimSuffix(docText(group.Doc), "."); {
			case rows == "":
			case !group.Lparen.IsValid():
				taints.WriteString(rows)
			case strings.Contains(title, "users set") || strings.Contains(title, "reads"):
				out.WriteString(keyTable(title, rows))
			default:
				written.WriteString(keyTable(title, rows))
			}
		}
	}
	return out.String() + "\n<details>\n<summary>What capmgr writes</summary>\n" + written.String() +
		keyTable("Taints of nodes", taints.String()) + "\n</details>\n\n"
}

func keyTable(title, rows string) string {
	return "\n## " + title + "\n\n| key | on | meaning |\n|---|---|---|\n" + rows
}

func (s *source) keyRow(v *ast.ValueSpec, doc string) string {
	name := v.Names[0].Name
	object := "node"
	if m := keyComment.FindStringSubmatch(doc); m != nil {
		object = strings.Replace(strings.TrimPrefix(strings.TrimPrefix(m[1], "a "), "an "),
			"gang's owner", "owner of a gang", 1)
		doc = name + " " + m[2]
	} else if !strings.HasSuffix(name, "Taint") {
		object = ""
	}
	return fmt.Sprintf("| `%s` | %s | %s |\n", s.constants[name], s.format(object), s.describe(name, doc))
}
