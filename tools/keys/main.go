// Command keys prints the labels and annotations that capmgr knows as JSON. The chart builds an admission policy from it, so that
// kubectl warns about the same mistakes as `capmgr plan` and `capmgr explain`.
package main

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/capmgr/capmgr/pkg/workload/lint"
)

func main() {
	out := json.NewEncoder(os.Stdout)
	out.SetIndent("", "  ")
	err := out.Encode(map[string]any{
		"keys":          lint.Keys,
		"formerKeys":    lint.FormerKeys(),
		"foreignLabels": lint.ForeignLabels,
		"ownDomain":     lint.OwnDomain,
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "keys:", err)
		os.Exit(1)
	}
}
