// Package message is the one representation of everything that capmgr tells people about a cluster.
//
// A Text remembers which of its parts name or describe a workload, a queue or a node. It keeps that structure from
// the decision to the screen, and is rendered once for each reader:
//
//	t := message.Format("waiting for %s%s", victim.Mention(), message.Format(" on %s", message.Node(n)).Optional())
//	t.String()           // waiting for rayjob/ml/train on node gpu-1
//	t.For(team).String() // waiting for a workload of another namespace
//
// Nothing ever looks for names in finished sentences. A name that is passed as a string is therefore shown to
// everybody, so use the constructors in names.go for every name that is not the reader's own.
package message

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Text is an immutable message. The zero value is empty.
type Text struct {
	_ [0]func() // Texts are compared with Equal, because == would compare the addresses of their structure.

	// full is the text with all names. Keeping it makes String and Equal cheap, which matters because every decision
	// compares the statuses of all waiting gangs.
	full string

	// structure is nil for plain text. Otherwise it is a *sequence, a *restricted, a *choice or a *noted.
	structure any
}

// sequence joins the parts that are not empty with a separator.
type sequence struct {
	separator string
	parts     []Text
}

// restricted is a text that only readers who may see its subject get. All other readers get the placeholder.
type restricted struct {
	subject     Object
	isName      bool
	shown       Text
	placeholder Text
}

// choice has a second wording for readers who may not see every part of the preferred one.
type choice struct{ preferred, otherwise Text }

// Plain returns a text that everybody may read.
func Plain(s string) Text { return Text{full: s} }

// Format is like fmt.Sprintf, but arguments of type Text keep their structure. Their verb should be %s: quotes
// and padding would not survive rendering, so they are ignored. Argument indexes and * are not supported.
func Format(format string, args ...any) Text {
	parts := make([]Text, 0, 8)
	start, first, next := 0, 0, 0 // start and first mark the parts of format and args that have not been printed yet.
	for at := 0; at < len(format) && next < len(args); at++ {
		if format[at] != '%' {
			continue
		}
		if strings.HasPrefix(format[at:], "%%") {
			at++
			continue
		}
		if t, ok := args[next].(Text); ok && t.structure != nil {
			parts = append(parts, sprintf(format[start:at], args[first:next]), t)
			start, first = at+strings.IndexFunc(format[at:], unicode.IsLetter)+1, next+1
		}
		next++
	}
	return Join("", append(parts, sprintf(format[start:], args[first:]))...)
}

// sprintf formats a piece of a text. Most pieces have no verb, and need no new string.
func sprintf(format string, args []any) Text {
	if len(args) == 0 && !strings.Contains(format, "%") {
		return Plain(format)
	}
	args = slices.Clone(args)
	for k, arg := range args {
		if d, ok := arg.(time.Duration); ok {
			args[k] = Duration(d)
		}
	}
	return Plain(fmt.Sprintf(format, args...))
}

// Duration prints a duration as people write it in a configuration, such as 5m or 4h24m. Format prints durations in this way too.
func Duration(d time.Duration) string {
	switch text := d.String(); {
	case d != 0 && d%time.Hour == 0:
		return strings.TrimSuffix(text, "0m0s")
	case d != 0 && d%time.Minute == 0:
		return strings.TrimSuffix(text, "0s")
	default:
		return text
	}
}

// Join joins the texts that are not empty. If a text is hidden from a reader, so is its separator.
func Join(separator string, texts ...Text) Text {
	var last Text
	count, length := 0, 0
	for _, t := range texts {
		if !t.IsZero() {
			last, count, length = t, count+1, length+len(t.full)
		}
	}
	if count < 2 {
		return last
	}
	var full strings.Builder
	full.Grow(length + (count-1)*len(separator))
	parts := make([]Text, 0, count)
	for _, t := range texts {
		if t.IsZero() {
			continue
		}
		if len(parts) > 0 {
			full.WriteString(separator)
		}
		full.WriteString(t.full)
		parts = append(parts, t)
	}
	return Text{full: full.String(), structure: &sequence{separator, parts}}
}

const clauseSeparator = "; "

// Clauses joins independent statements with semicolons. A terminal shows each of them on a line of its own.
func Clauses(texts ...Text) Text { return Join(clauseSeparator, texts...) }

// Sentences joins texts with full stops. Like every Text, the result has none at its end.
func Sentences(texts ...Text) Text { return Join(". ", texts...) }

// List joins texts as in "a, b and c".
func List(texts ...Text) Text {
	if len(texts) == 0 {
		return Text{}
	}
	last := len(texts) - 1
	return Join(" and ", Join(", ", texts[:last]...), texts[last])
}

// And returns the text with one more clause.
func (t Text) And(format string, args ...any) Text { return Clauses(t, Format(format, args...)) }

// Then returns the text with one more sentence. The caller capitalizes that sentence.
func (t Text) Then(format string, args ...any) Text { return Sentences(t, Format(format, args...)) }

// Or gives a text a second wording, which is used if any name in it is hidden from the reader. Use it where a placeholder would not
// make a good sentence.
func (t Text) Or(otherwise Text) Text {
	if t.structure == nil {
		return t
	}
	return Text{full: t.full, structure: &choice{t, otherwise}}
}

// Optional returns a text that is left out if any name in it is hidden from the reader.
func (t Text) Optional() Text { return t.Or(Text{}) }

// IsZero reports whether the text is empty.
func (t Text) IsZero() bool { return t.full == "" }

// Equal reports whether two texts read the same when all names are shown.
func (t Text) Equal(other Text) bool { return t.full == other.full }

// String returns the text with all names that it still has. Call For first, unless the reader is an administrator.
func (t Text) String() string { return t.full }

// MarshalText encodes a text as its String.
func (t Text) MarshalText() ([]byte, error) { return []byte(t.full), nil }

// UnmarshalText decodes a text that has already been rendered for its reader.
func (t *Text) UnmarshalText(data []byte) error {
	*t = Plain(string(data))
	return nil
}
