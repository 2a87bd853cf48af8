package manager

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/apiserver/pkg/authentication/authenticator"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizer"
)

func TestImpersonation(t *testing.T) {
	i := impersonating{
		authenticator.RequestFunc(func(*http.Request) (*authenticator.Response, bool, error) {
			return &authenticator.Response{User: &user.DefaultInfo{Name: "lead"}}, true, nil
		}),
		authorizer.AuthorizerFunc(func(
			_ context.Context, a authorizer.Attributes,
		) (authorizer.Decision, string, error) {
			if a.GetUser().GetName() == "lead" && a.GetVerb() == "impersonate" && a.GetName() == "alice" {
				return authorizer.DecisionAllow, "", nil
			}
			return authorizer.DecisionNoOpinion, "", nil
		}),
	}
	for _, c := range []struct {
		header http.Header
		want   string // want is empty if the request is refused.
	}{
		{http.Header{}, "lead"},
		{http.Header{"Impersonate-User": {"alice"}}, "alice"},
		{http.Header{"Impersonate-User": {"bob"}}, ""},
		{http.Header{"Impersonate-User": {"alice"}, "Impersonate-Group": {"admins"}}, ""},
		{http.Header{"Impersonate-Group": {"admins"}}, ""},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ui/", http.NoBody)
		r.Header = c.header
		for range 2 { // a page that waits for events is authenticated again
			got := ""
			if response, ok, _ := i.AuthenticateRequest(r); ok {
				got = response.User.GetName()
			}
			if got != c.want {
				t.Errorf("%v: got user %q, want %q", c.header, got, c.want)
			}
		}
	}
}
