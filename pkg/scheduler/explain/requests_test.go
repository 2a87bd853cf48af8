package explain

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/scaling"
)

func TestUsableText(t *testing.T) {
	for want, p := range map[string]scaling.Progress{
		"its node is not usable yet": {Requested: 1},
		"its node is usable":         {Requested: 1, Usable: 1},
		"2 of 4 nodes are usable":    {Requested: 4, Usable: 2},
	} {
		if got := usableText(&p).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
