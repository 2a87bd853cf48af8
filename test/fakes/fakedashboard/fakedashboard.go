// Package fakedashboard stands in for the dashboards of all Ray heads. It is an HTTP proxy that the KubeRay operator
// uses.
package fakedashboard

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Server answers for the dashboards. The IDs of jobs begin with the name of their RayJob.
type Server struct {
	URL string // URL is the address of the proxy.

	server *http.Server

	mu     sync.Mutex
	jobs   map[string]string // status by prefix of the ID
	served map[string]bool   // hosts of heads with a Serve application
}

// Start starts a server on a free port of this machine. The caller must call Stop.
func Start(ctx context.Context) (*Server, error) { return Listen(ctx, "127.0.0.1:0") }

// Listen starts a server on an address. The caller must call Stop.
func Listen(ctx context.Context, address string) (*Server, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("listen for the dashboards: %w", err)
	}
	s := &Server{URL: "http://" + l.Addr().String(), jobs: map[string]string{}, served: map[string]bool{}}
	s.server = &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = s.server.Serve(l) }() // returns when the server is stopped
	return s, nil
}

// Serve runs a server on an address until ctx ends. All Ray jobs run until they are stopped.
func Serve(ctx context.Context, address string) error {
	s, err := Listen(ctx, address)
	if err != nil {
		return err
	}
	s.RunAll()
	<-ctx.Done()
	return s.Stop()
}

// Stop stops the server.
func (s *Server) Stop() error { return s.server.Close() }

// Job sets the status of the job of a RayJob: PENDING, RUNNING, SUCCEEDED or FAILED. Without a status, the job does not
// exist.
func (s *Server) Job(rayJob, status string) {
	s.set(rayJob+"-", status)
}

// RunAll lets all jobs run that are not submitted here, such as those of simulated submitter pods.
func (s *Server) RunAll() { s.set("", "RUNNING") }

// Finish sets the status of a job to SUCCEEDED.
func (s *Server) Finish(id string) { s.set(id, "SUCCEEDED") }

// Fail sets the status of a job to FAILED.
func (s *Server) Fail(id string) { s.set(id, "FAILED") }

func (s *Server) set(id, status string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.jobs[id] = status
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	path, isJob := strings.CutPrefix(r.URL.Path, "/api/jobs/")
	switch {
	case isJob && r.Method == http.MethodPost && path == "":
		s.submit(w, r)
	case isJob && r.Method == http.MethodPost:
		s.jobs[strings.TrimSuffix(path, "/stop")] = "STOPPED"
		answer(w, map[string]bool{"stopped": true})
	case isJob && r.Method == http.MethodGet:
		s.show(w, path)
	case r.URL.Path == "/api/serve/applications/" && r.Method == http.MethodPut:
		s.served[r.Host] = true
		answer(w, map[string]any{})
	case r.URL.Path == "/api/serve/applications/":
		s.applications(w, r.Host)
	case r.URL.Path == "/-/healthz":
		_, _ = w.Write([]byte("success"))
	default:
		http.NotFound(w, r)
	}
}

func (s *Server) submit(w http.ResponseWriter, r *http.Request) {
	var in struct {
		ID string `json:"submission_id"`
	}
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if s.jobs[in.ID] != "" {
		http.Error(w, "Job with submission_id "+in.ID+" already exists. Please use a different submission_id.",
			http.StatusInternalServerError)
		return
	}
	s.jobs[in.ID] = "RUNNING" // takes precedence over the status of the RayJob
	answer(w, map[string]string{"job_id": in.ID, "submission_id": in.ID})
}

func (s *Server) show(w http.ResponseWriter, id string) {
	status, best := "", ""
	for name, is := range s.jobs {
		if strings.HasPrefix(id, name) && len(name) >= len(best) {
			status, best = is, name
		}
	}
	if status == "" {
		http.Error(w, "Job "+id+" does not exist", http.StatusNotFound)
		return
	}
	answer(w, map[string]any{"job_id": id, "submission_id": id, "status": status, "message": "fake", "entrypoint": "x"})
}

// applications returns all deployed Serve applications as running.
func (s *Server) applications(w http.ResponseWriter, host string) {
	apps := map[string]any{}
	if s.served[host] {
		apps["app"] = map[string]any{"name": "app", "status": "RUNNING", "deployments": map[string]any{
			"d": map[string]any{"name": "d", "status": "HEALTHY"}}}
	}
	answer(w, map[string]any{"applications": apps})
}

func answer(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) //nolint:errchkjson // maps of strings and numbers
}
