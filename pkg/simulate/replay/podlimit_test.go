package replay

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

func TestTooManyPodsAreRefusedBeforeTheRun(t *testing.T) {
	// The context is canceled, so that a trace which passes the check does not fill the memory with pods.
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var full strings.Builder
	for k := range 100 {
		fmt.Fprintf(&full, "j%d,0,600,10000,\n", k)
	}
	for name, test := range map[string]struct{ row, want string }{
		"exactly at the limit":           {"", "context canceled"},
		"one more pod while they run":    {"late,599,60,1,\n", `more than 1000000 pods at once when job "late" is submitted`},
		"one more pod when they can end": {"late,600,60,1,\n", "context canceled"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := replayOf(t, "4", traceHeader+full.String()+test.row).Compare(ctx)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got the error %v, want %q", err, test.want)
			}
		})
	}
}
