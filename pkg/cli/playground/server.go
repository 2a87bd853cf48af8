package playground

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/console/advisor"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/snapshotfile"
)

// setUpPage connects the manager's web page to the playground. Its only user may see everything.
func (p *Session) setUpPage() {
	p.Page.Cluster, p.Page.Log = "playground", logging.New(logging.ErrorsOnly)
	p.Page.Now = func() time.Time { return p.last.Load().Now }
	p.Page.Ledger = p.ledger.Load
	p.Page.Playground = &web.Playground{
		Speed: p.Speed, Directory: p.Dir + string(filepath.Separator), Experiments: p.experiments, Run: p.runExperiment,
		IsExample: p.isExample, FilesError: func() error { return *p.filesError.Load() },
	}
	p.Page.WebhookError = func() string { return "" }
	p.Page.Viewer = func(*http.Request, []string) (overview.Viewer, error) {
		return overview.Administrator(), nil
	}
	p.Page.Advise = func(ctx context.Context, in overview.Input, gang snapshot.GangID) ([]overview.Change, error) {
		s := p.State()
		a := advisor.Advisor{
			Config:   s.Config,
			Now:      p.WallClock,
			Snapshot: func(time.Time) *simulate.ClusterSnapshot { return s },
		}
		return a.Advise(ctx, in, gang)
	}
}

// Serve listens on the loopback interface like a manager, and writes a kubeconfig for the other commands. A token keeps other
// users of the machine from reading the playground, which may contain a snapshot of a real cluster.
//
// The returned function stops the server, and waits for the simulations that its pages have started.
func (p *Session) Serve(ctx context.Context) (stop func(), _ error) {
	dir, err := addressDirectory()
	if err != nil {
		return nil, err
	}
	pair, err := manager.LocalCertificate()
	if err != nil {
		return nil, fmt.Errorf("make a certificate for the playground: %w", err)
	}
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("serve the playground: %w", err)
	}
	const name = "playground"
	token, c := rand.Text(), clientcmdapi.NewConfig()
	c.Clusters[name] = &clientcmdapi.Cluster{
		Server:                   "https://" + listener.Addr().String(),
		CertificateAuthorityData: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate[0]}),
	}
	c.AuthInfos[name] = &clientcmdapi.AuthInfo{Token: token}
	c.CurrentContext, c.Contexts[name] = name, &clientcmdapi.Context{Cluster: name, AuthInfo: name}
	path := filepath.Join(dir, fmt.Sprintf("%020d.kubeconfig", time.Now().UnixNano()))
	p.address = address{kubeconfig: path, hostPort: listener.Addr().String()}
	if err := clientcmd.WriteToFile(*c, path); err != nil {
		_ = listener.Close()
		return nil, fmt.Errorf("save the address of the playground: %w", err)
	}
	server := &http.Server{
		Handler:           p.handler(token),
		ReadHeaderTimeout: 10 * time.Second,
		TLSConfig:         &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS13},
	}
	go func() { _ = server.ServeTLS(listener, "", "") }() // It returns when the server is closed.
	return func() {
		_ = os.Remove(path) // If the file stays, commands find that nothing answers at its address.
		_ = server.Close()
		p.Page.Close()
	}, nil
}

// A request for one of these paths applies the files, because a command has to see those that were saved just before it.
const (
	filesPath    = "/files"
	snapshotPath = "/snapshot"
)

func (p *Session) handler(token string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", p.Page.Handler())
	mux.HandleFunc("GET "+filesPath, func(w http.ResponseWriter, _ *http.Request) {
		if err := p.Reload(); err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	mux.HandleFunc("GET "+snapshotPath, func(w http.ResponseWriter, _ *http.Request) {
		err := p.Reload()
		if err == nil {
			err = snapshotfile.WriteComplete(w, p.State(), manager.Scheme())
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusConflict)
		}
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+token)) != 1 {
			http.Error(w, "this is the playground of another user", http.StatusUnauthorized)
			return
		}
		mux.ServeHTTP(w, r)
	})
}
