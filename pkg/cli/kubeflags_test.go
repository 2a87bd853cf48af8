package cli

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/rest"
)

// TestFlagsInPod applies the flags to a configuration that, like that of a service account, has none of them.
func TestFlagsInPod(t *testing.T) {
	apply := func(args ...string) (*rest.Config, error) {
		flags, rc := &kubeFlags{}, &rest.Config{}
		if err := flags.flagSet().Parse(args); err != nil {
			t.Fatal(err)
		}
		return rc, flags.apply(rc)
	}
	rc, err := apply("--as=alice", "--as-uid=7", "--as-group=ml", "--as-user-extra=a=b", "--request-timeout=3s")
	if err != nil || rc.Timeout != 3*time.Second {
		t.Fatalf("got timeout %s and error %v, want 3s", rc.Timeout, err)
	}
	want := rest.ImpersonationConfig{
		UserName: "alice", UID: "7", Groups: []string{"ml"}, Extra: map[string][]string{"a": {"b"}},
	}
	if diff := cmp.Diff(want, rc.Impersonate); diff != "" {
		t.Errorf("impersonation (-want +got):\n%s", diff)
	}
	if _, err := apply("--as-group=ml"); err == nil {
		t.Error("a group without a user: got no error")
	}
}
