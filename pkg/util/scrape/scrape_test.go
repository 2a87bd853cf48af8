package scrape

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"
)

var limits = Limits{Timeout: time.Minute, MaxBytes: 1 << 20, MaxSamples: 3}

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func text(body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) }
}

func TestGet(t *testing.T) {
	url := serve(t, text("# TYPE price gauge\nprice{zone=\"a\\\"b\"} 1.5\n\nprice_total 7\n  use 2e1 1700000000\nprice{zone=\"c\"} 3\n"))
	got, err := Get(t.Context(), url, limits, "price", "use")
	want := []Sample{
		{"price", map[string]string{"zone": `a"b`}, 1.5}, {"use", map[string]string{}, 20}, {"price", map[string]string{"zone": "c"}, 3},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestBadAnswers(t *testing.T) {
	var labels strings.Builder
	for k := range maxLabels + 1 {
		fmt.Fprintf(&labels, `l%d="",`, k)
	}
	for want, handler := range map[string]http.HandlerFunc{
		"status 404": http.NotFound,
		"status 302": http.RedirectHandler(serve(t, text("price 1\n")), http.StatusFound).ServeHTTP,
		"line 2: the sample of price is malformed": text("price 1\nprice{zone=} 1\n"),
		"middle of line 2":                         text("price 1\nprice 1"),
		"more than 3 samples":                      text(strings.Repeat("price 1\n", 4)),
		"more than 64 labels":                      text("price{" + labels.String() + "} 1\n"),
		"line 1 is longer":                         text(strings.Repeat("x", 2*maxLineBytes)),
		"larger than": func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Encoding", "gzip")
			compressed := gzip.NewWriter(w)
			fmt.Fprint(compressed, strings.Repeat("other 1\n", 1<<18))
			compressed.Close()
		},
	} {
		got, err := Get(t.Context(), serve(t, handler), limits, "price")
		if got != nil || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, %v, want an error with %q", got, err, want)
		}
	}
}

func TestAnswerThatNeverEnds(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "price 1\n")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	})
	impatient := limits
	impatient.Timeout = 50 * time.Millisecond
	if got, err := Get(t.Context(), url, impatient, "price"); got != nil || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, %v, want a timeout", got, err)
	}
}
