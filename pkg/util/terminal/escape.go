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
