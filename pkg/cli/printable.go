package cli

import (
	"io"
	"strconv"
	"strings"
	"unicode"
)

// printable escapes control characters, which would let one user's text change what another user's terminal shows. Line
// breaks and tabs stay. (WriteEscaped of k8s.io/cli-runtime knows only two of these characters.)
func printable(text string) string {
	var out strings.Builder
	for _, r := range text {
		if unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r) {
			out.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
			continue
		}
		out.WriteRune(r)
	}
	return out.String()
}

// printableWriter escapes what is written to it. Each Write must have whole characters, as those of package fmt do.
type printableWriter struct{ io.Writer }

func (w printableWriter) Write(text []byte) (int, error) {
	if _, err := io.WriteString(w.Writer, printable(string(text))); err != nil {
		return 0, err
	}
	return len(text), nil
}
