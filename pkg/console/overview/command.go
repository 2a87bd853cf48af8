package overview

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// safeWord is text that a shell does not change.
var safeWord = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./-]+$`)

// Command returns a command line for copying. Arguments that a shell would change are quoted: names of worker groups,
// for example, are free text of users.
func Command(args ...string) string {
	quoted := make([]string, len(args))
	for k, a := range args {
		quoted[k] = a
		if !safeWord.MatchString(a) {
			quoted[k] = "'" + strings.ReplaceAll(a, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// canBePasted reports whether a command is what it looks like. A terminal acts on control characters before a shell
// sees the quotes around them.
func canBePasted(command string) bool {
	return !strings.ContainsFunc(command, func(r rune) bool { return !unicode.IsPrint(r) })
}

// kubectl is a command in the namespace of a permission, for viewers who have that permission.
func kubectl(needs Permission, args ...string) Text {
	command := Command(append([]string{"kubectl", "-n", needs.Namespace}, args...)...)
	return Text{private(needs.Namespace, command).needing(needs)}
}

// kubectlOnNode is a command that names a node, for viewers who have a permission.
func kubectlOnNode(node string, needs Permission, args ...string) Text {
	return Text{onNode(node, "kubectl "+Command(args...)).needing(needs)}
}

// explainCommand prints the whole status of a workload.
func explainCommand(g *snapshot.Gang) Text {
	command := Command("capmgr", "explain", "-n", g.Namespace, kindOf(g)+"/"+g.Name)
	return Text{private(g.Namespace, command).needing(WorkloadPermission("get", g.Ref()))}
}
