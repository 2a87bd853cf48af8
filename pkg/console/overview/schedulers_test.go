package overview_test

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// The first wait for the cluster's autoscaler is expected. After a timeout, it is a problem, also while the autoscaler is asked again.
func TestAutoscalerThatAddsNoNodes(t *testing.T) {
	for waited, isProblem := range map[time.Duration]bool{10 * time.Minute: false, 16 * time.Minute: true, 21 * time.Minute: true} {
		s := incidents.Named("fits-nowhere").Snapshot
		s.NodeGroups, s.Autoscaler = nil, snapshot.Autoscaler{Name: "Karpenter", ProvisionTimeout: 15 * time.Minute}
		for _, g := range s.Gangs {
			s.Autoscaler.Waits = append(s.Autoscaler.Waits, snapshot.AutoscalerWait{Gang: g.ID, Since: s.Now.Add(-waited)})
		}
		problems := overview.Of(incidents.Decide(s)).Problems
		if (len(problems) > 0) != isProblem || (isProblem && !strings.Contains(problems[0].Cause.String(), "Karpenter")) {
			t.Errorf("after %s, got the problems %+v", waited, problems)
		}
	}
}
