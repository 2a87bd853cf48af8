package gcs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/util/guard"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Monitor polls the heads of all RayClusters and reports their status to a cache.
type Monitor struct {
	*Poller

	cache     Cache
	readToken TokenReader
	tls       *tls.Config       // If it is nil, heads that require a client certificate are not polled.
	tokens    map[string]*Token // The key is the UID of the RayCluster.
}

// Cache tells a Monitor which heads exist, and receives their statuses.
type Cache interface {
	// Heads returns the heads that can be polled.
	Heads() []ray.Head
	// SetHeadStatus is called with every new status of a head. uid identifies the RayCluster.
	SetHeadStatus(uid string, s HeadStatus)
}

// targetInterval is how often the monitor looks for new and deleted RayClusters.
const targetInterval = time.Second

// NewMonitor returns a monitor that does nothing until Start is called. config may be nil. polled is called after each poll and must
// not block.
func NewMonitor(cache Cache, readToken TokenReader, config *v1alpha1.RayTLS, polled func(error)) (*Monitor, error) {
	m := &Monitor{cache: cache, readToken: readToken, tokens: map[string]*Token{}}
	if config != nil {
		var err error
		if m.tls, err = loadTLS(config); err != nil {
			return nil, err
		}
	}
	m.Poller = NewPoller(Options{Polled: polled, Changed: func(uid string) {
		if s, ok := m.Last(uid); ok {
			cache.SetHeadStatus(uid, s)
		}
	}})
	return m, nil
}

func loadTLS(t *v1alpha1.RayTLS) (*tls.Config, error) {
	ca, err := os.ReadFile(t.CAFile)
	if err != nil {
		return nil, fmt.Errorf("ray.tls.caFile: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("ray.tls.caFile: %s contains no PEM certificate", t.CAFile)
	}
	pair, err := tls.LoadX509KeyPair(t.CertFile, t.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("ray.tls.certFile, keyFile: %w", err)
	}
	return &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}, nil
}

// Start polls until ctx is done.
func (m *Monitor) Start(ctx context.Context) error {
	stopped := make(chan error, 1)
	go func() { stopped <- m.Poller.Start(ctx) }()
	ticker := time.NewTicker(targetInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return <-stopped
		case <-ticker.C:
			guard.Do("find Ray heads", func() { m.Watch(m.targets()) })
		}
	}
}

// NeedLeaderElection returns false. Standbys poll too, so that a new leader already knows the status of all heads.
func (m *Monitor) NeedLeaderElection() bool { return false }

// targets returns the heads for which credentials are available. For each other head, it reports the error to the cache.
func (m *Monitor) targets() []Target {
	var targets []Target
	tokens := map[string]*Token{}
	for _, head := range m.cache.Heads() {
		t, err := m.target(head)
		if err != nil {
			m.cache.SetHeadStatus(head.UID, HeadStatus{Err: err, Failed: time.Unix(0, 0)})
			continue
		}
		tokens[head.UID] = t.Token
		targets = append(targets, t)
	}
	m.tokens = tokens
	return targets
}

// target returns a head with the credentials it requires.
func (m *Monitor) target(head ray.Head) (Target, error) {
	t := Target{UID: head.UID, Name: head.Namespace + "/" + head.Name, Address: head.Address, Dashboard: head.Dashboard}
	if head.TLS {
		if m.tls == nil {
			return t, NoCredentials("the head requires a client certificate; set ray.tls in the configuration")
		}
		t.TLS = m.tls
	}
	switch head.Authentication {
	case ray.TokenOfKubeRay:
		t.Token = m.tokens[head.UID]
		if t.Token == nil {
			t.Token = NewToken(func(ctx context.Context) (string, error) { return m.readToken(ctx, head) })
		}
	case ray.TokenOfUser:
		return t, NoCredentials("capmgr may only read tokens of KubeRay; remove authOptions.secretName")
	case ray.CertificateOfKubeRay:
		return t, NoCredentials("KubeRay makes the certificates of this RayCluster, and capmgr may not read Secrets; " +
			"set RAY_USE_TLS instead of tlsOptions, " +
			"with certificates that ray.tls of the configuration trusts")
	case ray.KubernetesToken:
		// capmgr's own token gives access to the whole cluster, and the head runs a user's program.
		return t, NoCredentials("the head requires a Kubernetes token, and capmgr does not send its own")
	}
	return t, nil
}
