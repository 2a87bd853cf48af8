package cli

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/util/terminal"
)

// interruptGrace is how long a command may take to return after Ctrl-C. Some work cannot be canceled, such as one
// scheduling cycle or a read from standard input, so the process ends without waiting for it.
const interruptGrace = 2 * time.Second

const cleansUpAnnotation = "capmgr.io/cleans-up"

var errInterrupted = errors.New("interrupted")

// CleansUp marks a command and its subcommands as having to finish or undo their changes after Ctrl-C. Main waits for such a
// command until a second signal arrives. The command also has to report its own progress.
func CleansUp(cmd *cobra.Command) *cobra.Command {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[cleansUpAnnotation] = "true"
	return cmd
}

func cleansUp(cmd *cobra.Command) bool {
	return cmd != nil && (cmd.Annotations[cleansUpAnnotation] != "" || cleansUp(cmd.Parent()))
}

// cancelOnSignal returns a context that Ctrl-C and SIGTERM cancel. If the command does not return in time, the process exits.
func cancelOnSignal(root *cobra.Command) context.Context {
	var mustWait atomic.Bool
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		if mustWait.Store(cleansUp(cmd)); !mustWait.Load() {
			terminal.SetProgress("Working...")
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, func() {
		time.Sleep(interruptGrace)
		if !mustWait.Load() {
			exit(errInterrupted)
		}
		stop() // The next signal has its default effect.
		if terminal.File(terminal.Stderr) != nil {
			root.PrintErrln("Cleaning up. Press Ctrl-C again to stop at once, which may leave changes half done.")
		}
	})
	return ctx
}
