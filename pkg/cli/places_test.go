package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func TestStatusListsAQueueInTurn(t *testing.T) {
	var out strings.Builder
	screen{Writer: &out, Overview: overview.Of(incidents.Sweep()).CompleteFor(overview.Administrator()), all: true}.print()
	want := regexp.MustCompile(`WAITING +USER +QUEUE +PLACE .*\n.*/late +bob +team-0 +1st .*\n.*/sweep-000 +alice +team-0 +2nd ` +
		`(?s:.*)/sweep-199 +alice +team-0 +201st .*\n\nRUNNING +USER .*\n\S+ +alice `)
	if !want.MatchString(out.String()) {
		t.Errorf("got:\n%s", &out)
	}
}

func TestProblemNamesTheNextWorkloads(t *testing.T) {
	effect := overview.Of(incidents.Sweep()).Problems[0].Effect.String()
	if !regexp.MustCompile(`^\S*late is waiting .*sweep-000 .*sweep-001 `).MatchString(effect) {
		t.Errorf("got %q", effect)
	}
}
