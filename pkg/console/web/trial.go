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

// maxManifests is the size of the manifests of new workloads, in bytes. Objects in the API server are smaller.
const maxManifests = 3 << 20

// ErrInvalid is for requests that cannot be served as they are.
var ErrInvalid = errors.New("invalid request")

// serveTrial simulates that the client creates workloads. One simulation runs at a time, followed by an equally long
// pause, so that clients cannot use more than half a processor core.
func (s *Server) serveTrial(w http.ResponseWriter, r *http.Request) {
	last, v, err := s.readFor(r) // before the request can take memory, or the only place for simulations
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

// tryAndRelease runs a simulation. However that ends, it releases the slot in s.trials after an equally long pause.
func (s *Server) tryAndRelease(r *http.Request, manifests []byte) (*trial.Trial, error) {
	began := time.Now()
	defer func() { time.AfterFunc(time.Since(began), func() { <-s.trials }) }()
	return guard.Get("simulate new workloads", func() (*trial.Trial, error) { return s.Try(r, manifests) })
}
