package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/trial"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// maxManifests is the size limit for the manifests in a trial, in bytes. The API server does not accept larger objects either.
const maxManifests = 3 << 20

// ErrInvalid is returned for requests that the client has to correct.
var ErrInvalid = errors.New("invalid request")

// serveTrial simulates what would happen if the client created some workloads. Only one simulation runs at a time, and each is
// followed by an equally long pause, so that clients cannot use more than half a CPU core.
func (s *Server) serveTrial(w http.ResponseWriter, r *http.Request) {
	last, v, err := s.readFor(r) // Authenticate before the request can use memory or the only simulation slot.
	if err != nil {
		s.fail(w, r, err)
		return
	}
	manifests, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxManifests))
	if err != nil {
		s.fail(w, r, fmt.Errorf("%w: %w", ErrInvalid, err))
		return
	}
	select {
	case s.trials <- struct{}{}:
	case <-r.Context().Done():
		return
	}
	result, err := s.tryAndRelease(r, manifests)
	if err != nil {
		s.fail(w, r, err)
		return
	}
	result.Render(v.Reader(last.input.Snapshot))
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(result); err != nil {
		s.Log.V(1).Info("Failed to send the result of a simulation", "err", err.Error())
	}
}

// tryAndRelease runs a simulation. Whether or not it succeeds, the slot in s.trials is released after a pause as long as the simulation.
func (s *Server) tryAndRelease(r *http.Request, manifests []byte) (*trial.Trial, error) {
	began := time.Now()
	defer func() { time.AfterFunc(time.Since(began), func() { <-s.trials }) }()
	return guard.Get("simulate new workloads", func() (*trial.Trial, error) { return s.Try(r, manifests) })
}
