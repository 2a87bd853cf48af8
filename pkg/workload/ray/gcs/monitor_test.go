package gcs

import (
	"crypto/tls"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// clusters is a cache with some heads. It keeps the errors of those that cannot be polled.
type clusters struct {
	heads  []ray.Head
	errors map[string]error
}

func (c clusters) Heads() []ray.Head                      { return c.heads }
func (c clusters) SetHeadStatus(uid string, s HeadStatus) { c.errors[uid] = s.Err }

func TestTargets(t *testing.T) {
	cases := map[string]struct {
		head    ray.Head
		tls     *tls.Config
		token   bool
		wantErr string
	}{
		"no authentication": {ray.Head{}, nil, false, ""},
		"token of KubeRay":  {ray.Head{Authentication: ray.TokenOfKubeRay}, nil, true, ""},
		"Secret of a user": {ray.Head{Authentication: ray.TokenOfUser},
			nil, false, "remove authOptions.secretName"},
		"tlsOptions": {ray.Head{Authentication: ray.CertificateOfKubeRay},
			nil, false, "instead of tlsOptions"},
		"Kubernetes token": {ray.Head{Authentication: ray.KubernetesToken}, nil, false, "does not send its own"},
		"TLS":              {ray.Head{TLS: true}, &tls.Config{MinVersion: tls.VersionTLS12}, false, ""},
		"TLS and a token": {ray.Head{TLS: true, Authentication: ray.TokenOfKubeRay},
			&tls.Config{MinVersion: tls.VersionTLS12}, true, ""},
		"TLS is not configured": {ray.Head{TLS: true}, nil, false, "set ray.tls"},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			tc.head.UID = "uid"
			cache := clusters{[]ray.Head{tc.head}, map[string]error{}}
			m := &Monitor{cache: cache, tls: tc.tls}
			targets := m.targets()
			if err := cache.errors["uid"]; tc.wantErr != "" {
				if err == nil || !strings.Contains(Explain(err), tc.wantErr) || len(targets) > 0 {
					t.Errorf("got %d targets and error %v, want %q", len(targets), err, tc.wantErr)
				}
				return
			}
			if len(targets) != 1 || (targets[0].Token != nil) != tc.token || targets[0].TLS != tc.tls {
				t.Fatalf("got targets %+v", targets)
			}
			if again := m.targets(); again[0] != targets[0] {
				t.Error("the target has changed, so that the head would be connected to again")
			}
			m.cache = clusters{}
			m.targets()
			if len(m.tokens) > 0 {
				t.Error("the token of a deleted RayCluster is kept")
			}
		})
	}
}
