package ui

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/go-logr/logr/testr"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// serveCluster serves a staged cluster to somebody who may see all of it.
func serveCluster(t *testing.T, in overview.Input) (server *web.Server, url string) {
	t.Helper()
	s := &web.Server{
		Cluster: in.Cluster, Log: testr.New(t), Now: func() time.Time { return in.Now },
		WebhookError: func() string { return in.WebhookError },
		Viewer: func(*http.Request, []string) (overview.Viewer, error) {
			return overview.Viewer{Namespaces: func(string) bool { return true }, Nodes: true, Queues: true}, nil
		},
	}
	s.Record(incidents.First(in), in.Plan)
	s.Record(in.Snapshot, in.Plan)
	listener := httptest.NewUnstartedServer(s.Handler())
	// Pages wait for events, and connect again when they lose them. Close would wait for them forever.
	listener.Config.BaseContext = func(net.Listener) context.Context { return t.Context() }
	listener.Start()
	t.Cleanup(listener.Close)
	return s, listener.URL + "/ui/"
}

// TestIncidents: an engineer sees the cause of each incident without scrolling, and what helps.
func TestIncidents(t *testing.T) {
	p := openTab(t)
	for _, incident := range append(incidents.All(),
		incidents.Incident{Name: "large", Cause: "has no capacity for g5.12xlarge", Stage: incidents.Large}) {
		t.Run(incident.Name, func(t *testing.T) {
			_, url := serveCluster(t, incident.Stage())
			p.show(t, url, desktop)
			problem := fmt.Sprintf(
				`[...document.querySelectorAll("#problems li")].find(li => li.innerText.replace(/\s+/g, " ").includes(%q))`, incident.Cause)
			at := evaluate[struct{ Bottom, Screen float64 }](t, p,
				`(li => ({Bottom: li ? li.getBoundingClientRect().bottom : 1e6, Screen: innerHeight}))(`+problem+`)`)
			if at.Bottom > at.Screen {
				t.Errorf("%q ends at pixel %.0f of %.0f", incident.Cause, at.Bottom, at.Screen)
			}
			p.picture(t, incident.Name, "main")
		})
	}
}

// TestScreens checks the layout of all pages for a large cluster.
func TestScreens(t *testing.T) {
	p := openTab(t)
	in := incidents.Large()
	in.Plan.Queue("llm").Budget = &plan.BudgetStatus{Allowed: 1_200_000e6}
	in.Plan.Queue("ads").Budget = &plan.BudgetStatus{Allowed: 900_000e6}
	s, url := serveCluster(t, in)
	l := incidents.Ledger(in.Snapshot, 4*ledger.Day)
	s.Ledger = func() *ledger.Ledger { return l }
	_, small := serveCluster(t, incidents.Healthy())
	observer, observed := serveCluster(t, incidents.Healthy())
	observedLedger := incidents.Ledger(incidents.Healthy().Snapshot, 4*ledger.Day)
	observer.Ledger, observer.ObservesOnly = func() *ledger.Ledger { return observedLedger }, true
	observer.Record(&snapshot.Snapshot{Now: incidents.Now}, &plan.Plan{})
	damaged, damagedURL := serveCluster(t, incidents.Healthy())
	damagedLedger := incidents.Ledger(incidents.Healthy().Snapshot, 4*ledger.Day)
	damagedLedger.Damage = []ledger.Damage{{Object: "capmgr-ledger-day-3"}}
	damaged.Ledger = func() *ledger.Ledger { return damagedLedger }
	damaged.Record(incidents.Healthy().Snapshot, incidents.Healthy().Plan)
	_, sweep := serveCluster(t, incidents.Sweep())
	pages := map[string]string{
		"last-month": url + "spending/?period=last-month", "users": sweep + "queues/team-0", "places": sweep + "workloads/",
		"observer": observed + "spending/", "damaged-ledger": damagedURL,
		"healthy": small, "overview": url, "queue": url + "queues/llm", "leaf-queue": url + "queues/llm-01",
		"node": url + "nodes/ip-10-1-0-4", "node-group": url + "node-groups/g5-xlarge-a",
		"queues": url + "queues/", "nodes": url + "nodes/",
		"activity": url + "activity/", "workloads": url + "workloads/", "spending": url + "spending/",
		"waiting": url + "workloads/speech/raycluster/llama", "running": url + "workloads/speech/raycluster/notebook",
	}
	for name, url := range pages {
		p.checkScreens(t, name, url)
	}
}

// TestKeyboard: the search, the queues of a queue, and the links are reached without a pointer, and an update leaves
// the focus where it is.
func TestKeyboard(t *testing.T) {
	p := openTab(t)
	in := incidents.Large()
	s, url := serveCluster(t, in)
	p.show(t, url, desktop)
	run(t, p, chromedp.KeyEvent("/"))
	p.await(t, "the search field to have the focus", `document.activeElement.type === "search"`)
	p.execute(t, `document.querySelector("button.open").focus()`)
	run(t, p, chromedp.KeyEvent(kb.Enter))
	p.await(t, "the queues to open",
		`!document.getElementById(document.activeElement.getAttribute("aria-controls")).hidden`)
	p.execute(t, `document.getElementById("queues").old = true`)
	next := *in.Plan // of a cycle that finds another use
	next.Queues = slices.Clone(next.Queues)
	for k := range next.Queues {
		next.Queues[k].Allocated.MilliGPU += 1000
	}
	s.Record(in.Snapshot, &next)
	p.await(t, "the update", `!document.getElementById("queues").old`)
	p.await(t, "the button to keep the focus, and the queues to stay open",
		`document.activeElement.matches("button.open") && !document.getElementById(document.activeElement.getAttribute("aria-controls")).hidden`)
}

// Each row of a long list has the same link to its queue.
func TestFocusStaysInItsRow(t *testing.T) {
	p := openTab(t)
	in := incidents.Sweep()
	s, url := serveCluster(t, in)
	p.show(t, url+"workloads/?state=waiting", desktop)
	const focusedRow = `document.activeElement.closest("tr").querySelector("a").innerText`
	p.execute(t, `[...document.querySelectorAll('#workload-list td a[href*="/queues/"]')].at(-2).focus()`)
	p.execute(t, `document.getElementById("workload-list").old = true`)
	want := evaluate[string](t, p, focusedRow)
	later := *in.Snapshot
	later.Now = later.Now.Add(5 * time.Minute)
	s.Record(&later, in.Plan)
	p.await(t, "the update", `!document.getElementById("workload-list").old`)
	if got := evaluate[string](t, p, focusedRow); got != want || !evaluate[bool](t, p, `document.activeElement.href.includes("/queues/")`) {
		t.Errorf("the focus has moved from the queue of %s to the row of %s", want, got)
	}
}

func TestKeysStepThroughTheQueueFilter(t *testing.T) {
	p := openTab(t)
	_, url := serveCluster(t, incidents.Healthy())
	p.show(t, url+"workloads/", desktop)
	p.execute(t, `document.querySelector("select").focus()`)
	for _, key := range []string{kb.ArrowDown, kb.ArrowDown, kb.ArrowDown} {
		run(t, p, chromedp.KeyEvent(key))
	}
	p.execute(t, `window.isOld = true`)
	run(t, p, chromedp.KeyEvent(kb.Enter))
	p.awaitNextPage(t)
	p.await(t, "the third queue, with the focus", `location.search.includes("queue=vision") && document.activeElement.matches("select")`)
}

func TestOpenPageSaysThatItsWorkloadIsGone(t *testing.T) {
	p := openTab(t)
	in, without := incidents.Named("queue-at-limit"), incidents.Healthy()
	s, url := serveCluster(t, in)
	p.show(t, url+"workloads/speech/raycluster/conformer", desktop)
	s.Record(without.Snapshot, without.Plan)
	p.await(t, "the note", `(text => text.includes("This workload is gone") && !text.includes("Waiting") && !text.includes("Not live"))
		(document.body.innerText)`)
	p.picture(t, "gone", "main")
	s.Record(in.Snapshot, in.Plan)
	p.await(t, "the workload to be back", `(text => text.includes("Waiting") && !text.includes("is gone"))(document.body.innerText)`)
}
