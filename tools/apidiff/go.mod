// The Go team's comparison of APIs, apart from the product's go.mod: only a test in test/conformance/releases needs it.
module github.com/capmgr/capmgr/tools/apidiff

go 1.26.0

require (
	golang.org/x/exp v0.0.0-20260410095643-746e56fc9e2f
	golang.org/x/tools v0.51.0
)
