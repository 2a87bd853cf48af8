package overview

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// safeWord matches arguments that need no quoting in a shell.
var safeWord = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./-]+$`)

// Command returns a command line that users can copy. It quotes the arguments that a shell would interpret, because some of
// them, such as the names of worker groups, are arbitrary text from users.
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

// canBePasted reports whether a command contains only printable characters. Quoting does not make control characters safe,
// because the terminal acts on them before the shell sees the quotes.
func canBePasted(command string) bool {
	return !strings.ContainsFunc(command, func(r rune) bool { return !unicode.IsPrint(r) })
}

// kubectl suggests a kubectl command to the viewers who have a permission. The command runs in the namespace of that permission.
func kubectl(needs Permission, args ...string) suggestion {
	command := Command(append([]string{"kubectl", "-n", needs.Namespace}, args...)...)
	return suggest(command, message.Object{Namespace: needs.Namespace}, needs)
}

// kubectlOnNode suggests a kubectl command about a node to the viewers who have a permission.
func kubectlOnNode(node string, needs Permission, args ...string) suggestion {
	return suggest("kubectl "+Command(args...), nodeObject(node), needs)
}

// explainCommand suggests the command that prints the full status of a workload.
func (in Input) explainCommand(g *snapshot.Gang) suggestion {
	command := Command("capmgr", "explain", "-n", g.Namespace, kindOf(g)+"/"+g.Name)
	if in.Playground {
		command += " --playground"
	}
	return suggest(command, message.Object{Namespace: g.Namespace}, WorkloadPermission("get", g.Ref()))
}

// suggestion is a command or a setting that can be copied. A viewer gets all of it or nothing, because a part of a command
// is worse than none.
type suggestion []suggestionPart

// suggestionPart is shown only to viewers who may open the page of its object and who have its permission. The object and the
// permission are both optional.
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
