package ui

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/overview"
)

//go:embed assets
var assets embed.FS

//go:embed templates
var templateFiles embed.FS

var templates = template.Must(template.New("").Funcs(functions).ParseFS(templateFiles, "templates/*.html"))

var errNotFound = errors.New("not found, or you may not see it")

// page is a page that consists of parts. Each part is an element whose ID is the name of its template, so that it can
// be replaced.
type page struct {
	template string
	parts    []string
	view     func(r *http.Request, v overview.Viewer, in overview.Input, o *overview.Overview) (any, error)
}

// pages are the pages by path below /ui/.
var pages = map[string]page{
	"{$}": {"overview",
		[]string{"health", "problems", "queues", "activity", "nodes"}, viewOverview},
	"queues/{name}": {"queue",
		[]string{"queue-health", "queue-use", "queue-workloads", "queue-charts", "queue-activity"}, viewQueue},
	"nodes/{name}": {"node",
		[]string{"node-health", "node-workloads", "node-history"}, viewNode},
	"node-groups/{name}": {"node-group", []string{"group-health", "group-nodes"}, viewNodeGroup},
	"activity/{$}":       {"activities", []string{"activity-list"}, viewActivity},
	"workloads/{$}":      {"workloads", []string{"workload-list"}, viewWorkloads},
	"workloads/{namespace}/{kind}/{name}": {"workload", []string{
		"workload-answer", "workload-queue", "workload-changes", "workload-history", "workload-nodes",
	}, viewWorkload},
}

// frame is what all pages have.
type frame struct {
	Title   string
	Cluster string
	Path    string // below /ui/
	Time    time.Time
	Hidden  overview.Hidden
	Page    any
}

// Version is different for each cycle.
func (f frame) Version() string { return fmt.Sprint(f.Time.UnixNano()) }

// Shows reports whether the page is among those whose path begins so.
func (f frame) Shows(path string) bool { return strings.HasPrefix(f.Path, path) }

// show reads the state and passes it to the templates of a page.
func (s *Server) show(r *http.Request, p page) (f frame, err error) {
	last, v, err := s.readFor(r)
	if err != nil {
		return f, err
	}
	f = frame{Cluster: last.input.Cluster, Time: last.input.Snapshot.Now, Hidden: last.overview.HiddenFrom(v)}
	f.Page, err = p.view(r, v, last.input, last.overview)
	if w, ok := f.Page.(workloadView); ok && !w.Running && s.Advise != nil {
		w.Changes, w.Simulated = s.changesFor(last.input, w.Object.GangID())
		w.Changes = overview.ChangesFor(last.input, v, w.Changes)
		f.Page = w
	}
	if titled, ok := f.Page.(interface{ title() string }); ok {
		f.Title = titled.title()
	}
	return f, err
}

func (s *Server) servePage(w http.ResponseWriter, r *http.Request, p page) {
	f, err := s.show(r, p)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	f.Path = strings.TrimPrefix(r.URL.RequestURI(), "/ui/")
	var out bytes.Buffer
	if err := templates.ExecuteTemplate(&out, p.template, f); err != nil {
		s.fail(w, r, fmt.Errorf("render page: %w", err))
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = out.WriteTo(w) // the browser has gone
}

// minUpdateInterval is the pause between two updates of a page. People do not read faster.
const minUpdateInterval = 250 * time.Millisecond

// serveEvents sends the parts of a page that change, until the browser goes. It has those of the cycle that it names.
func (s *Server) serveEvents(w http.ResponseWriter, r *http.Request, p page) {
	w.Header().Set("Content-Type", "text/event-stream")
	sent := map[string]string{} // by part
	current := r.URL.Query().Get("version")
	for {
		next := s.next()
		f, err := s.show(r, p)
		if err != nil && len(sent) == 0 {
			s.fail(w, r, err)
		}
		if err != nil {
			return // the browser tries again
		}
		for _, name := range append(slices.Clone(p.parts), "hidden", "live") { // the last one has the version
			var out strings.Builder
			if err := templates.ExecuteTemplate(&out, name, f); err != nil {
				s.Log.Error(err, "Failed to render a part", "part", name)
				return
			}
			// which also says that there is a connection
			known := sent[name] == out.String() || f.Version() == current && name != "live"
			sent[name] = out.String()
			if known {
				continue
			}
			data, err := json.Marshal(map[string]string{"id": name, "title": f.Title, "html": out.String()})
			if err != nil { // strings only: cannot happen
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
		// Without cycles, the page has to say so, and has to follow the permissions of its viewer.
		if !await(r, nil, minUpdateInterval) || !await(r, next, 15*time.Second) {
			return
		}
	}
}

// await waits for an event for some time. It returns false when the browser has gone.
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

type overviewView struct {
	*overview.Overview
	Rows   []queueRow
	Groups []groupView
	Nodes  int
}

func (v overviewView) title() string { return v.Headline.String() }

// Borrows reports whether any queue uses more than its quota.
func (v overviewView) Borrows() bool {
	return slices.ContainsFunc(v.Queues, func(q overview.Queue) bool { return q.Borrowed() > 0 })
}

// Coming says how many nodes are on their way.
func (v overviewView) Coming() string {
	coming := 0
	for _, g := range v.NodeGroups {
		coming += g.Coming
	}
	if coming == 0 {
		return ""
	}
	return fmt.Sprintf("%d coming", coming)
}

// fewNodes is up to how many nodes each one has a line with words.
const fewNodes = 40

// Few reports whether each node has a line of its own.
func (v overviewView) Few() bool { return v.Nodes <= fewNodes }

func viewOverview(_ *http.Request, viewer overview.Viewer, _ overview.Input, o *overview.Overview) (any, error) {
	v := overviewView{Overview: o.For(viewer)}
	places := placesOf(v.Queues)
	v.Rows = queueRows(v.Queues, places)
	for _, g := range v.NodeGroups {
		v.Nodes += len(g.Nodes)
		v.Groups = append(v.Groups, newGroupView(g, places))
	}
	return v, nil
}

type workloadView struct {
	*overview.WorkloadDetails
	Changes   []overview.Change // that start it sooner; the first entry changes nothing
	Simulated bool              // whether Changes are known; always false for a workload that runs
}

func (v workloadView) title() string {
	if v.Running {
		return v.Object.Name + " runs"
	}
	return v.Object.Name + " waits: " + string(v.Reason)
}

func viewWorkload(r *http.Request, viewer overview.Viewer, in overview.Input, _ *overview.Overview) (any, error) {
	w := overview.WorkloadOf(in, viewer, r.PathValue("namespace"), r.PathValue("kind"), r.PathValue("name"))
	if w == nil {
		return nil, errNotFound
	}
	return workloadView{WorkloadDetails: w}, nil
}

type workloadsView struct {
	Query     string
	Workloads []overview.Workload
	Queues    []string
	Nodes     []string
}

func (v workloadsView) title() string { return fmt.Sprintf("%d workloads", len(v.Workloads)) }

// viewWorkloads lists the workloads, queues and nodes whose name contains the query.
func viewWorkloads(r *http.Request, viewer overview.Viewer, in overview.Input, o *overview.Overview) (any, error) {
	query := strings.ToLower(strings.TrimSpace(r.URL.Query().Get("q")))
	v := workloadsView{Query: query, Workloads: overview.Workloads(in, viewer)}
	// those that wait first
	if k := slices.IndexFunc(v.Workloads, func(w overview.Workload) bool { return !w.Running }); k >= 0 {
		v.Workloads = append(slices.Clone(v.Workloads[k:]), v.Workloads[:k]...)
	}
	v.Workloads = slices.DeleteFunc(v.Workloads, func(w overview.Workload) bool {
		return !strings.Contains(strings.ToLower(w.Name.String()+" "+w.Queue), query)
	})
	if query != "" {
		for _, q := range o.QueuesFor(viewer) {
			if strings.Contains(strings.ToLower(q.Name), query) {
				v.Queues = append(v.Queues, q.Name)
			}
		}
	}
	if query != "" && viewer.Nodes {
		for _, n := range in.Snapshot.Nodes {
			if strings.Contains(n.Name, query) && len(v.Nodes) < fewNodes {
				v.Nodes = append(v.Nodes, n.Name)
			}
		}
	}
	return v, nil
}
