package scenarios

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

// These tests falsify what capmgr has decided, and expect the reference to notice.

// statedNumber matches the numbers in a sentence, but not those in names and times.
var statedNumber = regexp.MustCompile(`(?:^|[ $])(\d+)(?:$|[ ,;)]|\.)`)

// TestReferenceFindsEachWrongNumber also fails if a status states a number that is not among its facts.
func TestReferenceFindsEachWrongNumber(t *testing.T) {
	elastic := strings.Replace(gpuJob("new", "small", 3, ""), `min-member: "3"`, `min-member: "1"`, 1)
	for name, c := range map[string]struct{ first, second, events string }{
		"running":            {"", gpuJob("new", "vision", 2, ""), "run"},
		"partly running":     {"", elastic, "run"},
		"beyond the limit":   {"", gpuJob("new", "small", 2, ""), ""},
		"limit in use":       {gpuJob("old", "small", 1, ""), gpuJob("new", "small", 1, ""), ""},
		"nodes in use":       {gpuJob("old", "vision", 2, ""), gpuJob("new", "vision", 2, ""), ""},
		"evicting":           {gpuJob("old", "speech", 3, ""), gpuJob("new", "vision", 2, ""), ""},
		"buying":             {"", gpuJob("new", "speech", 4, ""), ""},
		"node group in use":  {gpuJob("old", "speech", 4, ""), gpuJob("new", "speech", 2, ""), "pass 1h"},
		"beyond the cluster": {"", gpuJob("new", "speech", 5, ""), ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := judged(t, "create first\nrun\ncreate second\n"+c.events, c.first, c.second)
			p := s.world.Decide()
			k := slices.IndexFunc(p.Statuses, func(s *plan.Status) bool { return s.Gang.Name == "new" })
			status := *p.Statuses[k]
			text, facts := statusText(&status), status.Facts()
			isAccepted := func(facts []plan.Fact) bool {
				status.Message, status.NextAction, status.Advice = message.Plain(text), message.Text{}, message.Text{}
				status.Background = message.Text{}
				for _, f := range facts {
					status.Message = f.In(status.Message)
				}
				p.Statuses[k], s.judge.Violations = &status, nil
				if err := s.judge.CheckStatuses(p); err != nil {
					t.Fatal(err)
				}
				return len(s.violations()) == 0
			}
			if !isAccepted(facts) || len(facts) == 0 {
				t.Fatalf("%q should have facts, and all of them right: %v", text, s.violations())
			}
			var known []int64
			for at, f := range facts {
				known = append(known, f.Amount, f.Total, f.Amount/1000, f.Amount/1e6)
				wrongAmount, wrongTotal := slices.Clone(facts), slices.Clone(facts)
				wrongAmount[at].Amount += 10
				wrongTotal[at].Total += 10
				if isAccepted(wrongAmount) || (f.Total > 0 && isAccepted(wrongTotal)) {
					t.Errorf("the reference accepts a wrong number for %s in %q", f.Kind, text)
				}
			}
			for _, match := range statedNumber.FindAllStringSubmatch(text, -1) {
				if n, _ := strconv.ParseInt(match[1], 10, 64); !slices.Contains(known, n) {
					t.Errorf("the %d in %q is not among the facts %v", n, text, facts)
				}
			}
		})
	}
}

func TestReferenceFindsAWrongPlaceInTheQueue(t *testing.T) {
	waiting := gpuJob("one", "small", 1, "") + "---\n" + gpuJob("two", "small", 1, "")
	s := judged(t, "create first\nrun\ncreate second", gpuJob("running", "small", 1, ""), waiting)
	p := s.world.Decide()
	for place, want := range map[int64][]string{2: nil, 3: {"a status is wrong about the place in the queue"}} {
		p.Statuses[2].NextAction, s.judge.Violations = plan.Fact{Kind: plan.FactPlace, Amount: place}.In(message.Plain("It waits")), nil
		if err := s.judge.CheckStatuses(p); err != nil || !slices.Equal(rulesOf(s.violations()), want) {
			t.Errorf("for place %d, got %v and error %v, want %q", place, s.violations(), err, want)
		}
	}
}

// TestReferenceFindsWrongShortcuts marks things as equal that are not, as a fault in the cache would.
func TestReferenceFindsWrongShortcuts(t *testing.T) {
	pod := func(name, zone string) string {
		return `{apiVersion: v1, kind: Pod, metadata: {name: ` + name + `, labels: {kai.scheduler/queue: vision}},
  spec: {schedulerName: capmgr, nodeSelector: {topology.kubernetes.io/zone: ` + zone + `},
  containers: [{name: main, resources: {requests: {nvidia.com/gpu: 1}}}]}}`
	}
	for name, c := range map[string]struct {
		falsify func(*snapshot.Snapshot)
		want    []string
	}{
		"nothing": {func(*snapshot.Snapshot) {}, nil},
		"gangs":   {func(s *snapshot.Snapshot) { s.Gangs[1].PodSetHash = s.Gangs[0].PodSetHash }, []string{"the steps differ"}},
		"pods":    {func(s *snapshot.Snapshot) { s.Gangs[1].Members[0].Class = s.Gangs[0].Members[0].Class }, []string{"the steps differ"}},
		"nodes":   {func(s *snapshot.Snapshot) { s.Nodes[0].Class = s.Nodes[1].Class }, []string{"the steps differ"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := judged(t, "create first\ncreate second", pod("first", "nowhere"), pod("second", "us-east-1a"))
			state := s.world.Snapshot()
			c.falsify(state)
			checker, err := fit.NewStatic(nil)
			if err != nil {
				t.Fatal(err)
			}
			checker.Begin(state)
			err = s.judge.CheckShortcuts(state, scheduler.New(checker).Decide(state))
			if err != nil || !slices.Equal(rulesOf(s.violations()), c.want) {
				t.Errorf("got %v and error %v, want %q", s.violations(), err, c.want)
			}
		})
	}
}
