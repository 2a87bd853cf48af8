package manager

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/pkg/console/web"
)

func TestOutageIsNotBlamedOnTheToken(t *testing.T) {
	const rejection = `{"apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview", "status": {"error": "token has expired"}}`
	for name, c := range map[string]struct {
		review         http.HandlerFunc
		isUnauthorized bool
	}{
		"rejected token": {func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, rejection)
		}, true},
		"unavailable API server": {func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }, false},
		"broken connection":      {func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			mux := http.NewServeMux()
			mux.Handle("/apis/authentication.k8s.io/v1/tokenreviews", c.review)
			server := httptest.NewServer(mux)
			defer server.Close()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			reviewer, err := newReviewer(ctx, kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL}))
			if err != nil {
				t.Fatal(err)
			}
			r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/ui/", http.NoBody)
			r.Header.Set("Authorization", "Bearer token")
			if _, err := reviewer.sender(r); err == nil || errors.Is(err, web.ErrUnauthorized) != c.isUnauthorized {
				t.Errorf("got the error %v", err)
			}
		})
	}
}
