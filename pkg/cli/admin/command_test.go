package admin

import (
	"slices"
	"testing"

	"github.com/capmgr/capmgr/pkg/cli"
)

// The kubectl plugin has each command that people run, or says that it is in the program capmgr.
func TestPluginKnowsAllCommands(t *testing.T) {
	runByChart := []string{newRunCommand().Name(), newCertificateCommand().Name(), newGPUHolderCommand().Name()}
	for _, cmd := range NewCommand().Commands() {
		if slices.Contains(runByChart, cmd.Name()) {
			continue
		}
		if found, _, err := cli.NewPlugin().Find([]string{cmd.Name()}); err != nil || found.Name() != cmd.Name() {
			t.Errorf("the kubectl plugin does not know the command %s", cmd.Name())
		}
	}
}
