package message

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Reader is whoever a text is rendered for.
type Reader interface {
	Sees(Object) bool
}

// For returns a text as a reader may see it. The result keeps its clauses and the names that are still in it.
func (t Text) For(r Reader) Text {
	out, _ := t.render(r)
	return out
}

// render is like For, but also reports whether the result has a gap or a placeholder that no choice has replaced with other wording.
func (t Text) render(r Reader) (out Text, hasGap bool) {
	switch s := t.structure.(type) {
	case *restricted:
		switch {
		case !r.Sees(s.subject):
			return s.placeholder, true
		case s.isName:
			return t, false
		}
		return s.shown.render(r)
	case *noted:
		return s.text.render(r)
	case *choice:
		if out, hasGap = s.preferred.render(r); hasGap {
			out = s.otherwise.For(r)
		}
		return out, false
	case *sequence:
		parts := make([]Text, len(s.parts))
		for k, part := range s.parts {
			var gap bool
			parts[k], gap = part.render(r)
			hasGap = hasGap || gap
		}
		return Join(s.separator, parts...), hasGap
	}
	return t, false
}

// Capitalized returns the text as the beginning of a sentence. A name at the beginning keeps its case, but its placeholder is
// capitalized.
func (t Text) Capitalized() Text {
	switch s := t.structure.(type) {
	case *restricted:
		out := &restricted{s.subject, s.isName, s.shown, s.placeholder.Capitalized()}
		if !s.isName {
			out.shown = s.shown.Capitalized()
		}
		return Text{full: out.shown.full, structure: out}
	case *noted:
		return s.text.Capitalized().WithNote(s.note)
	case *choice:
		return s.preferred.Capitalized().Or(s.otherwise.Capitalized())
	case *sequence:
		parts := slices.Clone(s.parts)
		parts[0] = parts[0].Capitalized()
		return Join(s.separator, parts...)
	}
	first, size := utf8.DecodeRuneInString(t.full)
	if first == utf8.RuneError || strings.HasPrefix(t.full, "capmgr") { // The name is never capitalized.
		return t
	}
	return Plain(string(unicode.ToUpper(first)) + t.full[size:])
}

// ReplaceStart replaces the first words of a text, if it begins with them and they are no name.
func (t Text) ReplaceStart(words, replacement string) Text {
	switch s := t.structure.(type) {
	case nil:
		if rest, found := strings.CutPrefix(t.full, words); found {
			return Plain(replacement + rest)
		}
	case *sequence:
		parts := slices.Clone(s.parts)
		parts[0] = parts[0].ReplaceStart(words, replacement)
		return Join(s.separator, parts...)
	}
	return t
}

// walk calls visit with the pieces of the full text in order. A piece is a name, a separator or plain text.
func (t Text) walk(visit func(piece string, named Object, endsClause bool)) {
	switch s := t.structure.(type) {
	case *restricted:
		if s.isName {
			visit(t.full, s.subject, false)
			return
		}
		s.shown.walk(visit)
	case *noted:
		s.text.walk(visit)
	case *choice:
		s.preferred.walk(visit)
	case *sequence:
		for k, part := range s.parts {
			if k > 0 {
				visit(s.separator, Object{}, s.separator == clauseSeparator)
			}
			part.walk(visit)
		}
	default:
		visit(t.full, Object{}, false)
	}
}

// Clauses returns the statements that were joined by the function Clauses or by And, without their separators.
func (t Text) Clauses() []string {
	clauses := []string{""}
	t.walk(func(piece string, _ Object, endsClause bool) {
		if endsClause {
			clauses = append(clauses, "")
			return
		}
		clauses[len(clauses)-1] += piece
	})
	return clauses
}

// ClauseLengths returns the lengths in bytes of all clauses but the last. Restore uses them to split a stored text into its clauses
// again.
func (t Text) ClauseLengths() (lengths []int) {
	clauses := t.Clauses()
	for _, c := range clauses[:len(clauses)-1] {
		lengths = append(lengths, len(c))
	}
	return lengths
}

// Restore rebuilds a text that was stored as its String and its ClauseLengths. If the two do not match, for example after a manual
// edit, the result is a single clause.
func Restore(full string, clauseLengths []int) Text {
	var clauses []Text
	rest := full
	for _, n := range clauseLengths {
		if n <= 0 || n >= len(rest)-len(clauseSeparator) {
			return Plain(full)
		}
		clauses, rest = append(clauses, Plain(rest[:n])), rest[n+len(clauseSeparator):]
	}
	if t := Clauses(append(clauses, Plain(rest))...); t.full == full {
		return t
	}
	return Plain(full)
}

// Span is a piece of a rendered text. If it has an Object, it is the name of that object and can be a link to it.
type Span struct {
	Text string `json:"text"`
	Object

	// Gone is true if the object no longer exists, so that there is no page to link to.
	Gone bool `json:"gone,omitempty"`
}

// Spans is a text that is ready for a page.
type Spans []Span

// Spans splits a text into its names and the plain text between them. If link is not nil, it can change the span of
// each name. A span from which it removes the Object becomes plain text.
func (t Text) Spans(link func(Span) Span) (spans Spans) {
	t.walk(func(piece string, named Object, _ bool) {
		s := Span{Text: piece, Object: named}
		if named != (Object{}) && link != nil {
			s = link(s)
		}
		last := len(spans) - 1
		switch {
		case s.Text == "":
		case s.Object == Object{} && last >= 0 && spans[last].Object == Object{}:
			spans[last].Text += s.Text
		default:
			spans = append(spans, s)
		}
	})
	return spans
}

// String returns the text without its links.
func (spans Spans) String() string {
	var out strings.Builder
	for _, s := range spans {
		out.WriteString(s.Text)
	}
	return out.String()
}

// Names reports whether the text names an object for which match returns true.
func (t Text) Names(match func(Object) bool) (found bool) {
	t.walk(func(_ string, named Object, _ bool) { found = found || (named != Object{} && match(named)) })
	return found
}
