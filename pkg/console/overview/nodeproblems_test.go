package overview_test

import (
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func TestNodeThatHasWorkedIsNotUnusableSinceItsLaunch(t *testing.T) {
	in := incidents.Healthy()
	s := in.Snapshot
	n := s.Nodes[slices.IndexFunc(s.Nodes, func(n *snapshot.Node) bool { return n.Group != "" && n.RunsWork() })]
	s.NodeGroup(n.Group).Instance(n.InstanceID).Launched = s.Now.Add(-2 * time.Hour)
	n.Usable, n.UnusableReason = false, "its kubelet offers 0 of 4 GPUs"
	brokeAt := s.Now
	in.History.Add(in)
	s.Now = s.Now.Add(5 * time.Minute)
	if problems := overview.Of(in).Problems; len(problems) != 1 || !problems[0].Since.Equal(brokeAt) {
		t.Errorf("got %+v, want one problem since %s", problems, brokeAt)
	}
}
