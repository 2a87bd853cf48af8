package gcs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"k8s.io/client-go/util/cert"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/test/fakes/fakegcs"
)

// newCertificate writes a certificate for the name "head" with its own CA, and its key.
func newCertificate(t *testing.T) v1alpha1.RayTLS {
	t.Helper()
	chain, key, err := cert.GenerateSelfSignedCertKey("head", nil, nil)
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key")
	err = errors.Join(err, os.WriteFile(certFile, chain, 0o600), os.WriteFile(keyFile, key, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return v1alpha1.RayTLS{CAFile: certFile, CertFile: certFile, KeyFile: keyFile}
}

// TestTLSFiles checks each file of ray.tls with a head that accepts one client certificate.
func TestTLSFiles(t *testing.T) {
	right, other := newCertificate(t), newCertificate(t)
	pair, err := tls.LoadX509KeyPair(right.CertFile, right.KeyFile)
	if err != nil {
		t.Fatal(err)
	}
	head := fakegcs.Start(grpc.Creds(credentials.NewTLS(&tls.Config{
		Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12, ClientAuth: tls.RequireAnyClientCert,
		VerifyConnection: func(c tls.ConnectionState) error {
			if !c.PeerCertificates[0].Equal(pair.Leaf) {
				return x509.UnknownAuthorityError{}
			}
			return nil
		},
	})))
	defer head.Stop()
	for name, tc := range map[string]struct {
		files   v1alpha1.RayTLS
		answers bool
	}{
		"right files": {right, true},
		"other CA":    {v1alpha1.RayTLS{CAFile: other.CAFile, CertFile: right.CertFile, KeyFile: right.KeyFile}, false},
		"other key":   {v1alpha1.RayTLS{CAFile: right.CAFile, CertFile: other.CertFile, KeyFile: other.KeyFile}, false},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := NewMonitor(clusters{heads: []ray.Head{{TLS: true, Address: "head:6379"}}}, nil, &tc.files, nil)
			if err != nil {
				t.Fatal(err)
			}
			client, err := NewClient(m.targets()[0], head.Dial, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = client.Close() }()
			_, err = client.Status(t.Context())
			if (err == nil) != tc.answers {
				t.Errorf("got the error %v, want an answer: %v", err, tc.answers)
			}
		})
	}
}
