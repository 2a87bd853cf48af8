package cli

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"os"
	"time"

	"github.com/spf13/cobra"
)

// NewUICommand returns the command that opens the web page.
func NewUICommand() *cobra.Command {
	var at managerFlags
	var port int
	var quiet bool
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Open the web page of the cluster",
		Long: `Serves capmgr's read-only web page on this machine, with the credentials of your kubeconfig, and opens it
in a browser. It shows only what you may see. You need permission to connect to capmgr's pods:
see docs/ui.md.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			leader, err := at.transportToLeader()
			if err != nil {
				return err
			}
			if _, err := leader.dialers(cmd.Context()); err != nil { // the page would only show this error
				return err
			}
			listener, err := (&net.ListenConfig{}).Listen(cmd.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", port))
			if err != nil {
				return fmt.Errorf("--port: %w", err)
			}
			key := rand.Text()
			url := "http://" + listener.Addr().String() + "/ui/?" + keyParameter + "=" + key
			fmt.Fprintf(cmd.OutOrStdout(), "The page is at %s until you press Ctrl-C.\n", url)
			if !quiet {
				path, err := writeRedirect(url)
				if err != nil {
					return fmt.Errorf("write a file for the browser, which --no-browser does not need: %w", err)
				}
				defer os.Remove(path)
				openBrowser(cmd.Context(), path)
			}
			return serveLocally(cmd.Context(), listener, key, leader)
		},
	}
	at.add(cmd.Flags())
	cmd.Flags().IntVar(&port, "port", 0, "local port (default: any)")
	cmd.Flags().BoolVar(&quiet, "no-browser", false, "do not open a browser")
	return cmd
}

// keyParameter is the query parameter with the key of the page.
const keyParameter = "key"

// serveLocally forwards requests to the manager until ctx is done. Other users of this machine reach the address as
// well, and would see what this one may see. So the first request needs the key, and the browser keeps it as a cookie.
func serveLocally(ctx context.Context, listener net.Listener, key string, transport http.RoundTripper) error {
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return fmt.Errorf("serve the page: %w", err)
	}
	// All ports share cookies. It is sent to this machine only, so it need not be secure. A strict one would not
	// be sent after the redirect from a file.
	//nolint:gosec // see above
	cookie := http.Cookie{
		Name:     "capmgr-ui-" + port,
		Value:    key,
		Path:     "/",
		HttpOnly: true,
		SameSite: http.SameSiteLaxMode,
	}
	knowsKey := func(r *http.Request) bool {
		c, err := r.Cookie(cookie.Name)
		return err == nil && subtle.ConstantTimeCompare([]byte(c.Value), []byte(key)) == 1
	}
	proxy := &httputil.ReverseProxy{
		Transport:     transport,
		FlushInterval: -1, // events arrive at once
		Rewrite:       func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "https", "capmgr" },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			w.Header().Set("Refresh", "2") // the browser tries again: capmgr may be starting
			http.Error(w, err.Error(), http.StatusBadGateway)
		},
	}
	server := &http.Server{
		ReadHeaderTimeout: 10 * time.Second,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Host != listener.Addr().String(): // another website, by DNS rebinding
				http.Error(w, "open the page at http://"+listener.Addr().String(), http.StatusForbidden)
			case r.Method != http.MethodGet:
				http.Error(w, "the page changes nothing", http.StatusMethodNotAllowed)
			case subtle.ConstantTimeCompare([]byte(r.URL.Query().Get(keyParameter)), []byte(key)) == 1:
				http.SetCookie(w, &cookie)
				// without the key, which would stay in the history of the browser
				http.Redirect(w, r, "/ui/", http.StatusSeeOther)
			case !knowsKey(r):
				http.Error(w, "open the address that capmgr ui has printed: it has the key of the page",
					http.StatusForbidden)
			default:
				proxy.ServeHTTP(w, r)
			}
		}),
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve the page: %w", err)
	}
	return nil
}
