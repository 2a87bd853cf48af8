package overview

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/capmgr/capmgr/pkg/model/message"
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
func kubectl(needs Permission, args ...string) suggestion {
	command := Command(append([]string{"kubectl", "-n", needs.Namespace}, args...)...)
	return suggest(command, message.Object{Namespace: needs.Namespace}, needs)
}

// kubectlOnNode is a command that names a node, for viewers who have a permission.
func kubectlOnNode(node string, needs Permission, args ...string) suggestion {
	return suggest("kubectl "+Command(args...), nodeObject(node), needs)
}

// explainCommand prints the whole status of a workload.
func explainCommand(g *snapshot.Gang) suggestion {
	command := Command("capmgr", "explain", "-n", g.Namespace, kindOf(g)+"/"+g.Name)
	return suggest(command, message.Object{Namespace: g.Namespace}, WorkloadPermission("get", g.Ref()))
}

// suggestion is a command or a setting that can be copied. A viewer gets all of it or nothing, because a part of a command
// is worse than none.
type suggestion []suggestionPart

// suggestionPart is for viewers who may open the page of its object, and who have its permission. Both may be zero.
type suggestionPart struct {
	message.Span

	needs Permission
}

// suggest returns a suggestion about an object.
func suggest(text string, about message.Object, needs Permission) suggestion {
	return suggestion{{message.Span{Text: text, Object: about}, needs}}
}

// suggestToAll returns a suggestion that names nothing and needs no permission.
func suggestToAll(text string) suggestion { return suggest(text, message.Object{}, Permission{}) }

// suggestToOperators returns a suggestion about the cloud or the configuration of capmgr.
func suggestToOperators(text string) suggestion { return suggest(text, message.Object{}, ListNodes) }

func queueObject(name string) message.Object {
	return message.Object{Kind: message.QueueKind, Name: name}
}

func nodeObject(name string) message.Object {
	return message.Object{Kind: message.NodeKind, Name: name}
}
