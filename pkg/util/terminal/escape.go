// Package terminal writes the output of commands. It keeps control characters from reaching the terminal, and shows the
// progress of long commands.
package terminal

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// Escape replaces control characters, with which one user's text could change what another user's terminal shows. Line breaks and
// tabs stay. JSON keeps its meaning, because its encoder has already escaped everything below a space, and the rest is written as \uXXXX.
func Escape(text string) string {
	var out strings.Builder
	out.Grow(len(text))
	for _, r := range text {
		switch {
		case r < ' ' && r != '\n' && r != '\t':
			out.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		case r > '~' && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)):
			fmt.Fprintf(&out, `\u%04x`, r)
		default:
			out.WriteRune(r)
		}
	}
	return out.String()
}

// EscapeName is like Escape, but also keeps a name from starting a new line or column. The name of a workload may come from an owner
// reference, in which the API server allows any text.
func EscapeName(name string) string { return nameEscapes.Replace(Escape(name)) }

var nameEscapes = strings.NewReplacer("\n", `\n`, "\t", `\t`, ";", `\x3b`)
