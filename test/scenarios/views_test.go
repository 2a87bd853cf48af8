package scenarios

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

// overviewFor returns the overview of the next decision as JSON.
func (s *scenario) overviewFor(v overview.Viewer) (string, error) {
	o := overview.Of(s.nextInput()).For(v)
	text, err := json.Marshal(o)
	return fmt.Sprintf("%s. %s. %s/h now. %s", o.Headline, o.Detail, overview.Hourly(o.Money.Hourly), text), err
}

// nextInput returns what the overview and the alerts would be made of after the next decision.
func (s *scenario) nextInput() overview.Input {
	p := s.nextPlan()
	in := overview.Input{Now: p.Now, Snapshot: s.world.Decided(), Plan: p, History: &overview.History{}}
	return in.WithPodless(s.world.PodlessWorkloads())
}

func expectOverview(s *scenario, args []string) (string, error) {
	text, err := s.overviewFor(overview.Administrator())
	if err == nil && !strings.Contains(text, strings.Join(args, " ")) {
		err = fmt.Errorf("the overview is %s", text)
	}
	return "", err
}

// beginScenario runs other events on the cluster of a scenario.
func beginScenario(t *testing.T, file, events string) *scenario {
	a, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s, err := newScenario(a)
	if err == nil {
		_, err = s.runAll([]byte(events))
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestLastingErrorsCauseNoWrites(t *testing.T) {
	s := beginScenario(t, "health/crash-loops.txtar", "containers quick crash=20s\ncontainers slow no-image\npass 1m")
	written := map[string]bool{}
	for range 300 {
		if _, err := s.runEvent("pass 3s"); err != nil {
			t.Fatal(err)
		}
		text, err := json.Marshal(s.world.ClusterSnapshot().SavedState.Health)
		if err != nil {
			t.Fatal(err)
		}
		for _, status := range s.nextPlan().Statuses {
			text = append(text, status.Text()...)
		}
		written[string(text)] = true
	}
	if len(written) != 1 {
		t.Errorf("got %d versions of the statuses and the saved state: %v", len(written), written)
	}
}

func TestErrorsAreHiddenFromOtherTeams(t *testing.T) {
	for _, after := range []string{"1m", "35m"} {
		s := beginScenario(t, "health/change-ends-the-pause.txtar", "containers lab no-secret\npass "+after)
		for _, isOwner := range []bool{true, false} {
			text, err := s.overviewFor(overview.Viewer{Namespaces: func(string) bool { return isOwner }, Nodes: true, Queues: true})
			if err != nil || strings.Contains(text, "token") != isOwner {
				t.Errorf("after %s, owner %t: got %s, %v", after, isOwner, text, err)
			}
		}
	}
}

func TestTrialOfAChangedWorkload(t *testing.T) {
	s := beginScenario(t, "placement/idle-node-with-the-image.txtar", "create work\npass 10m")
	changed := s.world.Pods()[0].DeepCopy()
	changed.Spec.NodeName, changed.Status = "", corev1.PodStatus{}
	got, err := s.world.ClusterSnapshot().Try(t.Context(), s.world.Config, []runtime.Object{changed})
	if err != nil || !got.RunsNow || !strings.Contains(fmt.Sprint(got.Warnings), "exists already") {
		t.Errorf("got %+v, %v, want it to take its own place, with a warning", got, err)
	}
}
