// Package cli has the commands that the capmgr program shares with the kubectl plugin. They need neither the scheduler nor a
// cloud SDK, which keeps the plugin small.
package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// NewRoot returns the root command with the commands of this package. See NewExplainCommand for the meaning of nodeGroup.
func NewRoot(nodeGroup func(cmd *cobra.Command, name string) error) *cobra.Command {
	name := "capmgr"
	if strings.HasPrefix(filepath.Base(os.Args[0]), "kubectl-") {
		name = "kubectl capmgr"
	}
	root := &cobra.Command{
		Use:           "capmgr",
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: name},
		Short:         "Gang scheduler and GPU node autoscaler for Ray on Kubernetes",
		Version:       versionText(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}")
	root.InitDefaultVersionFlag() // Cobra would add it only when the command runs.
	listClusterFlagsSeparately(root)
	AddGroup(root, "Run workloads", NewExplainCommand(nodeGroup), NewPlanCommand(), withColors(NewStatusCommand()), NewUICommand(),
		NewUsageCommand())
	AddGroup(root, Administration, NewCheckCommand())
	root.AddCommand(NewVersionCommand())
	return root
}

// ExitCode is returned by a command whose exit status is part of its result. Main prints no message for it.
type ExitCode int

func (c ExitCode) Error() string { return fmt.Sprintf("exit status %d", int(c)) }

// Main runs a command and exits. It gives all commands the same handling of errors, signals, progress and control characters.
func Main(root *cobra.Command) {
	root.SetErr(terminal.Stderr)
	// kubectl runs a program with this prefix to complete the plugin's arguments. A symbolic link to the plugin is enough.
	if strings.HasPrefix(filepath.Base(os.Args[0]), "kubectl_complete-") {
		root.SetArgs(append([]string{cobra.ShellCompRequestCmd}, os.Args[1:]...))
		root.SetErr(io.Discard)
	}
	root.SetOut(terminal.Stdout)
	ctx := cancelOnSignal(root)
	go terminal.ShowProgress(ctx)
	err := root.ExecuteContext(ctx)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = errors.New(strings.ReplaceAll(err.Error(), context.Canceled.Error(), errInterrupted.Error()))
	}
	exit(err)
}

// exit ends the process with the exit status for the result of a command.
func exit(err error) {
	terminal.HideProgress()
	var code ExitCode
	switch {
	case err == nil:
		os.Exit(0)
	case errors.As(err, &code):
		os.Exit(int(code))
	default:
		fmt.Fprintln(terminal.Stderr, "capmgr:", oneLine(err))
		os.Exit(255)
	}
}

// oneLine returns the text of an error. Cobra's suggestions for a misspelled command span several lines, and are joined into one.
func oneLine(err error) string {
	text, suggestions, found := strings.Cut(strings.TrimSpace(err.Error()), "\n\nDid you mean this?\n")
	if found {
		text += "; did you mean " + strings.Join(strings.Fields(suggestions), " or ") + "?"
	}
	return printable(text)
}

var libraryLogger sync.Once

// SetLibraryLogger sends the logs of libraries to a logger. Only the first call in a process has an effect, because klog's
// logger must not change once goroutines use it.
func SetLibraryLogger(logger logr.Logger) {
	libraryLogger.Do(func() {
		log.SetLogger(logger)
		klog.SetLogger(logger.WithName("kubernetes").V(2)) // Libraries are verbose even at level 0.
	})
}

// SilenceLibraries discards the logs of libraries, unless they already have a logger.
func SilenceLibraries() { SetLibraryLogger(logr.Discard()) }
