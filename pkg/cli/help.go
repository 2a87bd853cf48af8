package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/capmgr/capmgr/pkg/util/version"
)

// AddGroup adds commands under a heading of the help.
func AddGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	if !root.ContainsGroup(title) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	}
	for _, cmd := range commands {
		cmd.GroupID, cmd.Long = title, version.WithLinks(cmd.Long)
		cmd.Example = strings.ReplaceAll(cmd.Example, "  capmgr ", "  "+root.DisplayName()+" ")
	}
	root.AddCommand(commands...)
}

// Administration is the heading of the commands for administrators.
const Administration = "Set up and operate a cluster"

// separateKubeFlags lists the many flags of kubectl after the few of each command.
//
// It sets no template: see the comment on the size of the program in the Makefile.
func separateKubeFlags(root *cobra.Command) {
	usage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		if cmd.Flags().Lookup("as") == nil {
			return usage(cmd)
		}
		others := pflag.NewFlagSet("kubectl", pflag.ContinueOnError)
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if IsClusterFlag(f) && !f.Hidden {
				others.AddFlag(f)
			}
		})
		text := others.FlagUsages()
		others.VisitAll(func(f *pflag.Flag) { f.Hidden = true })
		defer others.VisitAll(func(f *pflag.Flag) { f.Hidden = false })
		err := usage(cmd)
		fmt.Fprint(cmd.OutOrStderr(), "\nFlags of kubectl:\n", text)
		return err
	})
}

// NewPlugin returns the root command of the kubectl plugin. It says where the commands are that it lacks.
func NewPlugin() *cobra.Command {
	root := NewRoot(func(*cobra.Command, string) error { return notInPlugin("explain nodegroup") })
	for _, name := range []string{
		"create", "doctor", "eks", "migrate", "playground", "release", "simulate", "snapshot",
	} {
		root.AddCommand(&cobra.Command{
			Use:                name,
			Hidden:             true,
			DisableFlagParsing: true,
			RunE:               func(*cobra.Command, []string) error { return notInPlugin(name) },
		})
	}
	return root
}

func notInPlugin(command string) error {
	return fmt.Errorf("%s is not in the kubectl plugin, but in the program capmgr: see %s#install",
		command, version.WithLinks("docs/commands.md"))
}
