package version

import "testing"

func TestWithLinks(t *testing.T) {
	for _, c := range []struct{ version, text, want string }{
		{"1070ff0", "See docs/admin/security.md.", "See " + repository + "/blob/main/docs/admin/security.md."},
		{"1070ff0", "helm upgrade capmgr deploy/chart --wait", "helm upgrade capmgr deploy/chart --wait"},
		{"v1.2.3", "capmgr deploy/chart --wait", "capmgr oci://ghcr.io/capmgr/charts/capmgr --version 1.2.3 --wait"},
		{"v1.2.3", "-f deploy/chart/crds", "-f " + repository + "/releases/download/v1.2.3/capmgr-crds.yaml"},
		{"v1.2.3", "-f deploy/chart/crds/a.io_b.yaml", "-f https://raw.githubusercontent.com/capmgr/capmgr/v1.2.3/deploy/chart/crds/a.io_b.yaml"},
		{"v1.2.3", "deploy/eks/iam/a.json:7 (Tag)", repository + "/blob/v1.2.3/deploy/eks/iam/a.json#L7 (Tag)"},
		{"v1.2.3", "kubectl exec deploy/capmgr", "kubectl exec deploy/capmgr"},
	} {
		if got := withLinks(c.text, c.version); got != c.want {
			t.Errorf("%s: got %q, want %q", c.version, got, c.want)
		}
	}
}

func TestCloneCommand(t *testing.T) {
	for version, want := range map[string]string{"1070ff0": "git clone " + repository, "v1.2.3": "git clone --branch v1.2.3 " + repository} {
		if got := cloneCommand(version); got != want {
			t.Errorf("%s: got %q, want %q", version, got, want)
		}
	}
}
