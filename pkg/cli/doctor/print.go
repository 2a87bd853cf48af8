package doctor

import (
	"fmt"
	"io"
)

// Fprint writes a report for people: the findings with their remedies, and a line for each check that passed.
func Fprint(w io.Writer, r Report) {
	for _, f := range r.Findings {
		text := f.Message
		if f.Object != "" {
			text = f.Object + ": " + text
		}
		fmt.Fprintf(w, "%-8s %s: %s\n", f.Severity, f.Check, text)
		if f.Remedy != "" {
			fmt.Fprintf(w, "%-8s %s\n", "", f.Remedy)
		}
	}
	for _, name := range r.Passed {
		fmt.Fprintf(w, "%-8s %s\n", "ok", name)
	}
}
