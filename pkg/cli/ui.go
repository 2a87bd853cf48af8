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
	"path"
	"time"

	"github.com/spf13/cobra"

	"github.com/capmgr/capmgr/pkg/console/overview"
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
see docs/admin/teams.md#give-a-team-access-to-capmgr.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			leader, err := at.transportToLeader()
			if err != nil {
				return err
			}
			if _, err := leader.dialers(cmd.Context()); err != nil { // The page would show nothing but this error.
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
				file, err := writeRedirect(url)
				if err != nil {
					return fmt.Errorf("write a file for the browser, which --no-browser does not need: %w", err)
				}
				defer os.Remove(file)
				openBrowser(cmd.Context(), file)
			}
			return serveLocally(cmd.Context(), listener, key, leader)
		},
	}
	at.add(cmd.Flags())
	cmd.Flags().IntVar(&port, "port", 0, "local port (default: any)")
	cmd.Flags().BoolVar(&quiet, "no-browser", false, "do not open a browser")
	return cmd
}

// isExperiment reports whether a request comes from a button on the playground's own page. The cookie alone does not prove that,
// because a browser also sends it for pages on other ports of this machine.
func isExperiment(r *http.Request) bool {
	return r.Method == http.MethodPost && path.Dir(r.URL.Path)+"/" == overview.ExperimentsPath &&
		http.NewCrossOriginProtection().Check(r) == nil
}

// keyParameter is the query parameter that carries the page's access key.
const keyParameter = "key"

// serveLocally forwards requests to the manager until ctx is done. Other users of this machine can also reach the address, and
// would see the page with this user's permissions. The first request therefore has to present the key, which the browser then
// keeps as a cookie.
func serveLocally(ctx context.Context, listener net.Listener, key string, transport http.RoundTripper) error {
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return fmt.Errorf("serve the page: %w", err)
	}
	// Cookies are shared between all ports of a host, so the name includes the port. SameSiteStrictMode would not work, because
	// the browser would not send the cookie after the redirect from a file.
	//nolint:gosec // The cookie never leaves this machine, so it need not be secure.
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
		FlushInterval: -1, // Updates have to arrive at once.
		Rewrite:       func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "https", "capmgr" },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			w.Header().Set("Refresh", "2") // capmgr may be starting, so the browser tries again.
			http.Error(w, err.Error(), http.StatusBadGateway)
		},
	}
	server := &http.Server{
		ReadHeaderTimeout: 10 * time.Second,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Host != listener.Addr().String(): // This check keeps out other websites that use DNS rebinding.
				http.Error(w, "open the page at http://"+listener.Addr().String(), http.StatusForbidden)
			case r.Method != http.MethodGet && !isExperiment(r):
				http.Error(w, "the page changes nothing", http.StatusMethodNotAllowed)
			case subtle.ConstantTimeCompare([]byte(r.URL.Query().Get(keyParameter)), []byte(key)) == 1:
				http.SetCookie(w, &cookie)
				// The redirect keeps the key out of the browser's history.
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
