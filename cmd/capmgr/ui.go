package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apiserver/pkg/authentication/authenticator"
	"k8s.io/apiserver/pkg/authentication/authenticatorfactory"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	"k8s.io/apiserver/pkg/server/dynamiccertificates"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/console/access"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/web"
	"github.com/capmgr/capmgr/pkg/manager/loop"
	"github.com/capmgr/capmgr/pkg/manager/webhook"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// uiServer serves /ui on the leader. The others do not listen, so that clients find the leader.
type uiServer struct {
	web.Server
	address  string
	rc       *rest.Config
	config   *v1alpha1.Config
	reviewer *reviewer                        // since Start
	access   *access.Reviewer                 // likewise
	snapshot func() *simulate.ClusterSnapshot // of the present state
}

// newUIServer returns the server for an address; "0" disables it.
func newUIServer(address string, rc *rest.Config, config *v1alpha1.Config) *uiServer {
	u := &uiServer{address: address, rc: rc, config: config}
	u.Now, u.Cluster = time.Now, config.AWS.ClusterName
	return u
}

// add adds the server to a manager. certificate is the webhook's certificate, or nil if there is no webhook.
func (u *uiServer) add(mgr ctrl.Manager, scheduling *loop.Loop, certificate *webhook.Certificate) error {
	if u.address == "0" {
		return nil
	}
	u.Log = mgr.GetLogger().WithName("ui")
	u.WebhookError = func() string {
		if certificate == nil {
			return ""
		}
		if err := certificate.Check(time.Now()); err != nil {
			return err.Error()
		}
		return ""
	}
	scheduling.Observe = u.Record
	return mgr.Add(u)
}

// Start serves until ctx is done.
func (u *uiServer) Start(ctx context.Context) error {
	kube, err := newKubernetesClient(u.rc)
	if err != nil {
		return err
	}
	reviewer, err := newReviewer(ctx, kube)
	if err != nil {
		return err
	}
	u.reviewer, u.Viewer, u.Try = reviewer, u.viewer, u.try
	u.access = access.New(ctx, kube, reviewer.authorizer, u.Log)
	_, pair, err := localCertificate()
	if err != nil {
		return fmt.Errorf("make a certificate for /ui: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", u.Handler())
	mux.HandleFunc("POST "+awsAccessPath, u.serveAWSAccess)
	server := &http.Server{
		Addr:              u.address,
		Handler:           mux,
		ReadHeaderTimeout: 10 * time.Second,
		// Clients are recognized by a certificate or a token of the API server.
		TLSConfig: &tls.Config{
			Certificates: []tls.Certificate{pair},
			ClientAuth:   tls.RequestClientCert,
			MinVersion:   tls.VersionTLS13,
		},
	}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })() // pages wait for events: nothing would end by itself
	if err := server.ListenAndServeTLS("", ""); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve /ui: %w", err)
	}
	return nil
}

// localCertificate returns a self-signed certificate for this machine.
func localCertificate() (pem []byte, pair tls.Certificate, err error) {
	pem, key, err := cert.GenerateSelfSignedCertKey("localhost", []net.IP{net.IPv4(127, 0, 0, 1)}, nil)
	if err == nil {
		pair, err = tls.X509KeyPair(pem, key)
	}
	return pem, pair, err
}

// reviewer asks the API server who sends a request, and what they may see.
type reviewer struct {
	authenticator authenticator.Request
	authorizer    authorizer.Authorizer
}

func newReviewer(ctx context.Context, kube kubernetes.Interface) (*reviewer, error) {
	// The API server publishes the CA of client certificates there, for programs that authenticate as it does.
	ca, err := dynamiccertificates.NewDynamicCAFromConfigMapController("client-ca",
		"kube-system", "extension-apiserver-authentication", "client-ca-file", kube)
	if err != nil {
		return nil, fmt.Errorf("read the CA of clients: %w", err)
	}
	go ca.Run(ctx, 1)
	retry := &wait.Backoff{Duration: 500 * time.Millisecond, Factor: 1.5, Jitter: 0.2, Steps: 5}
	authentication, _, err := authenticatorfactory.DelegatingAuthenticatorConfig{
		TokenAccessReviewClient:            kube.AuthenticationV1(),
		TokenAccessReviewTimeout:           10 * time.Second,
		WebhookRetryBackoff:                retry,
		CacheTTL:                           reviewTTL,
		ClientCertificateCAContentProvider: ca,
	}.New()
	if err != nil {
		return nil, fmt.Errorf("set up authentication: %w", err)
	}
	authorization, err := authorizerfactory.DelegatingAuthorizerConfig{
		SubjectAccessReviewClient: kube.AuthorizationV1(),
		AllowCacheTTL:             reviewTTL,
		DenyCacheTTL:              reviewTTL,
		WebhookRetryBackoff:       retry,
	}.New()
	if err != nil {
		return nil, fmt.Errorf("set up authorization: %w", err)
	}
	return &reviewer{impersonating{authentication, authorization}, authorization}, nil
}

// reviewTTL is how long answers of the API server are kept. With the pauses between the updates of a page, access that
// was taken away ends within a minute.
const reviewTTL = 30 * time.Second

// sender returns who sends a request.
func (a *reviewer) sender(r *http.Request) (user.Info, error) {
	// The authenticator removes the token, and a page that waits for events is authenticated again.
	client, ok, err := a.authenticator.AuthenticateRequest(r.Clone(r.Context()))
	if errors.Is(err, errImpersonation) {
		return nil, err
	}
	if err != nil || !ok { // invalid credentials also cause an error
		return nil, web.ErrUnauthorized
	}
	return client.User, nil
}

// viewer returns what the sender of a request may see.
func (u *uiServer) viewer(r *http.Request, namespaces []string) (overview.Viewer, error) {
	who, err := u.reviewer.sender(r)
	if err != nil {
		return overview.Viewer{}, err
	}
	named := []string{r.Header.Get(cli.NamespaceHeader), r.PathValue("namespace"), r.URL.Query().Get("namespace")}
	return u.access.Viewer(r.Context(), who, namespaces, named)
}
