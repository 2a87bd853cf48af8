package lint

import (
	"maps"
	"slices"
)

// Settings returns the labels and annotations that users set, without those that only capmgr writes.
func Settings() []string { return slices.Sorted(maps.Keys(keysOfUsers)) }
