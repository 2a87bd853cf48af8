package web_test

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr/testr"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// start serves a staged cluster to somebody who may see some namespaces; nil: everything.
func start(t *testing.T, in overview.Input, namespaces func(string) bool) (*web.Server, string) {
	t.Helper()
	s := &web.Server{
		Cluster: in.Cluster, Log: testr.New(t), Now: func() time.Time { return incidents.Now },
		WebhookError: func() string { return in.WebhookError },
		Viewer: func(r *http.Request, _ []string) (overview.Viewer, error) {
			if r.Header.Get("Authorization") == "none" {
				return overview.Viewer{}, web.ErrUnauthorized
			}
			if namespaces == nil {
				return overview.Viewer{Namespaces: func(string) bool { return true }, Nodes: true, Queues: true}, nil
			}
			return overview.Viewer{Namespaces: namespaces}, nil
		},
	}
	server := httptest.NewServer(s.Handler())
	t.Cleanup(server.Close)
	return s, server.URL
}

func get(t *testing.T, url string) (status int, body string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// TestPages: every page of every incident is complete, and says what is wrong.
func TestPages(t *testing.T) {
	for _, incident := range append(incidents.All(), incidents.Incident{
		Name: "healthy", Cause: "Healthy", Stage: incidents.Healthy,
	},
		incidents.Incident{Name: "large", Cause: "has no capacity for g5.12xlarge", Stage: incidents.Large}) {
		t.Run(incident.Name, func(t *testing.T) {
			in := incident.Stage()
			s, url := start(t, in, nil)
			s.Record(in.Snapshot, in.Plan)
			for _, path := range []string{
				"/ui/", "/ui/workloads/", "/ui/workloads/?q=det",
				"/ui/queues/vision", "/ui/workloads/vision/raycluster/detector",
				"/ui/nodes/ip-10-1-0-4", "/ui/node-groups/g5-12xlarge-a", "/ui/activity/", "/ui/queues/", "/ui/nodes/",
			} {
				status, page := get(t, url+path)
				if status != http.StatusOK || !strings.HasSuffix(strings.TrimSpace(page), "</html>") {
					t.Errorf("%s: status %d, %d bytes", path, status, len(page))
				}
				if path == "/ui/" && !strings.Contains(textOf(page), incident.Cause) {
					t.Errorf("%s does not say %q:\n%s", path, incident.Cause, textOf(page))
				}
			}
		})
	}
}

// textOf returns the text of a page without tags.
func textOf(page string) string {
	var out strings.Builder
	for _, part := range strings.Split(page, "<") {
		if _, text, found := strings.Cut(part, ">"); found {
			out.WriteString(text)
		}
	}
	return strings.NewReplacer("&#39;", "'", "&#43;", "+").Replace(out.String())
}

// TestHiddenNames: a viewer without rights sees that there is something, and no name of it.
func TestHiddenNames(t *testing.T) {
	in := incidents.Large()
	s, url := start(t, in, func(namespace string) bool { return namespace == "speech" })
	s.Record(in.Snapshot, in.Plan)
	for _, path := range []string{"/ui/", "/ui/overview.json", "/ui/workloads/", "/ui/activity/", "/ui/queues/"} {
		_, page := get(t, url+path)
		for _, name := range []string{
			"detector", "job-0", "sweep-0", "ip-10-1-0-4", "ip-10-2-", "vision", "g5-48xlarge",
		} {
			if strings.Contains(page, name) {
				t.Errorf("%s shows %s", path, name)
			}
		}
		if strings.HasSuffix(path, "/") && !strings.Contains(page, "Hidden from you: nodes") {
			t.Errorf("%s does not say what is hidden", path)
		}
	}
	_, page := get(t, url+"/ui/")
	if !strings.Contains(page, "Hidden from you") || !strings.Contains(page, "notebook") {
		t.Errorf("got page\n%s", textOf(page))
	}
	for _, path := range []string{
		"/ui/workloads/vision/raycluster/detector", "/ui/queues/vision", "/ui/nodes/ip-10-1-0-4",
		"/ui/node-groups/g5-12xlarge-a", "/ui/nodes/",
	} {
		if status, _ := get(t, url+path); status != http.StatusNotFound {
			t.Errorf("%s: got status %d", path, status)
		}
	}
	_, hidden := get(t, url+"/ui/workloads/vision/raycluster/detector")
	if _, gone := get(t, url+"/ui/workloads/speech/job/finetune-24"); gone != hidden {
		t.Errorf("a hidden workload can be told from one that is gone:\n%s\n%s", hidden, gone)
	}
	for _, want := range []string{"<header", "may have finished", `href="/ui/workloads/?state=finished"`, `href="/ui/spending/"`} {
		if !strings.Contains(hidden, want) {
			t.Errorf("the page of a missing workload lacks %q:\n%s", want, hidden)
		}
	}
	if _, page := get(t, url+"/ui/queues/vision"); !strings.Contains(page, "<header") || strings.Contains(page, "finished") {
		t.Errorf("the page of a missing queue is\n%s", page)
	}
}

// TestTextStaysText puts markup into what users and other components write.
func TestTextStaysText(t *testing.T) {
	const markup = `"><mark>`
	in := incidents.Named("no-capacity-in-zone")
	in.Cluster += markup
	for _, status := range in.Plan.Statuses {
		status.Message = message.Format("%s%s", status.Message, markup)
	}
	s, url := start(t, in, nil)
	s.Record(in.Snapshot, in.Plan)
	for _, path := range []string{"/ui/", "/ui/workloads/?q=" + markup, "/ui/workloads/vision/raycluster/detector"} {
		if _, page := get(t, url+path); strings.Contains(page, "<mark") || !strings.Contains(page, "&lt;mark&gt;") {
			t.Errorf("%s does not show the markup as text:\n%s", path, page)
		}
	}
}

// A browser would show the rest of a sentence backwards after U+202E.
func TestTextKeepsItsDirection(t *testing.T) {
	const override = "\u202e"
	in := incidents.Named("gitops-conflict")
	in.Cluster += override
	for _, g := range in.Snapshot.Gangs {
		g.Ray.FieldConflictManager += override
	}
	s, url := start(t, in, nil)
	s.Record(in.Snapshot, in.Plan)
	_, page := get(t, url+"/ui/")
	next := listen(t, url+"/ui/events/")
	for e := next(); e.ID != "live"; e = next() {
		page += e.Title + e.HTML
	}
	if strings.Contains(page, override) || !strings.Contains(page, `\u202e keeps overwriting`) {
		t.Errorf("the character is not spelled out:\n%+q", page)
	}
}

func TestRealClusterHasNoExperiments(t *testing.T) {
	s, _ := start(t, incidents.Healthy(), nil)
	w := httptest.NewRecorder()
	s.Handler().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, overview.ExperimentsPath+"budget", http.NoBody))
	if w.Code != http.StatusNotFound {
		t.Errorf("got status %d", w.Code)
	}
}

func TestRefusals(t *testing.T) {
	in := incidents.Healthy()
	s, url := start(t, in, nil)
	if status, text := get(t, url+"/ui/"); status != http.StatusServiceUnavailable {
		t.Errorf("before the first cycle: got status %d, %s", status, text)
	}
	s.Record(in.Snapshot, in.Plan)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ui/overview.json", http.NoBody)
	r.Header.Set("Authorization", "none")
	w := httptest.NewRecorder()
	s.Handler().ServeHTTP(w, r)
	if w.Code != http.StatusUnauthorized || strings.Contains(w.Body.String(), "vision") {
		t.Errorf("without credentials: got status %d, %s", w.Code, w.Body)
	}
	if policy := w.Header().Get("Content-Security-Policy"); !strings.Contains(policy, "default-src 'none'") {
		t.Errorf("got policy %q", policy)
	}
}

// TestEvents: after a cycle, the parts that changed are sent, and no others.
func TestEvents(t *testing.T) {
	before, after := incidents.Healthy(), incidents.Named("no-capacity-in-zone")
	s, url := start(t, before, nil)
	s.Record(before.Snapshot, before.Plan)
	next := listen(t, url+"/ui/events/")
	for _, want := range []string{
		"playground", "health", "problems", "waiting", "over-time", "teams", "queues", "activity", "nodes", "missing", "hidden", "live",
	} {
		if got := next(); got.ID != want {
			t.Errorf("got part %s, want %s", got.ID, want)
		}
	}
	s.Record(after.Snapshot, after.Plan)
	got := next()
	if got.ID != "health" || !strings.Contains(got.HTML, "has no capacity") ||
		!strings.Contains(got.Title, "has no capacity") {
		t.Errorf("got part %+v", got)
	}
}

// TestEventsAfterThePage: a browser gets what has changed between its request for a page and its request for the events, also if
// the snapshot is still the same. It does not get again what it has.
func TestEventsAfterThePage(t *testing.T) {
	in := incidents.Healthy()
	s, url := start(t, in, nil)
	s.Record(in.Snapshot, in.Plan)
	_, page := get(t, url+"/ui/")
	_, version, _ := strings.Cut(page, `data-version="`)
	version, _, _ = strings.Cut(version, `"`)
	events := url + "/ui/events/?version=" + version
	if got := listen(t, events)(); got.ID != "live" {
		t.Errorf("got the part %s, although nothing has changed", got.ID)
	}

	changed := *in.Plan
	changed.Queues = slices.Clone(changed.Queues)
	for k := range changed.Queues {
		changed.Queues[k].Allocated.MilliGPU += 1000
	}
	s.Record(in.Snapshot, &changed)
	next := listen(t, events)
	for got := next(); got.ID != "queues"; got = next() {
		if got.ID == "live" {
			t.Fatal("the update ended without the changed queues")
		}
	}
}

// event replaces a part of a page.
type event struct{ ID, HTML, Title string }

// listen requests the events of a page. It returns a function that waits for the next one.
func listen(t *testing.T, url string) func() event {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { response.Body.Close() })
	if !response.Uncompressed { // The client sets this field when it has decompressed the body.
		t.Error("the events are not compressed")
	}
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, 1<<20)
	return func() (part event) {
		for lines.Scan() {
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				if err := json.Unmarshal([]byte(data), &part); err != nil {
					t.Fatal(err)
				}
				return part
			}
		}
		t.Fatalf("the events ended: %v", lines.Err())
		return part
	}
}

// BenchmarkLarge measures a page with 1,000 nodes and 200 queues.
func BenchmarkLarge(b *testing.B) {
	in := incidents.Large()
	s := &web.Server{Now: func() time.Time { return in.Now }, WebhookError: func() string { return "" },
		Viewer: func(*http.Request, []string) (overview.Viewer, error) {
			return overview.Viewer{Namespaces: func(string) bool { return true }, Nodes: true, Queues: true}, nil
		}}
	b.Run("record", func(b *testing.B) {
		for b.Loop() {
			s.Record(in.Snapshot, in.Plan)
		}
	})
	b.Run("page", func(b *testing.B) {
		for b.Loop() {
			w := httptest.NewRecorder()
			s.Handler().ServeHTTP(w, httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/ui/", http.NoBody))
			b.ReportMetric(float64(w.Body.Len()), "bytes")
		}
	})
}
