package admin

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cli/playground"
	"github.com/capmgr/capmgr/pkg/console/overview"
)

// press presses the button of an experiment, and returns the page that opens.
func (p testPlayground) press(id string) string {
	p.t.Helper()
	w := httptest.NewRecorder()
	p.Page.Handler().ServeHTTP(w, httptest.NewRequestWithContext(p.t.Context(), http.MethodPost, overview.ExperimentsPath+id, http.NoBody))
	if w.Code != http.StatusSeeOther {
		p.t.Fatalf("%s: got status %d: %s", id, w.Code, w.Body)
	}
	return w.Header().Get("Location")
}

var offeredCommand = regexp.MustCompile(`capmgr ((?:explain|status|usage|plan|doctor)[^.]*? --playground)`)

// commandsAgree runs the commands that the overview offers, and compares the status of each workload with what explain and plan
// make of a snapshot.
func (p testPlayground) commandsAgree() {
	p.t.Helper()
	_, page := p.request(http.MethodGet, "/ui/")
	for _, m := range offeredCommand.FindAllStringSubmatch(page, -1) {
		root := NewCommand()
		root.SetArgs(strings.Fields(m[1]))
		root.SetOut(io.Discard)
		if err := root.ExecuteContext(p.t.Context()); err != nil {
			p.t.Errorf("%s: %v", m[0], err)
		}
	}
	next := prints(p.t, "plan --playground")
	for _, s := range p.Statuses() {
		explained := strings.Join(strings.Fields(prints(p.t, "explain --playground "+s.Gang.Name, s.State())), " ")
		for _, got := range []string{next, explained} {
			if !strings.Contains(strings.ToLower(got), strings.ToLower(s.Message.String())) {
				p.t.Errorf("the page says of %s: %s\nA command says: %s", s.Gang, s.Message, got)
			}
		}
	}
}

// stories has what a visitor sees on the page that each button opens.
var stories = map[string]func(p testPlayground, page string){
	"submit": func(p testPlayground, page string) {
		p.shows(page, "WaitingForNodes", "Requested 4 x g5-xlarge for finetune", "Booting")
		p.commandsAgree()
		p.pass(5 * time.Minute)
		p.shows(page, "Started finetune on 4 GPUs", "In use", "4 of 4", "Its queue has no guaranteed GPUs")
		p.pass(7 * time.Minute) // The job has just ended, and KubeRay has not deleted its pods yet.
		p.lacks("/ui/", "still holds")
		p.pass(2 * time.Minute)
		p.shows(page, "Finished", "idle, to be terminated at")
		p.pass(6 * time.Minute) // At the default speed, 40 seconds have passed.
		p.shows(page, "Terminated", "Total cost $0.84", "booting nodes")
		p.lacks(page, "Idle")
	},
	"preempt": func(p testPlayground, page string) {
		for range 12 {
			p.pass(time.Minute)
			p.lacks("/ui/", "more than necessary")
		}
		p.shows(page, "Scaled detector from 6 to 4 workers for assistant", "6 of 6")
		p.lacks(page, "and on-demand nodes")
		p.shows("/ui/activity/", "Started assistant")
	},
	"break": func(p testPlayground, page string) {
		p.pass(6 * time.Minute)
		p.shows(page, "ImagePullBackOff")
		p.commandsAgree()
		p.pass(35 * time.Minute)
		p.shows(page, "BackingOff", "Terminated")
		p.shows("/ui/", "caption has failed to start", "capmgr explain")
		p.commandsAgree()
		p.pass(2 * time.Hour)
		if _, text := p.request(http.MethodGet, page); strings.Count(text, "Back-off pulling") > 3 || !strings.Contains(text, "times since") {
			p.t.Errorf("the history repeats itself:\n%s", text)
		}
		p.edit("caption.yaml", ":no-such-tag", "")
		p.pass(10 * time.Minute)
		p.shows(page, "caption Running")
	},
	"budget": func(p testPlayground, page string) {
		p.pass(time.Minute)
		p.shows(page, "BudgetExceeded")
		prints(p.t, "explain --playground tune", "15.37")
		p.shows("/ui/statuses/default/RayCluster/tune", "15.37")
	},
	"reclaim": func(p testPlayground, page string) {
		p.pass(10 * time.Minute)
		p.shows(page, "distill Running", "grasp", "g5-xlarge")
		prints(p.t, "explain --playground distill", "It runs on A10G GPUs")
		prints(p.t, "explain --playground grasp", "It runs on L40S GPUs")
		prints(p.t, "explain --playground queue/robotics", "L40S: 2 in use, 2 guaranteed.")
		p.pass(time.Hour) // After several purchases within an hour, capmgr would keep the nodes of the next story as spare GPUs.
	},
}

// Each button has the effect that the page promises, also in another order.
func TestButtons(t *testing.T) {
	for k, first := range []string{"submit", "preempt"} {
		t.Run("beginning with "+first, func(t *testing.T) {
			p := startExample(t)
			experiments := p.Page.Playground.Experiments()
			if len(experiments) != len(stories) {
				t.Fatalf("the page offers %d experiments, want %d", len(experiments), len(stories))
			}
			for _, e := range slices.Concat(experiments[k:], experiments[:k]) {
				p.shows("/ui/", e.Title+" "+e.Effect+" Try it")
				p.lacks("/ui/", "To start again")
				stories[e.ID](p, p.press(e.ID))
				if e.ID == first { // Even a moment's alarm would replace the date with a time of today.
					p.shows("/ui/", "Healthy since Oct")
				}
				p.commandsAgree()
			}
			p.shows("/ui/", "To start again")
		})
	}
}

func TestSuggestionsEndWithTheirSituation(t *testing.T) {
	p := startExample(t)
	p.pass(6 * time.Hour) // train has ended.
	p.shows("/ui/", "Submit a job")
	p.lacks("/ui/", "Launch an urgent service", "Ask for too much")
	startPlayground(t, playground.Options{}).lacks("/ui/", "Try it", "To start again")
}
