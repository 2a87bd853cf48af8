package manager

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apiserver/pkg/authentication/authenticator"
	"k8s.io/apiserver/pkg/authentication/authenticatorfactory"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	"k8s.io/apiserver/pkg/server/dynamiccertificates"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/pkg/console/web"
)

// reviewer asks the API server who has sent a request, and what that user may see.
type reviewer struct {
	authenticator authenticator.Request
	authorizer    authorizer.Authorizer
}

func newReviewer(ctx context.Context, kube kubernetes.Interface) (*reviewer, error) {
	// The API server publishes its client CA in this ConfigMap, so that other programs can authenticate clients in the same way.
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

// reviewTTL is how long the API server's answers are cached. Even with the pauses between the updates of a page, revoked access
// ends within a minute.
const reviewTTL = 30 * time.Second

// sender returns the user who has sent a request.
func (a *reviewer) sender(r *http.Request) (user.Info, error) {
	// The request is cloned because the authenticator removes the token, and an event stream is authenticated repeatedly.
	client, ok, err := a.authenticator.AuthenticateRequest(r.Clone(r.Context()))
	if errors.Is(err, errImpersonation) {
		return nil, err
	}
	if isOutage(err) {
		return nil, errNoReview
	}
	if err != nil || !ok { // Invalid credentials also cause an error.
		return nil, web.ErrUnauthorized
	}
	return client.User, nil
}

// errNoReview omits its cause, because the sender is unknown. The authenticator has logged it.
var errNoReview = errors.New("capmgr cannot check your credentials, because the Kubernetes API server does not answer it: try again later")

// isOutage reports whether the review of a token has failed. The errors for a rejected token or certificate are neither network errors
// nor answers with an HTTP error status.
func isOutage(err error) bool {
	var ofAll utilerrors.Aggregate
	if errors.As(err, &ofAll) {
		return slices.ContainsFunc(ofAll.Errors(), isOutage)
	}
	return errors.As(err, new(net.Error)) || errors.As(err, new(apierrors.APIStatus))
}
