package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/pkg/ledger"
)

var errNoLedger = errors.New("capmgr has not read its ledger yet. If this lasts for more than a minute, see the capmgr log")

// latestLedger returns the latest ledger, or nil if there is none yet.
func (s *Server) latestLedger() *ledger.Ledger {
	if s.Ledger == nil {
		return nil
	}
	if l := s.Ledger(); l != nil && !l.AsOf.IsZero() {
		return l
	}
	return nil
}

// ledgerFor returns the ledger, and what the sender of a request may see of it. The caller must have authenticated the request,
// so that a stranger cannot make the manager decode the ledger.
func (s *Server) ledgerFor(r *http.Request, o *overview.Overview) (*ledger.Ledger, overview.Viewer, error) {
	l := s.latestLedger()
	if l == nil {
		return nil, overview.Viewer{}, errNoLedger
	}
	v, err := s.Viewer(r, s.reporter.Namespaces(l, o.Namespaces()))
	return l, v, err
}

// serveUsage answers `capmgr usage`.
func (s *Server) serveUsage(w http.ResponseWriter, r *http.Request) {
	report, err := s.usageFor(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(report); err != nil {
		s.Log.V(1).Info("Failed to send a usage report", "err", err.Error())
	}
}

func (s *Server) usageFor(r *http.Request) (*usage.Report, error) {
	last, _, err := s.readFor(r)
	if err != nil {
		return nil, err
	}
	l, v, err := s.ledgerFor(r, last.overview)
	if err != nil {
		return nil, err
	}
	report, err := s.reporter.Report(l, last.input, v, usage.RequestOf(r.URL))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return report, nil
}

// serveBudgets answers `capmgr explain queue`.
func (s *Server) serveBudgets(w http.ResponseWriter, r *http.Request) {
	last, _, err := s.readFor(r)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	l, v, err := s.ledgerFor(r, last.overview)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(s.reporter.Month(l, last.input, v).Budgets()); err != nil {
		s.Log.V(1).Info("Failed to send the budgets", "err", err.Error())
	}
}
