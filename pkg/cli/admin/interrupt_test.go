package admin

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Ctrl-C does not end the process while these commands run, so they have to notice it themselves.
func TestCommandsStopWhileTheyConnect(t *testing.T) {
	for _, command := range []string{"release", "migrate kai", "create queue a --gpus 1"} {
		t.Run(command, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				interrupt()
				<-t.Context().Done()
			}))
			t.Cleanup(server.Close)
			path := filepath.Join(t.TempDir(), "kubeconfig")
			kubeconfig := `{current-context: c, contexts: [{name: c, context: {cluster: c}}],
  clusters: [{name: c, cluster: {server: "` + server.URL + `"}}]}`
			if err := os.WriteFile(path, []byte(kubeconfig), 0o600); err != nil {
				t.Fatal(err)
			}
			root := NewCommand()
			root.SetArgs(append(strings.Fields(command), "--kubeconfig", path))
			if err := root.ExecuteContext(ctx); !errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want the command to be canceled", err)
			}
		})
	}
}
