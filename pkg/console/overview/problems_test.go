package overview_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func deleteQueue(name string) func(*snapshot.Snapshot) {
	return func(s *snapshot.Snapshot) {
		s.Queues = slices.DeleteFunc(s.Queues, func(q *snapshot.Queue) bool { return q.Name == name })
		for _, q := range s.Queues {
			if q.Parent == name {
				q.Invalid = "its ancestor " + name + " does not exist"
			}
		}
	}
}

// mistakes are made in the incident queue-at-limit, where conformer has long waited and whisper runs in queue speech.
var mistakes = map[string]func(*snapshot.Snapshot){
	"deleted queue":      deleteQueue("speech"),
	"deleted parent":     deleteQueue("research"),
	"invalid queue":      func(s *snapshot.Snapshot) { s.Queue("speech").Invalid = "its quota is negative" },
	"excluded namespace": func(s *snapshot.Snapshot) { s.Queue("speech").Namespaces = []string{"other"} },
}

func TestOneMistakeIsOneProblem(t *testing.T) {
	for name, makeMistake := range mistakes {
		s := incidents.Named("queue-at-limit").Snapshot
		makeMistake(s)
		o := overview.Of(incidents.Decide(s))
		for _, problems := range [][]overview.Problem{o.Problems, o.For(userOf("speech")).Problems} {
			if len(problems) != 1 || problems[0].Waiting != 1 || !strings.Contains(problems[0].Effect.String(), "keeps running, but") {
				t.Errorf("%s: got %+v, want one problem for the waiting and the running workloads", name, problems)
			}
		}
		if text := o.For(userOf("speech")).Problems[0].Effect.String(); strings.Contains(text, "detector") {
			t.Errorf("%s: a team reads %q", name, text)
		}
	}
}

// after continues a history with a later cycle, in which the cluster has changed.
func after(history *overview.History, d time.Duration, change func(*snapshot.Snapshot)) *overview.Overview {
	s := incidents.Named("queue-at-limit").Snapshot
	s.Now = s.Now.Add(d)
	change(s)
	in := incidents.Decide(s)
	in.Now, in.History = s.Now, history
	history.Add(in)
	return overview.Of(in)
}

func TestSinceIsWhenTheProblemBegan(t *testing.T) {
	for name, makeMistake := range mistakes {
		history := incidents.Named("queue-at-limit").History
		after(history, time.Hour, makeMistake)
		if got, want := after(history, 2*time.Hour, makeMistake).Problems[0].Since, incidents.Now.Add(time.Hour); !got.Equal(want) {
			t.Errorf("%s: the problem lasts since %s, want %s", name, got, want)
		}
	}
}
