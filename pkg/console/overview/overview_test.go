package overview_test

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// TestIncidents: the first screen names the cause of each incident, and says what helps.
func TestIncidents(t *testing.T) {
	for _, incident := range incidents.All() {
		t.Run(incident.Name, func(t *testing.T) {
			o := overview.Of(incident.Stage())
			if len(o.Problems) != 1 {
				t.Fatalf("got %d problems, want one: %+v", len(o.Problems), o.Problems)
			}
			p := o.Problems[0]
			if !strings.Contains(p.Cause.String(), incident.Cause) {
				t.Errorf("got cause %q, want %q", p.Cause, incident.Cause)
			}
			if len(p.Help) == 0 || len(p.Command) == 0 || p.Effect.String() == "" {
				t.Errorf("got effect %q, help %q and command %q, want all of them", p.Effect, p.Help, p.Command)
			}
			if p.Since.IsZero() || p.Since.After(incidents.Now) {
				t.Errorf("since %s", p.Since)
			}
			needs := p.Class != overview.ResolvesItself
			if needs != o.NeedsYou || needs != strings.Contains(o.Headline.String(), p.Cause.String()) {
				t.Errorf("got class %s and headline %q", p.Class, o.Headline)
			}
			t.Logf("%s\n%s\n%s\n%s\n%s\n%s", o.Headline, o.Detail, p.Effect, p.Help, p.Command, p.Action)
		})
	}
}

func TestHealthy(t *testing.T) {
	o := overview.Of(incidents.Healthy())
	if len(o.Problems) > 0 || o.NeedsYou || !strings.HasPrefix(o.Headline.String(), "Healthy") {
		t.Errorf("got %q, %+v", o.Headline, o.Problems)
	}
}
