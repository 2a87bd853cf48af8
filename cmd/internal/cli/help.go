package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// AddGroup adds commands under a heading of the help.
func AddGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	if !root.ContainsGroup(title) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	}
	for _, cmd := range commands {
		cmd.GroupID, cmd.Long = title, WithLinks(cmd.Long, "")
		cmd.Example = strings.ReplaceAll(cmd.Example, "  capmgr ", "  "+root.DisplayName()+" ")
	}
	root.AddCommand(commands...)
}

// Administration is the heading of the commands for administrators.
const Administration = "Set up and operate a cluster"

// separateKubeFlags lists the many flags of kubectl after the few of each command.
func separateKubeFlags(root *cobra.Command) {
	cobra.AddTemplateFunc("groupedFlags", groupedFlags)
	root.SetUsageTemplate(
		strings.Replace(root.UsageTemplate(), ".LocalFlags.FlagUsages", "groupedFlags .LocalFlags", 1))
}

func groupedFlags(all *pflag.FlagSet) string {
	if all.Lookup("as") == nil {
		return all.FlagUsages()
	}
	ofKubectl := new(kubeFlags).flagSet()
	own, others := pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	all.VisitAll(func(f *pflag.Flag) {
		if f.Name == "namespace" || ofKubectl.Lookup(f.Name) == nil {
			own.AddFlag(f)
		} else {
			others.AddFlag(f)
		}
	})
	return own.FlagUsages() + "\nFlags of kubectl:\n" + others.FlagUsages()
}

// NewPlugin returns the root command of the kubectl plugin. It says where the commands are that it lacks.
func NewPlugin(version string) *cobra.Command {
	root := NewRoot(version, func(*cobra.Command, string) error { return notInPlugin("explain nodegroup") })
	for _, name := range []string{"create", "doctor", "eks", "playground", "release", "simulate", "snapshot"} {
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
		command, WithLinks("docs/commands.md", ""))
}
