package gcs

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
)

// details returns the dashboard's answer for a deployment that wants two replicas. Each replica has the form "node STATE".
func details(replicas ...string) string {
	for k, r := range replicas {
		node, state, _ := strings.Cut(r, " ")
		replicas[k] = fmt.Sprintf(`{"node_id": %q, "state": %q}`, node, state)
	}
	return `{"applications": {"app": {"deployments": {"Model": {"target_num_replicas": 2,
		"deployment_config": {"graceful_shutdown_timeout_s": 60.0}, "replicas": [` + strings.Join(replicas, ",") + `]}}}}}`
}

func TestServe(t *testing.T) {
	complete, incomplete := demand.Serve{Known: true, Complete: true, ShutdownTime: time.Minute}, demand.Serve{Known: true, ShutdownTime: time.Minute}
	healthy := details("a RUNNING", "b RUNNING")
	for name, tt := range map[string]struct {
		answers  []string
		want     demand.Serve
		wantLast string
	}{
		"all replicas run":        {[]string{healthy}, complete, ""},
		"a model loads":           {[]string{details("a RUNNING", "b STARTING")}, incomplete, "a"},
		"a node is gone":          {[]string{details("a RUNNING", "x RUNNING")}, incomplete, "a"},
		"a node drains":           {[]string{details("a RUNNING", "d RUNNING")}, incomplete, "a"},
		"replicas share a worker": {[]string{details("a RUNNING", "a RUNNING")}, complete, "a"},
		"replicas share a unit":   {[]string{details("b RUNNING", "c RUNNING")}, complete, "bc"},
		"the dashboard breaks":    {[]string{healthy, "error"}, incomplete, ""},
		"it has never worked":     {answers: []string{"error"}},
		"too many bytes":          {answers: []string{strings.Repeat(" ", maxServeAnswerSize) + healthy}},
		"too many replicas":       {answers: []string{details(make([]string, maxStateSize)...)}},
	} {
		t.Run(name, func(t *testing.T) {
			answers := make(chan string, 1)
			dashboard := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if answer := <-answers; r.URL.Path == servePath && r.Header.Get("Authorization") == "Bearer secret" {
					fmt.Fprint(w, answer)
				}
			}))
			defer dashboard.Close()
			token := NewToken(func(context.Context) (string, error) { return "secret", nil })
			c := &Client{
				target: Target{Dashboard: dashboard.Listener.Addr().String(), Token: token},
				dial: func(ctx context.Context, to string) (net.Conn, error) {
					return (&net.Dialer{}).DialContext(ctx, "tcp", to)
				},
			}
			state := demand.State{Nodes: []demand.Node{
				{ID: "a", Work: demand.Work{Serves: true}}, {ID: "b", Work: demand.Work{Unit: "u"}}, {ID: "c", Work: demand.Work{Unit: "u"}},
				{ID: "d", Status: demand.Draining},
			}}
			var answer *serveAnswer
			for _, text := range tt.answers {
				answers <- text
				answer = c.serve(t.Context(), &state)
				answer.reusedUntil = time.Time{}
			}
			setServe(&state, answer)
			last := ""
			for _, n := range state.Nodes {
				if n.Work.HasLastReplica {
					last += n.ID
				}
			}
			if state.Serve != tt.want || last != tt.wantLast {
				t.Errorf("got %+v with last replicas on %q, want %+v and %q", state.Serve, last, tt.want, tt.wantLast)
			}
		})
	}
}
