package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/cli/config"
)

// NewCheckCommand returns the command that validates a configuration file.
func NewCheckCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "check FILE",
		Short: "Validate a configuration file",
		Long: `Validates a configuration file as the manager does when it starts, and prints every invalid field. It needs no cluster.

Exit status: 0 the file is valid, 255 it is not.`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := config.Load(args[0]); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "%s is valid\n", args[0])
			return err
		},
	}
}
