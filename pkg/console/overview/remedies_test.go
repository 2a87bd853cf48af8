package overview_test

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// twoGroups returns a cluster in which the first gang, of queue speech below research, needs one more node. The node group "other" is
// like the first one, whose name is returned.
func twoGroups() (s *snapshot.Snapshot, first string) {
	s = incidents.Named("queue-at-limit").Snapshot
	s.Queue("speech").Limit.MilliGPU = snapshot.Unlimited
	other, template := *s.NodeGroups[0], *s.NodeGroups[0].Template
	other.Name, other.Instances, other.Desired, other.Template, template.Group = "other", nil, 0, &template, "other"
	s.NodeGroups, first = []*snapshot.NodeGroup{s.NodeGroups[0], &other}, s.NodeGroups[0].Name
	s.PurchaseLimits = map[string]snapshot.PurchaseLimits{"research": {NodeGroups: []string{first}}}
	return s, first
}

func TestRemedyChangesEveryListOfNodeGroups(t *testing.T) {
	for _, hasOwnList := range []bool{false, true} {
		s, first := twoGroups()
		entry := ": {scaling: {nodeGroups: [" + first + ", other]}}"
		want := "queues: {research" + entry + "}"
		s.PurchaseLimits["speech"] = snapshot.PurchaseLimits{}
		if hasOwnList {
			s.PurchaseLimits["speech"], want = s.PurchaseLimits["research"], "queues: {speech"+entry+", research"+entry+"}"
		}
		s.NodeGroups[0].LaunchFailures = []snapshot.LaunchFailure{{Cause: snapshot.InsufficientCapacity, First: s.Now, Last: s.Now, Count: 1}}
		if got := overview.Of(incidents.Decide(s)).Problems[0].Command.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRemedyKeepsToTheNodeGroupsOfAParent(t *testing.T) {
	s, first := twoGroups()
	s.NodeGroups[0].Max, s.PurchaseLimits["speech"] = 4, snapshot.PurchaseLimits{NodeGroups: []string{"other", first}}
	if advice := adviceFor(t, s, everything(), plan.ScalingLimitReached); !strings.HasSuffix(advice, "The suggested value is 5") {
		t.Errorf("got %q", advice)
	}
}

func TestRemedyCoversAnEmptyNode(t *testing.T) {
	s, _ := twoGroups()
	g := s.NodeGroups[0]
	empty := g.Template.Named("z", "i-z")
	empty.Usable, empty.IdleSince = true, s.Now
	s.Nodes, g.Instances = append(s.Nodes, empty), append(g.Instances, snapshot.Instance{ID: "i-z", Node: "z", State: snapshot.InstanceRunning})
	g.Max, s.PurchaseLimits["speech"] = len(g.Instances), snapshot.PurchaseLimits{MaxGPUs: new(int64(8))}
	if advice := adviceFor(t, s, everything(), plan.ScalingLimitReached); !containsInOrder(advice, []string{"maxGPUs", "value is 12"}) {
		t.Errorf("got %q", advice)
	}
}

func TestRemedyForAnExceededLimitHasTheQueueAndTheValue(t *testing.T) {
	s, _ := twoGroups()
	s.Queue("speech").Limit.MilliGPU = 2000
	if advice := adviceFor(t, s, everything(), plan.ExceedsLimit); !strings.Contains(advice, "gpu.limit of queue speech to 12") {
		t.Errorf("got %q", advice)
	}
}

func TestNotHealthyIfAWorkloadAloneExceedsALimit(t *testing.T) {
	for name, c := range map[string]struct {
		limits   snapshot.PurchaseLimits
		needsYou bool
	}{
		"hourly cost":              {snapshot.PurchaseLimits{MaxHourlyCost: new(snapshot.Dollars(1.5e6))}, true},
		"no GPUs":                  {snapshot.PurchaseLimits{MaxGPUs: new(int64(0))}, true},
		"too few GPUs":             {snapshot.PurchaseLimits{MaxGPUs: new(int64(3))}, true},
		"no new nodes":             {snapshot.PurchaseLimits{MaxNewNodesPerHour: new(0)}, true},
		"behind another limit":     {snapshot.PurchaseLimits{MaxGPUs: new(int64(8)), MaxHourlyCost: new(snapshot.Dollars(1.5e6))}, true},
		"others use the limit":     {snapshot.PurchaseLimits{MaxGPUs: new(int64(8))}, false},
		"another group will serve": {snapshot.PurchaseLimits{MaxGPUs: new(int64(8)), MaxNodes: map[string]int{"g5-12xlarge-a": 0}}, false},
	} {
		s, _ := twoGroups()
		s.PurchaseLimits = map[string]snapshot.PurchaseLimits{"speech": c.limits}
		if o := overview.Of(incidents.Decide(s)); o.NeedsYou != c.needsYou {
			t.Errorf("%s: got %s", name, o.Headline)
		}
	}
}

func TestTheNextAttemptIsNotAStart(t *testing.T) {
	s, _ := twoGroups()
	s.NodeGroups[0].LaunchFailures = []snapshot.LaunchFailure{{Cause: snapshot.QuotaExceeded, First: s.Now, Last: s.Now, Count: 1}}
	in := incidents.Decide(s)
	status, err := plan.ParseStatus(in.Plan.Statuses[0].Text())
	if next := status.WithStartTime(s.Now, "15:04").NextAction.String(); err != nil || !strings.Contains(next, "The next attempt is at ") {
		t.Errorf("got %q and the error %v", next, err)
	}
	if at := overview.Of(in).Waiting[0].Expected; !at.IsZero() {
		t.Errorf("the workload is expected to start at %s", at)
	}
}
