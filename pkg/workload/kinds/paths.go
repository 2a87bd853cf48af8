package kinds

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// everyEntry is the key of a path that stands for each entry of a map or list.
const everyEntry = "*"

// keysOf splits a path at the dots that have no backslash before them.
func keysOf(path string) []string {
	keys := strings.Split(strings.ReplaceAll(strings.TrimPrefix(path, "."), `\.`, "\x00"), ".")
	for k, key := range keys {
		keys[k] = strings.ReplaceAll(key, "\x00", ".")
	}
	return keys
}

// field is a position in an object. Paths with a leading dot start at the top of the object, and all other paths start at the field.
type field struct {
	object map[string]any
	value  any    // It is nil if the field is not set.
	path   string // This is the path that error messages show.
	key    string // This is the last key of the path, or the name of a list entry.
}

// at returns the field at the first path that is set.
func (f field) at(paths ...string) field {
	for _, path := range paths {
		if path == "" {
			continue
		}
		found := f
		if strings.HasPrefix(path, ".") {
			found = field{object: f.object, value: f.object}
		}
		for _, key := range keysOf(path) {
			found = found.child(key)
		}
		if found.value != nil {
			return found
		}
	}
	return field{object: f.object}
}

func (f field) child(key string) field {
	values, _ := f.value.(map[string]any)
	return field{object: f.object, value: values[key], path: strings.TrimPrefix(f.path+"."+key, "."), key: key}
}

// all returns all fields that are set at a path. The path may contain everyEntry as a wildcard.
func (f field) all(path string) (found []field) {
	list, rest, each := strings.Cut(path, "."+everyEntry)
	f = f.at(list)
	switch {
	case f.value == nil:
		return nil
	case !each:
		return []field{f}
	case rest == "":
		return f.entries()
	}
	for _, entry := range f.entries() {
		found = append(found, entry.all(strings.TrimPrefix(rest, "."))...)
	}
	return found
}

// entries returns the entries of a map or list.
func (f field) entries() (found []field) {
	switch entries := f.value.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			found = append(found, f.child(key))
		}
	case []any:
		for k, value := range entries {
			entry := field{object: f.object, value: value, path: fmt.Sprintf("%s[%d]", f.path, k)}
			entry.key = entry.child("name").text()
			found = append(found, entry)
		}
	}
	return found
}

func (f field) text() string {
	text, _ := f.value.(string)
	return text
}

// count returns the value of a field as a whole number, or unset if the field is missing. It also accepts a number in a string, as in
// annotations.
func (f field) count(unset int) (int, error) {
	if f.value == nil {
		return unset, nil
	}
	n, err := strconv.ParseFloat(fmt.Sprint(f.value), 64)
	if err != nil || n < 0 || n > math.MaxInt32 || n != math.Trunc(n) {
		return 0, fmt.Errorf("%s: must be a whole number that is not negative; got %.20q", f.path, fmt.Sprint(f.value))
	}
	return int(n), nil
}

// holds reports whether a condition is true. A condition is either a path, which must be set and must not be an empty
// list, or has the form path=value.
func (f field) holds(condition string) bool {
	path, want, compares := strings.Cut(condition, "=")
	return slices.ContainsFunc(f.all(path), func(found field) bool {
		if list, is := found.value.([]any); is {
			return !compares && len(list) > 0
		}
		return !compares || fmt.Sprint(found.value) == want
	})
}

// prune returns only the parts of a value that are at the given paths or lead to them. The result shares these parts with the original.
func prune(value any, paths [][]string) any {
	if slices.ContainsFunc(paths, func(keys []string) bool { return len(keys) == 0 }) {
		return value
	}
	below := func(key string) (rest [][]string) {
		for _, keys := range paths {
			if keys[0] == key || keys[0] == everyEntry {
				rest = append(rest, keys[1:])
			}
		}
		return rest
	}
	switch value := value.(type) {
	case map[string]any:
		kept := map[string]any{}
		for key, v := range value {
			if rest := below(key); len(rest) > 0 {
				kept[key] = prune(v, rest)
			}
		}
		return kept
	case []any:
		kept := make([]any, len(value))
		for k, v := range value {
			kept[k] = prune(v, below(everyEntry))
		}
		return kept
	}
	return nil
}
