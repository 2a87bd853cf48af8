package cli

import (
	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// printable escapes control characters. Main does that for all output, so it is needed only where a text is measured
// or mixed with colors.
func printable(text string) string { return terminal.Escape(text) }

// printableName is like printable, but also keeps a name from starting a new line or column.
func printableName(name string) string { return terminal.EscapeName(name) }

// withColors lets a command write directly to the terminal, so that its colors and cursor movements are not escaped. The
// command must pass all other text through printable, and hide the progress line before it writes.
func withColors(cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if file := terminal.File(cmd.OutOrStdout()); file != nil && cmd.Flag("output").Value.String() != "json" {
			cmd.SetOut(file)
		}
		return run(cmd, args)
	}
	return cmd
}
