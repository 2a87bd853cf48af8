// Package web serves the overview of a cluster, as web pages that update themselves and as JSON for `capmgr status`. It changes
// nothing in the cluster, and shows each viewer only what the API server would let them see.
package web

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/klauspost/compress/gzhttp"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/trial"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// ErrUnauthorized is returned for requests without valid credentials.
var ErrUnauthorized = errors.New(
	"unauthorized: pass a token or client certificate of the Kubernetes API server, as `capmgr ui` does")

// Server has the state that the pages show. Set the exported fields before its first use.
type Server struct {
	// Cluster is the name of the cluster, for the header.
	Cluster      string
	WebhookError func() string
	Now          func() time.Time
	Log          logr.Logger

	// Viewer returns the permissions of the sender of a request, checked for the given namespaces. It returns ErrUnauthorized
	// if the request has no valid credentials.
	Viewer func(r *http.Request, namespaces []string) (overview.Viewer, error)

	// PodlessWorkloads returns the workloads that should have created pods by now. It may be nil.
	PodlessWorkloads func(now time.Time) []*snapshot.Gang

	// Advise simulates changes that start a waiting gang sooner, which may take some seconds. The first entry is the forecast
	// without a change. If Advise is nil, pages suggest no changes.
	Advise func(ctx context.Context, in overview.Input, gang snapshot.GangID) ([]overview.Change, error)
	advice advice

	// Try simulates what would happen if the sender of a request created the workloads in some YAML manifests. It may be nil.
	Try func(r *http.Request, manifests []byte) (*trial.Trial, error)
	// trials is a semaphore that allows one simulation at a time.
	trials chan struct{}

	// Ledger returns the latest ledger, or nil if there is none yet. It should return the same pointer until the ledger changes.
	// It must not block, because each scheduling cycle calls it.
	Ledger   func() *ledger.Ledger
	reporter usage.Reporter
	answers  ledgerAnswers

	// ObservesOnly is true if the manager only keeps the ledger. The Spending page then has no links to other pages, which are not served.
	ObservesOnly bool
	// Playground is set only if the cluster is simulated.
	Playground *Playground

	// The scheduling loop takes mu in Record, so nothing slow may be done while it is held.
	mu      sync.Mutex
	history overview.History
	// abandoned is added to the input of each cycle.
	abandoned []cloud.AbandonedGroup
	// last is the last cycle. It is nil until this replica has made a decision.
	last *overview.Input
	// changed is closed when there is something new to show. It is nil while no request is waiting.
	changed chan struct{}

	// summaryMu is held while a summary is computed, so that concurrent requests share the work. It is taken before mu.
	summaryMu sync.Mutex
	summary   summary
	// summarized is the value of last from which summary was computed.
	summarized *overview.Input
}

// summarize is a variable so that a test can make it slow.
var summarize = overview.Of

// summary is what is computed once for all viewers.
type summary struct {
	input    overview.Input
	overview *overview.Overview
}

// SetAbandoned sets the instances that capmgr launched and no longer manages. They are shown from the next cycle on.
func (s *Server) SetAbandoned(groups []cloud.AbandonedGroup) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.abandoned = groups
}

// Record adds a scheduling cycle. It recovers from panics, because a page must never stop the scheduler.
func (s *Server) Record(snap *snapshot.Snapshot, p *plan.Plan) {
	s.record(overview.Input{Snapshot: snap, Plan: p})
}

// RecordObserved adds a snapshot of an observer, which makes no plans. The pages expect a decision for each gang in their snapshot, so
// the gangs are passed separately.
func (s *Server) RecordObserved(snap *snapshot.Snapshot) {
	queues := &snapshot.Snapshot{Now: snap.Now, Queues: snap.Queues}
	s.record(overview.Input{Snapshot: queues, Plan: &plan.Plan{}, ObservedGangs: snap.Gangs})
}

func (s *Server) record(in overview.Input) {
	s.mu.Lock()
	defer s.mu.Unlock()
	guard.Do("record a scheduling cycle", func() {
		in.Now, in.Cluster, in.History, in.WebhookError = s.Now(), s.Cluster, &s.history, s.WebhookError()
		in.Playground, in.Abandoned = s.Playground != nil, s.abandoned
		if l := s.latestLedger(); l != nil {
			for _, d := range l.Damage {
				in.DamagedLedger = append(in.DamagedLedger, d.Object)
			}
		}
		s.history.Add(in)
		s.last = &in
		s.wake()
	})
}

// wake updates the pages that are open. The caller holds mu.
func (s *Server) wake() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// next returns a channel that is closed when there is something new.
func (s *Server) next() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	return s.changed
}

// errNotLeader is returned by a replica that has not run a scheduling cycle.
var errNotLeader = errors.New(
	"this replica of capmgr has not decided anything: it is not the leader, or has just started")

// read returns the summary of the last cycle. Later cycles do not modify it, so a slow page delays neither the scheduler nor other pages.
func (s *Server) read() (summary, error) {
	s.summaryMu.Lock()
	defer s.summaryMu.Unlock()
	now := s.Now()
	last, history := s.lastCycle(now)
	if last == nil {
		return summary{}, errNotLeader
	}
	if history != nil {
		in := *last
		in.Now, in.History = now, history
		if s.PodlessWorkloads != nil {
			in = in.WithPodless(s.PodlessWorkloads(now))
		}
		s.summary = summary{in, summarize(in)}
		s.summarized = last
	}
	s.summary.input.Now = now
	return s.summary, nil
}

// lastCycle returns the last cycle, or nil if there was none. If the summary has to be computed again, it also returns
// a copy of the history up to that cycle. The caller holds summaryMu.
func (s *Server) lastCycle(now time.Time) (*overview.Input, *overview.History) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// Once the last cycle is more than a minute old, the summary is recomputed so that it reports the stalled scheduler.
	if s.last == nil || s.last == s.summarized && now.Sub(s.last.Snapshot.Now) <= time.Minute {
		return s.last, nil
	}
	return s.last, s.history.Clone()
}

// readFor returns the last cycle, and what the sender of a request may see of it.
func (s *Server) readFor(r *http.Request) (last summary, v overview.Viewer, err error) {
	last, err = s.read()
	if err != nil {
		return last, v, err
	}
	v, err = s.Viewer(r, last.overview.Namespaces())
	return last, v, err
}

// Handler serves everything below /ui.
func (s *Server) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", http.RedirectHandler("/ui/", http.StatusFound))
	mux.Handle("GET /ui/assets/", http.StripPrefix("/ui/", http.FileServerFS(assets)))
	mux.HandleFunc("GET /ui/overview.json", s.serveJSON)
	mux.HandleFunc("GET "+usage.Path, s.serveUsage)
	mux.HandleFunc("GET "+usage.BudgetsPath, s.serveBudgets)
	mux.HandleFunc("GET /ui/spending/{file}", s.serveSheet)
	mux.HandleFunc("GET /ui/statuses/{namespace}/{kind}/{name}", s.serveStatus)
	if s.Try != nil {
		s.trials = make(chan struct{}, 1)
		mux.HandleFunc("POST /ui/trial", s.serveTrial)
	}
	if s.Playground != nil {
		mux.HandleFunc("POST "+overview.ExperimentsPath+"{id}", s.serveExperiment)
	}
	for path, p := range s.pages() {
		mux.HandleFunc("GET /ui/"+path, func(w http.ResponseWriter, r *http.Request) { s.servePage(w, r, p) })
		mux.HandleFunc("GET /ui/events/"+path, func(w http.ResponseWriter, r *http.Request) { s.serveEvents(w, r, p) })
	}
	// Compression shrinks the page of a cluster with 1,000 nodes to a tenth of its size.
	return secure(gzhttp.GzipHandler(mux))
}

// secure sets the headers that keep a browser from running third-party scripts or sending data to other sites.
func secure(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy",
			"default-src 'none'; img-src 'self'; style-src 'self'; script-src 'self'; connect-src 'self'; "+
				"form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

func (s *Server) serveJSON(w http.ResponseWriter, r *http.Request) {
	last, v, err := s.readFor(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	render := last.overview.For
	if r.URL.Query().Get("all") == "true" {
		render = last.overview.CompleteFor
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(render(v)); err != nil {
		s.Log.V(1).Info("Failed to send an overview", "err", err.Error())
	}
}

// fail responds with an error and the matching HTTP status.
func (s *Server) fail(w http.ResponseWriter, r *http.Request, err error) {
	status := http.StatusInternalServerError
	switch {
	case errors.Is(err, ErrUnauthorized):
		status = http.StatusUnauthorized
	case errors.Is(err, errNotLeader), errors.Is(err, errNoLedger):
		status = http.StatusServiceUnavailable
		w.Header().Set("Refresh", "1") // This makes a browser try again.
	case errors.Is(err, ErrInvalid):
		status = http.StatusBadRequest
	case errors.Is(err, errNotFound):
		status = http.StatusNotFound
	case errors.Is(err, context.Canceled):
		return
	default:
		s.Log.Error(err, "Failed to serve a page", "path", r.URL.Path)
	}
	http.Error(w, err.Error(), status)
}
