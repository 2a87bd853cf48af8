package cli

import (
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"strings"
	"testing"
)

// answers is a manager that answers each request with its path.
type answers struct{}

func (answers) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	_, _ = io.WriteString(w, r.URL.RequestURI())
	return w.Result(), nil
}

// TestServeLocally: only a browser that has opened the printed address sees the page.
func TestServeLocally(t *testing.T) {
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = serveLocally(t.Context(), listener, "secret", answers{}) }()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := &http.Client{Jar: jar}
	for _, request := range []struct {
		client *http.Client
		path   string
		status int
		want   string
	}{
		{browser, "/ui/", http.StatusForbidden, "open the address that capmgr ui has printed"},
		{browser, "/ui/?key=guess", http.StatusForbidden, "open the address that capmgr ui has printed"},
		{browser, "/ui/?key=secret", http.StatusOK, "/ui/"},
		{browser, "/ui/queues/a?x=1", http.StatusOK, "/ui/queues/a?x=1"},
		{http.DefaultClient, "/ui/overview.json", http.StatusForbidden, "open the address that capmgr ui has printed"},
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
			"http://"+listener.Addr().String()+request.path, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		response, err := request.client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(response.Body)
		if err != nil || response.Body.Close() != nil {
			t.Fatal("cannot read the answer")
		}
		if response.StatusCode != request.status || !strings.HasPrefix(string(body), request.want) {
			t.Errorf("%s: got status %d: %s", request.path, response.StatusCode, body)
		}
	}
}

func TestOnlyThePageItselfMayPost(t *testing.T) {
	for _, c := range []struct {
		path, site string
		want       bool
	}{
		{"/ui/experiments/budget", "same-origin", true},
		{"/ui/experiments/budget", "same-site", false}, // This is a page on another port.
		{"/ui/experiments/../trial", "same-origin", false},
		{"/ui/trial", "same-origin", false},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, c.path, http.NoBody)
		r.Header.Set("Sec-Fetch-Site", c.site)
		if got := isExperiment(r); got != c.want {
			t.Errorf("%s from a page of the %s: got %t", c.path, c.site, got)
		}
	}
}
