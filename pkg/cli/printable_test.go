package cli

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
)

// The command status bypasses the escaping of Main in order to use colors. A user must still be unable to send escape
// sequences to an administrator's terminal through the status of a workload.
func TestStatusIsPrintable(t *testing.T) {
	const forged = "\x1b[2J\u009b1;32mAll fine.\r\b\u202eRun:\tthis"
	const want = `\x1b[2J\u009b1;32mAll fine.\r\b\u202eRun:`
	var status strings.Builder
	printOverview(&status, &overview.Overview{
		Headline: message.Spans{{Text: forged}}, Problems: []overview.Problem{
			{Cause: message.Spans{{Text: forged}}, Command: message.Spans{{Text: forged}}},
		},
		Queues:   []overview.Queue{{Name: forged}},
		Activity: []overview.Event{{Text: message.Spans{{Text: forged}}}},
	}, false)
	if got := status.String(); !strings.Contains(got, want) || strings.ContainsAny(got, "\x1b\r\b\u009b\u202e") {
		t.Errorf("got %q", got)
	}
}
