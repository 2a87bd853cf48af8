package manager

import (
	"fmt"
	"net/http"
	"net/http/httptest"

	"k8s.io/apiserver/pkg/authentication/authenticator"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/apiserver/pkg/endpoints/filters/impersonation"
	"k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/capmgr/capmgr/pkg/console/web"
)

var errImpersonation = fmt.Errorf("%w: --as needs the verb impersonate on the user and its groups", web.ErrInvalid)

// impersonating authenticates requests, and honors the impersonation headers that --as sets. It uses the API server's own
// filter, so the sender needs the same permissions as with kubectl.
type impersonating struct {
	sender     authenticator.Request
	authorizer authorizer.Authorizer
}

// AuthenticateRequest returns the user that the sender of a request acts as.
func (i impersonating) AuthenticateRequest(r *http.Request) (*authenticator.Response, bool, error) {
	sender, ok, err := i.sender.AuthenticateRequest(r)
	if err != nil || !ok {
		return nil, false, err
	}
	actor, allowed := &authenticator.Response{}, false
	accept := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		actor.User, allowed = request.UserFrom(r.Context())
	})
	filtered := r.Clone(request.WithUser(r.Context(), sender.User)) // The filter removes the impersonation headers.
	impersonation.WithImpersonation(accept, i.authorizer, scheme.Codecs).ServeHTTP(httptest.NewRecorder(), filtered)
	if !allowed {
		return nil, false, errImpersonation
	}
	return actor, true, nil
}
