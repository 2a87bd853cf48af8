package doctor

import (
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/capmgr/capmgr/pkg/util/version"
)

// repositoryPath matches paths that cannot be replaced with a URL, so that a command can use them only in a checkout of the repository.
var repositoryPath = regexp.MustCompile(`(^|\s)deploy/(chart|eks)\b`)

// Fprint writes a report for people: the findings with their remedies, and a line for each check that passed.
func Fprint(w io.Writer, r Report) {
	needsCheckout := false
	for _, f := range r.Findings {
		needsCheckout = needsCheckout || repositoryPath.MatchString(f.Message+" "+f.Remedy)
		text := f.Message
		if f.Object != "" {
			text = f.Object + ": " + text
		}
		fmt.Fprintf(w, "%-8s %s: %s\n", f.Severity, f.Check, text)
		if f.Remedy != "" {
			fmt.Fprintf(w, "%-8s %s\n", "", strings.ReplaceAll(f.Remedy, "\n", "\n         "))
		}
	}
	for _, name := range r.Passed {
		fmt.Fprintf(w, "%-8s %s\n", "ok", name)
	}
	if needsCheckout {
		fmt.Fprintf(w, "\nPaths that begin with deploy/ are in capmgr's repository. To get it, run:\n  %s && cd capmgr\n", version.CloneCommand())
	}
}
