package admin

import (
	"html"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/cli/playground"
	"github.com/capmgr/capmgr/pkg/console/overview"
)

func startExample(t *testing.T) testPlayground {
	return openPlayground(t, playground.Options{Dir: t.TempDir()})
}

var tag = regexp.MustCompile(`<[^>]*>`)

// request returns the status and the visible text of an answer of the web page.
func (p testPlayground) request(method, path string) (status int, text string) {
	w := httptest.NewRecorder()
	p.Page.Handler().ServeHTTP(w, httptest.NewRequestWithContext(p.t.Context(), method, path, http.NoBody))
	return w.Code, strings.Join(strings.Fields(html.UnescapeString(tag.ReplaceAllString(w.Body.String(), " "))), " ")
}

func (p testPlayground) shows(path string, texts ...string) {
	p.t.Helper()
	_, page := p.request(http.MethodGet, path)
	for _, text := range texts {
		if !strings.Contains(page, text) {
			p.t.Errorf("%s lacks %q:\n%s", path, text, page)
		}
	}
}

func (p testPlayground) lacks(path string, texts ...string) {
	p.t.Helper()
	_, page := p.request(http.MethodGet, path)
	for _, text := range texts {
		if strings.Contains(page, text) {
			p.t.Errorf("at %s, %s says %q:\n%s", p.Page.Now(), path, text, page)
		}
	}
}

// Users copy this file as the start of their own configuration.
func TestExampleConfigurationHasNoWarnings(t *testing.T) {
	var out strings.Builder
	root := NewCommand()
	root.SetArgs([]string{"check", "../playground/example/config.yaml"})
	root.SetOut(&out)
	root.SetErr(&out)
	if err := root.ExecuteContext(t.Context()); err != nil || out.String() != "../playground/example/config.yaml is valid\n" {
		t.Errorf("got the error %v and the output:\n%s", err, &out)
	}
}

func TestExampleOpensWithAPast(t *testing.T) {
	p := startExample(t)
	p.shows("/ui/", "Things to try", "Healthy", "Spent in October", "Daily cost")
	p.shows("/ui/workloads/?state=finished&q=pretrain", "pretrain-")
	p.shows("/ui/workloads/default/raycluster/train", "port-forward pod/train-head", "http://localhost:8265")
	month := p.Page.Ledger().Month()
	for _, team := range []string{"research", "serving", "speech", "vision"} {
		if spent := month.ToDate[team]; spent < 500e6 {
			t.Errorf("%s has spent only %s", team, spent)
		}
	}
	prints(t, "usage --playground --since 7d --by workload", "raycluster/train")

	// A second start has the same past, and then applies what the user has changed.
	p.press("budget")
	p.edit("queues.yaml", "maxHourlyCost: 12", "maxHourlyCost: 30")
	again := openPlayground(t, p.Options)
	if got, want := again.Page.Ledger().Month().ToDate["vision"], month.ToDate["vision"]; got != want {
		t.Errorf("vision has spent %s after a second start, and %s after the first", got, want)
	}
	again.shows("/ui/workloads/default/raycluster/tune", "WaitingForNodes")
}

func TestExampleShowsWhatCapmgrOffers(t *testing.T) {
	p := startExample(t)
	p.shows("/ui/spending/", "Spent in October", "GPU utilization", "Saved with Spot")
	wasters := prints(t, "usage --playground --since 30d --by workload --sort-by wasted")
	if !regexp.MustCompile(`WORKLOAD.*\n *raycluster/scratch `).MatchString(wasters) {
		t.Errorf("the forgotten cluster is not the most wasteful workload:\n%s", wasters)
	}
	p.shows("/ui/spending/?period=7d", "to October 28, 14:00 UTC", "research")
	p.shows("/ui/spending/?period=last-month", "Nothing is recorded")
	p.shows("/ui/spending/?period=x", "period must be")
	if _, page := p.request(http.MethodGet, "/ui/spending/"); strings.Contains(page, "not measured") || strings.Contains(page, "unknown") {
		t.Errorf("the spending is incomplete:\n%s", page)
	}
	prints(t, "explain --playground rayservice/chat", "Running")
	p.shows("/ui/workloads/?q=rayservice", "chat", "RayService 2 Running")
	p.lacks("/ui/", "chat-new")
	p.shows("/ui/workloads/default/rayjob/embed", "g5-xlarge-spot")
}

// advice returns the suggestions for a waiting workload, without the forecast that comes first.
func (p testPlayground) advice(name string) []overview.Change {
	p.t.Helper()
	state := p.State()
	w, err := state.NewWorld(state.Config, nil)
	if err != nil {
		p.t.Fatal(err)
	}
	in := overview.Input{Now: w.Now, Plan: w.Decide(), Snapshot: w.Decided(), History: &overview.History{}}
	for _, g := range in.Snapshot.Gangs {
		if g.Name != name {
			continue
		}
		if changes, err := p.Page.Advise(p.t.Context(), in, g.ID); err == nil && len(changes) > 1 {
			return changes[1:]
		}
	}
	p.t.Fatalf("there is no advice for %s", name)
	return nil
}

func TestFirstSuggestionHarmsNobody(t *testing.T) {
	p := startPlayground(t, playground.Options{})
	p.pass(time.Hour)
	changes := p.advice("tune")
	first, last := changes[0], changes[len(changes)-1]
	if first.Name.String() != "Raise the budget of queue research to $15.37/h" || overview.HarmOf(first) != overview.Harmless ||
		first.Setting != "kubectl annotate --overwrite queue research 'capmgr.io/scaling={maxHourlyCost: 15.37}'" {
		t.Errorf("the first suggestion is %+v", first)
	}
	if overview.HarmOf(last) != overview.StopsOthers || !last.Start.Before(first.Start) {
		t.Errorf("the last suggestion should be the faster one that evicts train, and is %+v", last)
	}

	p.edit("queues.yaml", `"9000"`, `"5"`)
	p.pass(time.Minute)
	if first := p.advice("tune")[0]; !strings.Contains(first.Setting, "15.37") || !strings.Contains(first.Setting, "max-monthly-cost=") {
		t.Errorf("both budgets are in the way, but the first suggestion is %+v", first)
	}
}

func TestTeamsKeepTheirColors(t *testing.T) {
	p := startPlayground(t, playground.Options{})
	swatch := regexp.MustCompile(`swatch solid (q\d)"></i><a href="/ui/queues/(\w+)"`)
	colors := func() map[string]string {
		p.pass(time.Minute)
		w, byQueue := httptest.NewRecorder(), map[string]string{}
		p.Page.Handler().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ui/queues/", http.NoBody))
		for _, m := range swatch.FindAllStringSubmatch(w.Body.String(), -1) {
			byQueue[m[2]] = m[1]
		}
		return byQueue
	}
	before := colors()
	p.write("audio.yaml", prints(t, "create queue audio --gpus 100 --dry-run"))
	after := colors()
	before["audio"] = after["audio"]
	if len(after) < 3 || !maps.Equal(before, after) {
		t.Errorf("the colors have changed from %v to %v", before, after)
	}
}

// The clock of a playground passes the simulated start within seconds, while the page still shows the same suggestions.
func TestSuggestionsIncludeTheBootTime(t *testing.T) {
	p := startExample(t)
	p.press("budget")
	const page, budget = "/ui/workloads/default/raycluster/tune", "Raise the budget of queue research"
	for text, began := "", time.Now(); !strings.Contains(text, budget) && time.Since(began) < 10*time.Minute; time.Sleep(50 * time.Millisecond) {
		_, text = p.request(http.MethodGet, page)
	}
	p.pass(10 * time.Minute)
	p.shows(page, budget+" to $15.37/h Harms nobody It starts in about 4 min")
}

func TestOldNodesHaveTheirAgeInDays(t *testing.T) {
	startPlayground(t, playground.Options{}).pass(100 * time.Hour)
	prints(t, "explain --playground nodegroup/g5-xlarge", " 4 days ")
}

func TestForgottenJob(t *testing.T) {
	p := startExample(t)
	for _, name := range []string{"benchmark.yaml", "transcribe.yaml"} {
		text, err := os.ReadFile(filepath.Join("testdata/forgotten", name))
		if err != nil {
			t.Fatal(err)
		}
		p.write(name, string(text))
		p.pass(2 * time.Hour)
	}
	const explain, note = "explain -n default rayjob/benchmark --playground", "The playground has no API server"
	p.shows("/ui/", "capmgr "+explain, "kubectl patch queue speech", note, "to 8.05 (dollars per hour)")
	prints(t, "status --playground", "capmgr "+explain, note)
	p.commandsAgree()
	p.shows("/ui/workloads/default/rayjob/benchmark", "Finished now Still holds 2 GPUs")
	p.shows("/ui/workloads/?state=finished&q=benchmark", "1 workload ended", "3 h")
	prints(t, "explain --playground rayjob/transcribe", "Deleting the finished rayjob/default/benchmark would free 2 GPUs")
	if first := p.advice("transcribe")[0]; first.Setting != "kubectl -n default delete rayjob benchmark" || overview.HarmOf(first) != overview.Harmless {
		t.Errorf("the first suggestion is %+v", first)
	}
}
