package cli

import (
	"testing"

	"github.com/spf13/cobra"
)

// The file that was given to the chart does not name the namespace of the release.
func TestConfigFileInAnotherNamespace(t *testing.T) {
	cmd := &cobra.Command{}
	AddConfigFlags(cmd)
	err := cmd.ParseFlags([]string{"--config=../../deploy/eks/config.yaml", "--manager-namespace=ray"})
	if err != nil {
		t.Fatal(err)
	}
	if loaded, err := ConfigOf(cmd); err != nil || loaded.LeaderElection.Namespace != "ray" {
		t.Errorf("got %+v, %v", loaded, err)
	}
}
