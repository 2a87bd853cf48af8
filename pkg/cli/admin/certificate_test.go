package admin

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// TestCertificateNames checks the effect of the settings webhook.service and webhook.hosts.
func TestCertificateNames(t *testing.T) {
	written := make(chan *corev1.Secret, 1)
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			body, _ := io.ReadAll(r.Body)
			secret := &corev1.Secret{}
			if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, secret); err != nil {
				t.Error(err)
			}
			written <- secret
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"metadata": {"name": "capmgr-webhook"}}`) // as the chart installs it, without data
	}))
	defer api.Close()
	config, kubeconfig := filepath.Join(t.TempDir(), "config"), filepath.Join(t.TempDir(), "kubeconfig")
	for path, text := range map[string]string{
		config: `{apiVersion: config.capmgr.io/v1alpha1, kind: CapacityManagerConfiguration,
			leaderElection: {namespace: gpus}, webhook: {service: admission, hosts: [capmgr.example.com]}}`,
		kubeconfig: `{current-context: c, contexts: [{name: c, context: {cluster: c}}],
			clusters: [{name: c, cluster: {server: "` + api.URL + `"}}]}`,
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := newCertificateCommand()
	cmd.SetOut(io.Discard)
	cmd.SetArgs([]string{"--config", config, "--kubeconfig", kubeconfig})
	if err := cmd.ExecuteContext(t.Context()); err != nil || len(written) == 0 {
		t.Fatalf("got error %v and %d updates of the Secret, want one", err, len(written))
	}
	block, _ := pem.Decode((<-written).Data[corev1.TLSCertKey])
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]bool{
		"admission.gpus.svc": true, "capmgr.example.com": true, v1alpha1.DefaultWebhookService + ".gpus.svc": false,
	} {
		if err := certificate.VerifyHostname(host); (err == nil) != want {
			t.Errorf("verify %s: got error %v, want valid: %t", host, err, want)
		}
	}
}
