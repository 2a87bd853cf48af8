// Package version knows which version of capmgr is running, and where the documentation of that version is published.
package version

import (
	"cmp"
	"runtime/debug"
)

// version is set by the linker in the builds of the Makefile and the release script.
var version string

// Get returns the version that the linker has set, or else the one that go install has recorded.
func Get() string {
	var installed string
	if info, ok := debug.ReadBuildInfo(); ok {
		installed = info.Main.Version
	}
	return cmp.Or(version, installed, "(devel)")
}
