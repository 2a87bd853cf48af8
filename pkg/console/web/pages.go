package web

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
)

//go:embed assets
var assets embed.FS

var errNotFound = errors.New("not found, or you may not see it")

// page returns what a page shows to a viewer.
type page func(r *http.Request, v overview.Viewer, in overview.Input, o *overview.Overview) (view, error)

// pages returns the pages by their path below /ui/.
func (s *Server) pages() map[string]page {
	return map[string]page{
		"{$}":                s.viewOverview,
		"queues/{$}":         viewQueues,
		"queues/{name}":      s.viewQueue,
		"nodes/{$}":          viewNodes,
		"nodes/{name}":       viewNode,
		"node-groups/{name}": viewNodeGroup,
		"activity/{$}":       viewActivity,
		"workloads/{$}":      s.viewWorkloads,
		"spending/{$}":       s.viewSpending,

		"workloads/{namespace}/{kind}/{name}": s.viewWorkload,
	}
}

// show builds the frame and the view of a page for the sender of a request.
func (s *Server) show(r *http.Request, p page) (f frame, err error) {
	last, v, err := s.readFor(r)
	if err != nil {
		return f, err
	}
	f = frame{Cluster: last.input.Cluster, Time: last.input.Snapshot.Now, Hidden: last.overview.HiddenFrom(v), Playground: s.Playground}
	f.ObservesOnly = s.ObservesOnly
	f.Page, err = p(r, v, last.input, last.overview)
	return f, err
}

func (s *Server) servePage(w http.ResponseWriter, r *http.Request, p page) {
	f, err := s.show(r, p)
	status := http.StatusOK
	switch {
	case errors.Is(err, errNotFound):
		status, f.Page, f.IsStatic = http.StatusNotFound, missingView{isWorkload: strings.HasPrefix(r.URL.Path, "/ui/workloads/")}, true
	case err != nil:
		s.fail(w, r, err)
		return
	default:
		f.Path = strings.TrimPrefix(r.URL.RequestURI(), "/ui/")
		spending, _ := f.Page.(spendingView)
		f.IsStatic = spending.period != ""
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, htmlOf(f.document())) // An error means that the browser has disconnected.
}

// minUpdateInterval is the shortest time between two updates of a page. People could not read faster updates anyway.
const minUpdateInterval = 250 * time.Millisecond

// serveEvents streams the parts of a page as they change, until the browser disconnects. The request names the version of the
// page that the browser already has, so that this version is not sent again.
func (s *Server) serveEvents(w http.ResponseWriter, r *http.Request, p page) {
	w.Header().Set("Content-Type", "text/event-stream")
	sent := map[string]string{} // This has the HTML that was last sent for each part.
	current := r.URL.Query().Get("version")
	for {
		next := s.next()
		f, err := s.show(r, p)
		if errors.Is(err, errNotFound) { // The stream stays open, because the object may be created again.
			f.Page, err = missingView{isWorkload: strings.HasPrefix(r.URL.Path, "/ui/events/workloads/"), wasOpen: true}, nil
		}
		if err != nil && len(sent) == 0 {
			s.fail(w, r, err)
		}
		if err != nil {
			return // The browser will reconnect.
		}
		parts, version := f.render()
		// The live indicator is sent last. It carries the version, and tells the browser that the connection works.
		for _, part := range append(parts, f.live(version).rendered()) {
			known := sent[part.id] == part.html || version == current && part.id != "live"
			sent[part.id] = part.html
			if known {
				continue
			}
			data, err := json.Marshal(map[string]string{"id": part.id, "title": f.title(), "html": part.html})
			if err != nil { // Strings can always be encoded.
				return
			}
			if _, err := fmt.Fprintf(w, "data: %s\n\n", data); err != nil {
				return
			}
		}
		current = ""
		if err := http.NewResponseController(w).Flush(); err != nil {
			return
		}
		// The page is also refreshed when no cycle arrives, so that it can report a stalled scheduler and follow changes in permissions.
		if !await(r, nil, minUpdateInterval) || !await(r, next, 15*time.Second) {
			return
		}
	}
}

// await waits for an event or a timeout. It returns false if the browser has disconnected.
func await(r *http.Request, event <-chan struct{}, atMost time.Duration) bool {
	timer := time.NewTimer(atMost)
	defer timer.Stop()
	select {
	case <-event:
		return true
	case <-timer.C:
		return true
	case <-r.Context().Done():
		return false
	}
}
