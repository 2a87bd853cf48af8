package docs

import (
	"os"
	"slices"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// TestSecurityPageNamesEveryWrite compares the page with the manager's roles, including those that only some providers need.
func TestSecurityPageNamesEveryWrite(t *testing.T) {
	page := readFile(t, root+"/docs/admin/security.md")
	rules, roles := map[string][]rbacv1.PolicyRule{}, []string{"capmgr-karpenter", "capmgr-provisioning-requests"}
	for text := range strings.SplitSeq(readFile(t, root+"/deploy/capmgr.yaml"), "\n---\n") {
		var o struct {
			Metadata struct{ Name string }
			Rules    []rbacv1.PolicyRule
			RoleRef  rbacv1.RoleRef
			Subjects []rbacv1.Subject
		}
		if err := yaml.Unmarshal([]byte(text), &o); err != nil {
			t.Fatal(err)
		}
		rules[o.Metadata.Name] = append(rules[o.Metadata.Name], o.Rules...)
		if slices.ContainsFunc(o.Subjects, func(s rbacv1.Subject) bool { return s.Name == "capmgr" }) {
			roles = append(roles, o.RoleRef.Name)
		}
	}
	if !slices.Contains(roles, "capmgr-manager-write") {
		t.Fatalf("found only the roles %v", roles)
	}
	isWrite := func(verb string) bool { return verb != "get" && verb != "list" && verb != "watch" }
	// The page links to the list of these kinds.
	otherWorkloads := []string{"kubeflow.org", "jobset.x-k8s.io", "sparkoperator.k8s.io", "leaderworkerset.x-k8s.io", "trainer.kubeflow.org"}
	for _, role := range roles {
		for _, rule := range rules[role] {
			if !slices.ContainsFunc(rule.Verbs, isWrite) || slices.Contains(otherWorkloads, rule.APIGroups[0]) {
				continue
			}
			for _, resource := range rule.Resources {
				if !strings.Contains(page, "`"+resource+"`") {
					t.Errorf("the role %s may %v %s, which docs/admin/security.md does not mention", role, rule.Verbs, resource)
				}
			}
		}
	}
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
