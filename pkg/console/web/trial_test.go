package web_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/trial"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// Only one simulation runs at a time. One that panics must not keep all later ones waiting.
func TestTrialAfterPanic(t *testing.T) {
	in := incidents.Healthy()
	s, _ := start(t, in, nil)
	s.Record(in.Snapshot, in.Plan)
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		s.Try = func(*http.Request, []byte) (*trial.Trial, error) {
			calls++
			panic("cannot simulate")
		}
		handler := s.Handler()
		post := func() {
			defer func() { _ = recover() }() // as an HTTP server does
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			handler.ServeHTTP(httptest.NewRecorder(),
				httptest.NewRequestWithContext(ctx, http.MethodPost, "/ui/trial", http.NoBody))
		}
		post()
		post()
		if calls != 2 {
			t.Errorf("%d of 2 simulations have run", calls)
		}
	})
}
