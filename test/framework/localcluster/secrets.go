package localcluster

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
)

// identities are the users as which the processes act. Each has its own name, so that managed fields and the API
// server's log tell them apart. All are administrators; tests of limited permissions use ServiceAccounts.
var identities = []string{
	"admin", "kube-controller-manager", "kube-scheduler", "kwok", "kuberay-operator",
	JobSet.name, LeaderWorkerSet.name, Trainer.name, MPI.name,
}

// secrets are the keys and tokens of one cluster. No other cluster accepts them.
type secrets struct {
	dir string
	// ca has the certificates that clients trust, in PEM format.
	ca     []byte
	tokens map[string]string
}

// newSecrets creates the API server's certificate, the key that signs ServiceAccount tokens, and a token for each
// identity, and writes them to dir. The certificate is valid for a year, so it outlasts a demo that is kept running.
func newSecrets(dir string) (*secrets, error) {
	// The chain ends with the certificate authority, so it also serves as the list of certificates to trust.
	chain, servingKey, err := cert.GenerateSelfSignedCertKey("127.0.0.1", nil, []string{"localhost", "kubernetes.default.svc"})
	if err != nil {
		return nil, fmt.Errorf("create the API server's certificate: %w", err)
	}
	signingKey, err := keyutil.MakeEllipticPrivateKeyPEM()
	if err != nil {
		return nil, fmt.Errorf("create the key for ServiceAccount tokens: %w", err)
	}
	s := &secrets{dir: dir, ca: chain, tokens: map[string]string{}}
	var tokenFile strings.Builder
	for uid, name := range identities {
		s.tokens[name] = rand.Text()
		fmt.Fprintf(&tokenFile, "%s,%s,%d,system:masters\n", s.tokens[name], name, uid)
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the folder for secrets: %w", err)
	}
	for name, content := range map[string][]byte{
		"ca.crt":              chain,
		"apiserver.crt":       chain,
		"apiserver.key":       servingKey,
		"service-account.key": signingKey,
		"tokens.csv":          []byte(tokenFile.String()),
	} {
		if err := os.WriteFile(s.file(name), content, 0o600); err != nil {
			return nil, fmt.Errorf("write a secret: %w", err)
		}
	}
	return s, nil
}

func (s *secrets) file(name string) string { return filepath.Join(s.dir, name) }
