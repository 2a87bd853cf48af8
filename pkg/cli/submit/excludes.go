package submit

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// alwaysExcluded are hidden files, which often hold credentials, and the caches of Python.
var alwaysExcluded = []string{".*", "__pycache__"}

// anyDirectories is the part of a pattern that stands for any number of directories, including none.
const anyDirectories = "**"

// exclusions has the patterns of the files that stay at home, each split at its slashes.
type exclusions [][]string

// exclusionsOf reads patterns as .gitignore does: one with a slash before its end starts at the directory, and any other one matches at
// every depth. A pattern may also begin with the absolute path of the directory.
func exclusionsOf(dir string, patterns []string) (e exclusions) {
	for _, pattern := range slices.Concat(alwaysExcluded, patterns) {
		if pattern == "" { // It may be a variable that is not set.
			continue
		}
		if relative, isInside := relativeTo(dir, pattern); isInside {
			pattern = "/" + relative
		}
		pattern = filepath.ToSlash(pattern)
		if !strings.Contains(strings.TrimRight(pattern, "/"), "/") {
			pattern = anyDirectories + "/" + pattern
		}
		e = append(e, strings.Split(strings.TrimPrefix(path.Clean(pattern), "/"), "/"))
	}
	return e
}

// covers reports whether a pattern matches a file or one of its directories.
func (e exclusions) covers(name string) bool {
	names := strings.Split(name, "/")
	return slices.ContainsFunc(e, func(pattern []string) bool { return matchesStart(pattern, names) })
}

func matchesStart(pattern, names []string) bool {
	switch {
	case len(pattern) == 0:
		return true
	case len(names) == 0:
		return false
	case pattern[0] == anyDirectories:
		return matchesStart(pattern[1:], names) || matchesStart(pattern, names[1:])
	}
	matches, _ := path.Match(pattern[0], names[0]) // The patterns have been checked.
	return matches && matchesStart(pattern[1:], names[1:])
}
