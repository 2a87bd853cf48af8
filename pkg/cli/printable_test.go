package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestPrintable: a user writes escape sequences into the status of an own workload. Neither explain nor status sends
// them to the terminal of an administrator.
func TestPrintable(t *testing.T) {
	const forged = "\x1b[2J\u009b1;32mAll fine.\r\b\u202eRun:\tthis"
	const want = `\x1b[2J\u009b1;32mAll fine.\r\b\u202eRun:`
	var explained, status strings.Builder
	printStatus(printableWriter{&explained}, plan.Status{
		Gang: snapshot.ObjectRef{Kind: "Job", Namespace: "ml", Name: "x"}, Reason: "Running", Message: message.Plain(forged),
	}, time.Time{}, 0)
	printOverview(&status, &overview.Overview{
		Headline: message.Spans{{Text: forged}}, Problems: []overview.Problem{
			{Cause: message.Spans{{Text: forged}}, Command: message.Spans{{Text: forged}}},
		},
		Queues:   []overview.Queue{{Name: forged}},
		Activity: []overview.Event{{Text: message.Spans{{Text: forged}}}},
	}, false)
	for name, got := range map[string]string{
		"explain": explained.String(), "status": status.String(), "error": printable(fmt.Sprint(forged)),
	} {
		if !strings.Contains(got, want) || strings.ContainsAny(got, "\x1b\r\b\u009b\u202e") {
			t.Errorf("%s: got %q", name, got)
		}
	}
}
