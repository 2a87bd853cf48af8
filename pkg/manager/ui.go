package manager

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/access"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/manager/loop"
	"github.com/capmgr/capmgr/pkg/manager/webhook"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/util/kube"
	"github.com/capmgr/capmgr/pkg/util/version"
)

// uiServer serves /ui on the leader. Standbys do not listen at all, which is how clients find the leader.
type uiServer struct {
	web.Server
	address string
	routes  http.ServeMux
	rc      *rest.Config
	config  *v1alpha1.Config
	// reviewer and access are set by Start.
	reviewer *reviewer
	access   *access.Reviewer
	// snapshot returns the current state of the cluster.
	snapshot func() *simulate.ClusterSnapshot

	checkCloudAccess func(context.Context) any
}

func newUIServer(o Options, rc *rest.Config, config *v1alpha1.Config) *uiServer {
	u := &uiServer{address: o.UIAddress, rc: rc, config: config, checkCloudAccess: o.CheckCloudAccess}
	u.Now, u.Cluster = time.Now, config.AWS.ClusterName
	u.routes.HandleFunc("POST "+VersionPath, u.forDoctor(func(context.Context) any { return version.Get() }))
	return u
}

// add adds the server to a manager, unless it is turned off. The role of the replica sets its routes.
func (u *uiServer) add(mgr ctrl.Manager, recorder *ledger.Recorder) error {
	u.Log, u.Ledger = mgr.GetLogger().WithName("ui"), recorder.Ledger
	if u.address == "0" {
		return nil
	}
	return mgr.Add(u)
}

// showScheduling serves all pages and feeds them with the cycles of the scheduling loop. certificate is nil if there is no webhook.
func (u *uiServer) showScheduling(scheduling *loop.Loop, certificate *webhook.Certificate) {
	if u.address == "0" {
		return
	}
	u.WebhookError = func() string {
		if certificate == nil {
			return ""
		}
		if err := certificate.Check(time.Now()); err != nil {
			return err.Error()
		}
		return ""
	}
	scheduling.Observe, u.Try = u.Record, u.try
	u.routes.Handle("/", u.Handler())
	u.routes.HandleFunc("POST "+AWSAccessPath, u.forDoctor(u.checkCloudAccess))
}

// Start serves until ctx is done.
func (u *uiServer) Start(ctx context.Context) error {
	clientset, err := kube.NewClientset(u.rc)
	if err != nil {
		return err
	}
	reviewer, err := newReviewer(ctx, clientset)
	if err != nil {
		return err
	}
	u.reviewer, u.Viewer = reviewer, u.viewer
	u.access = access.New(ctx, clientset, reviewer.authorizer, u.Log)
	pair, err := LocalCertificate()
	if err != nil {
		return fmt.Errorf("make a certificate for /ui: %w", err)
	}
	server := &http.Server{
		Addr:              u.address,
		Handler:           &u.routes,
		ReadHeaderTimeout: 10 * time.Second,
		// Clients authenticate with a certificate or token that the API server accepts.
		TLSConfig: &tls.Config{
			Certificates: []tls.Certificate{pair},
			ClientAuth:   tls.RequestClientCert,
			MinVersion:   tls.VersionTLS13,
		},
	}
	defer u.Close()
	defer context.AfterFunc(ctx, func() { _ = server.Close() })() // Event streams never end, so a graceful shutdown would hang.
	if err := server.ListenAndServeTLS("", ""); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve /ui: %w", err)
	}
	return nil
}

// LocalCertificate returns a self-signed certificate for this machine. It is generated only once, because that takes up to a second.
var LocalCertificate = sync.OnceValues(func() (tls.Certificate, error) {
	chain, key, err := cert.GenerateSelfSignedCertKey("localhost", []net.IP{net.IPv4(127, 0, 0, 1)}, nil)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(chain, key)
})

// viewer returns what the sender of a request may see.
func (u *uiServer) viewer(r *http.Request, namespaces []string) (overview.Viewer, error) {
	who, err := u.reviewer.sender(r)
	if err != nil {
		return overview.Viewer{}, err
	}
	named := []string{r.Header.Get(overview.NamespaceHeader), r.PathValue("namespace"), r.URL.Query().Get("namespace")}
	return u.access.Viewer(r.Context(), who, namespaces, named)
}
