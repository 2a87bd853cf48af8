package e2e

import (
	"bytes"
	"os"
	"testing"

	"github.com/capmgr/capmgr/test/localcluster"
)

// TestMethodsAreNotKept checks that the linker could drop the methods that nothing calls; see the Makefile.
func TestMethodsAreNotKept(t *testing.T) {
	path, err := localcluster.Program("capmgr")
	if err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	// The names of functions are in the tables for stack traces.
	if bytes.Contains(program, []byte("text/template.(*state).evalField")) {
		t.Errorf("%s executes templates; go build -ldflags=-dumpdep shows which function does", path)
	}
	if len(program) > 80e6 {
		t.Errorf("%s has %d MB, want at most 80", path, len(program)/1e6)
	}
}
