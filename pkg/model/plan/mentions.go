package plan

import (
	"iter"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// The kinds of mentions, other than workloads. A workload has its own kind in lower case.
const (
	QueueKind  = "Queue"
	NodeKind   = "Node"
	PodKind    = "Pod" // one that is a part of a workload
	BudgetKind = "PodDisruptionBudget"
)

// Mention is the name of an object in a text.
type Mention struct {
	Kind, Namespace, Name string
	Start, End            int // of the name, in bytes
}

// mentions finds the objects that a text names. Hiding cannot rely on References, because texts also quote the API
// server, the kubelet and the cloud.
//
// Texts of a plan have to name them in these forms, or a Reader cannot
// hide them: "raycluster/ml/train", "pod ml/train-head", "queue team-a", "node gpu-1" or "gpu-1", and
// "PodDisruptionBudget train" after the workload that it protects.
func mentions(s *snapshot.Snapshot, text string) iter.Seq[Mention] {
	return func(yield func(Mention) bool) {
		at, noun, namespace := 0, "", ""
		for field := range strings.SplitSeq(text, " ") {
			word := strings.TrimLeft(field, `("`)
			start := at + len(field) - len(word)
			if end := strings.IndexAny(word, `,;:)"'`); end >= 0 {
				word = word[:end]
			}
			word = strings.TrimRight(word, ".")
			m := mentionOf(s, noun, word)
			if noun == BudgetKind && namespace != "" && m.Namespace == "" {
				m = Mention{Kind: BudgetKind, Namespace: namespace, Name: word}
			}
			m.Start, m.End = start, start+len(word)
			if m.Kind != "" && !yield(m) {
				return
			}
			if m.Namespace != "" {
				namespace = m.Namespace
			}
			at, noun = at+len(field)+1, strings.TrimLeft(field, "(")
		}
	}
}

// mentionOf returns what a word names, by the word before it. It has no kind if that is nothing.
func mentionOf(s *snapshot.Snapshot, noun, word string) Mention {
	first, rest, hasTwo := strings.Cut(word, "/")
	second, third, hasThree := strings.Cut(rest, "/")
	switch {
	case hasThree && first == "queue": // it keeps nodes warm
		return Mention{Kind: QueueKind, Name: third}
	case hasThree && second != "" && isWorkloadKind(first):
		return Mention{Kind: first, Namespace: second, Name: third}
	case hasTwo && first != "" && strings.EqualFold(noun, PodKind):
		return Mention{Kind: PodKind, Namespace: first, Name: rest}
	case strings.EqualFold(noun, QueueKind) && s.Queue(word) != nil:
		return Mention{Kind: QueueKind, Name: word}
	case noun != "group" && s.Node(word) != nil && canPrecedeNode(noun, word):
		return Mention{Kind: NodeKind, Name: word}
	}
	return Mention{}
}

// isWorkloadKind accepts unknown kinds, so that a new one is hidden without a change here.
func isWorkloadKind(word string) bool {
	isLetters := word != "" && !strings.ContainsFunc(word, func(r rune) bool { return r < 'a' || r > 'z' })
	return isLetters && word != "nodegroup" && word != "deploy" && word != "docs"
}

// canPrecedeNode tells the name of a node, such as "worker", from the same word in a sentence.
func canPrecedeNode(noun, name string) bool {
	return strings.EqualFold(noun, NodeKind) || noun == "on" || strings.HasSuffix(noun, ",") ||
		strings.ContainsAny(name, "0123456789-.")
}
