// Only a test in test/conformance/releases needs the Go team's API comparison, so it is kept out of the main go.mod.
module github.com/capmgr/capmgr/tools/apidiff

go 1.26.0

require (
	golang.org/x/exp v0.0.0-20260410095643-746e56fc9e2f
	golang.org/x/tools v0.51.0
)
