package gcs

import (
	"context"
	"sync"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// TokenReader gets the token that KubeRay made for a RayCluster.
type TokenReader func(context.Context, ray.Head) (string, error)

// Token is the token of a head, as credentials for each call. It is read for the first call, and again after the head
// has rejected it.
type Token struct {
	read func(context.Context) (string, error)

	mu    sync.Mutex
	value string // "": not read
}

// NewToken returns a token that read gets.
func NewToken(read func(context.Context) (string, error)) *Token { return &Token{read: read} }

// GetRequestMetadata returns the header with the token.
func (t *Token) GetRequestMetadata(ctx context.Context, _ ...string) (map[string]string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.value == "" {
		value, err := t.read(ctx)
		if err != nil {
			return nil, err
		}
		t.value = value
	}
	return map[string]string{"authorization": "Bearer " + t.value}, nil
}

// RequireTransportSecurity is false, because the heads of most RayClusters have no TLS.
func (*Token) RequireTransportSecurity() bool { return false }

// rejected makes the next call read the token again.
func (t *Token) rejected() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.value = ""
}
