package fakeaws

import (
	"log/slog"
	"net/http"
)

// Options configures a server. With the zero value, the server uses the wall clock and creates no Kubernetes nodes.
type Options struct {
	// Nodes may be nil, in which case instances never become nodes.
	Nodes Nodes
	// Clock defaults to the wall clock.
	Clock Clock
	// Log may be nil, in which case nothing is logged.
	Log *slog.Logger
}

// Server is an http.Handler that serves the AWS services, and its own administrative API under /admin.
type Server struct {
	state *state
	calls recorder
	admin http.Handler
}

// New starts a server: the groups' first instances are launched at once. Close ends it.
func New(cfg Config, opts Options) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if opts.Clock == nil {
		opts.Clock = RealClock{}
	}
	if opts.Log == nil {
		opts.Log = slog.New(slog.DiscardHandler)
	}
	w, err := newState(cfg, opts.Nodes, opts.Clock, opts.Log)
	if err != nil {
		return nil, err
	}
	s := &Server{state: w}
	s.admin = s.adminHandler()
	return s, nil
}

// Close ends booting instances and waits for their node steps. Nodes that joined stay.
func (s *Server) Close() { s.state.close() }

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if isAdmin(r.URL.Path) {
		s.admin.ServeHTTP(w, r)
		return
	}
	s.serveAPI(w, r)
}
