package web_test

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func TestOldNodeIsListedWithItsWorkload(t *testing.T) {
	const node = "ip-10-1-0-4"
	for state, saving := range map[string]snapshot.Dollars{"is outdated": 0, "costs about $2.00/h more than necessary": 2e6} {
		in := incidents.Healthy()
		n := in.Snapshot.Node(node)
		n.OutdatedSince = incidents.Now
		in.Plan.OldNodes = []plan.OldNode{{Name: node, Saving: saving, Obstacle: plan.WouldNotSurvive}}
		s, url := start(t, in, nil)
		s.Record(in.Snapshot, in.Plan)
		_, page := get(t, url+"/ui/")
		for _, want := range []string{node + " " + state, "held by " + in.Snapshot.Gang(n.Pods[0].Gang).Name, string(plan.WouldNotSurvive)} {
			if !strings.Contains(textOf(page), want) {
				t.Errorf("the page does not say %q:\n%s", want, textOf(page))
			}
		}
	}
}
