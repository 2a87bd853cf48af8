package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/util/terminal"
)

const overviewPath = "/ui/overview.json"

// overviewURL returns the path and query by which the manager is asked for the overview, or for all of its problems and workloads.
func overviewURL(all bool) string {
	if all {
		return overviewPath + "?all=true"
	}
	return overviewPath
}

// watchInterval is the time between two updates of `capmgr status --watch`.
const watchInterval = 2 * time.Second

// NewStatusCommand returns the command that prints the state of the cluster.
func NewStatusCommand() *cobra.Command {
	var at managerFlags
	var watch, all bool
	var output string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show what is wrong in the cluster, what it costs, and who uses it",
		Long: `Prints the state of the cluster on one screen: problems and their remedies, costs, queues with their monthly
budgets, node groups and recent activity. It shows only what you may see. You need permission to connect to capmgr's pods:
see docs/admin/teams.md#give-a-team-access-to-capmgr.`,
		Example: `  capmgr status
  capmgr status --all
  capmgr status --watch
  capmgr status -o json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			leader, err := at.transportToLeader()
			if err != nil {
				return err
			}
			out := cmd.OutOrStdout()
			if output == "json" {
				var answer json.RawMessage // Raw JSON preserves fields that only a newer manager knows.
				if err := leader.ask(cmd.Context(), http.MethodGet, overviewURL(all), nil, &answer); err != nil {
					return err
				}
				_, err := fmt.Fprintf(out, "%s\n", answer)
				return err
			}
			file, _ := out.(*os.File)
			isTerminal := file != nil && term.IsTerminal(int(file.Fd()))
			if watch && isTerminal {
				return watchStatus(cmd.Context(), file, leader, all)
			}
			o := &overview.Overview{}
			if err := leader.ask(cmd.Context(), http.MethodGet, overviewURL(all), nil, o); err != nil {
				return err
			}
			terminal.HideProgress()
			screen{Writer: out, Overview: o, color: isTerminal && os.Getenv("NO_COLOR") == "", all: all}.print()
			return nil
		},
	}
	at.add(cmd.Flags())
	cmd.Flags().BoolVar(&all, "all", false, "also list the running workloads, and all problems, waiting workloads, queues and node groups")
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "update the screen until Ctrl-C; without a terminal, print once")
	AddOutputFlag(cmd, &output, "", "json")
	return cmd
}

// watchStatus updates the screen until ctx is done. Lines are overwritten in place, so that nothing flickers.
func watchStatus(ctx context.Context, out *os.File, leader *leaderTransport, all bool) error {
	const clearScreen, home, clearLine, clearRest = "\x1b[2J", "\x1b[H", "\x1b[K", "\x1b[J"
	const cutLines, wrapLines = "\x1b[?7l", "\x1b[?7h"
	// Each update turns wrapping on again, because Ctrl-C may end the process without running deferred calls.
	draw := func(text string) {
		terminal.HideProgress()
		fmt.Fprint(out, cutLines+home+text+wrapLines)
	}
	fmt.Fprint(out, clearScreen)
	ticks := time.NewTicker(watchInterval)
	defer ticks.Stop()
	for {
		o := &overview.Overview{}
		err := leader.ask(ctx, http.MethodGet, overviewURL(all), nil, o)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			draw(oneLine(err) + clearLine + "\n") // The rest of the screen stays as it was.
		} else {
			var text strings.Builder
			screen{Writer: &text, Overview: o, color: os.Getenv("NO_COLOR") == "", all: all}.print()
			_, height, err := term.GetSize(int(out.Fd()))
			if err != nil {
				return fmt.Errorf("get the size of the terminal: %w", err)
			}
			draw(strings.ReplaceAll(firstLines(text.String(), height-1), "\n", clearLine+"\n") + clearRest)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticks.C:
		}
	}
}

// firstLines returns as many lines of a text as fit on the screen. The overview starts with the worst problems, so its end is cut off.
func firstLines(text string, room int) string {
	lines := strings.SplitAfter(text, "\n")
	if len(lines) <= room {
		return text
	}
	return strings.Join(lines[:max(0, room-1)], "") + "More: capmgr ui\n"
}
