// Package version knows which version of capmgr is running, and where the documentation of that version is published.
package version

import (
	"cmp"
	"runtime/debug"
)

// version is set by the linker in the builds of the Makefile and the release script.
var version string

// next is the version of the next release. tools/release.sh checks that it is up to date.
const next = "v0.1.0"

// Get returns the version that the linker has set, or else the one that go install has recorded. Go records none if it cannot ask Git,
// for example in an unpacked archive or with -buildvcs=false. The result is then the next release with the suffix "-dev".
func Get() string {
	var installed string
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "(devel)" {
		installed = info.Main.Version
	}
	return cmp.Or(version, installed, next+"-dev")
}
