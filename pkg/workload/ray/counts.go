package ray

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// ParseCounts parses the format of annotations with a number per worker group: "group=n,group=n".
func ParseCounts(text string) (map[string]int, error) {
	out := map[string]int{}
	if text == "" {
		return out, nil
	}
	for _, part := range strings.Split(text, ",") {
		name, value, ok := strings.Cut(strings.TrimSpace(part), "=")
		n, err := strconv.ParseUint(value, 10, 31)
		if !ok || name == "" || err != nil {
			return nil, fmt.Errorf("%q does not have the format group=n", part)
		}
		if _, twice := out[name]; twice {
			return nil, fmt.Errorf("group %q is repeated", name)
		}
		out[name] = int(n)
	}
	return out, nil
}

// FormatCounts is the inverse of ParseCounts.
func FormatCounts(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s=%d", name, counts[name]))
	}
	return strings.Join(parts, ",")
}

// FormatMinimum returns the value of MinimumWhenBoundAnnotation, which lists the minimum of each group. It returns "" for a single pod
// and for a nil gang.
func FormatMinimum(g *snapshot.Gang) string {
	if g == nil || g.IsSinglePod() {
		return ""
	}
	var parts []string
	for _, grp := range g.Groups {
		parts = append(parts, fmt.Sprintf("%s=%d", grp.Name, grp.Min))
	}
	return strings.Join(parts, ",")
}
