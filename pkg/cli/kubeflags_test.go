package cli

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/pkg/util/kube"
)

var (
	requestFlags = []string{"--as=alice", "--as-uid=7", "--as-group=ml", "--as-group=ops", "--as-user-extra=a=b",
		"--request-timeout=3s"}
	alice = rest.ImpersonationConfig{
		UserName: "alice", UID: "7", Groups: []string{"ml", "ops"}, Extra: map[string][]string{"a": {"b"}},
	}
)

const twoContexts = `
current-context: first
clusters:
- {name: first, cluster: {server: "https://first.invalid"}}
- {name: second, cluster: {server: "https://second.invalid"}}
contexts:
- {name: first, context: {cluster: first, namespace: team-a}}
- {name: second, context: {cluster: second}}
`

// useKubeconfig makes a kubeconfig the only source of a connection, even if the test runs in a pod.
func useKubeconfig(t *testing.T, content string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", path)
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
}

func parseKubeFlags(t *testing.T, args ...string) (*cobra.Command, *kubeFlags) {
	t.Helper()
	cmd, flags := &cobra.Command{}, newKubeFlags()
	flags.addTo(cmd.Flags())
	if err := cmd.ParseFlags(args); err != nil {
		t.Fatal(err)
	}
	return cmd, flags
}

func checkRequestFlags(t *testing.T, rc *rest.Config) {
	t.Helper()
	if rc.Timeout != 3*time.Second {
		t.Errorf("got timeout %s, want 3s", rc.Timeout)
	}
	if diff := cmp.Diff(alice, rc.Impersonate); diff != "" {
		t.Errorf("impersonation (-want +got):\n%s", diff)
	}
}

func TestClusterOf(t *testing.T) {
	useKubeconfig(t, twoContexts)
	cmd, _ := parseKubeFlags(t, append([]string{"--context=second"}, requestFlags...)...)
	rc, err := ClusterOf(cmd)
	if err != nil {
		t.Fatal(err)
	}
	if want := "https://second.invalid"; rc.Host != want {
		t.Errorf("got server %s, want %s", rc.Host, want)
	}
	checkRequestFlags(t, rc)
}

func TestNoDefaultServer(t *testing.T) {
	useKubeconfig(t, "")
	for _, args := range [][]string{nil, requestFlags} {
		cmd, _ := parseKubeFlags(t, args...)
		if _, err := ClusterOf(cmd); err == nil || err.Error() != kube.ErrNoServer().Error() {
			t.Errorf("%q: got error %v, want %v", args, err, kube.ErrNoServer())
		}
	}
}

func TestUserNamespace(t *testing.T) {
	useKubeconfig(t, twoContexts)
	for arg, want := range map[string]string{
		"--context=first":              "team-a",
		"--context=second":             "default",
		"-n=team-b":                    "team-b",
		"--namespace=namespace/team-b": "team-b",
	} {
		if _, flags := parseKubeFlags(t, arg); flags.userNamespace() != want {
			t.Errorf("%s: got namespace %s, want %s", arg, flags.userNamespace(), want)
		}
	}
}

// In a pod, client-go returns the configuration of the service account, which ignores these flags.
func TestFlagsInPod(t *testing.T) {
	_, flags := parseKubeFlags(t, requestFlags...)
	rc := &rest.Config{}
	if err := flags.applyRequestFlags(rc); err != nil {
		t.Fatal(err)
	}
	checkRequestFlags(t, rc)

	_, flags = parseKubeFlags(t, "--as-group=ml")
	if err := flags.applyRequestFlags(&rest.Config{}); err == nil {
		t.Error("a group without a user: got no error")
	}
}
