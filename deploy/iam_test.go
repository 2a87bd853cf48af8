package deploy_test

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/test/fakes/fakeaws/iam"
)

type statement iam.Statement

func statements(t *testing.T, path string) []statement {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	decoder := json.NewDecoder(strings.NewReader(string(data)))
	decoder.DisallowUnknownFields()
	var policy struct {
		Version   string
		Statement []statement
	}
	if err := decoder.Decode(&policy); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	if policy.Version != "2012-10-17" || len(policy.Statement) == 0 {
		t.Fatalf("%s has version %q and %d statements", path, policy.Version, len(policy.Statement))
	}
	return policy.Statement
}

// equals reports whether a statement requires that a condition key has this value. StringEqualsIfExists and
// ForAllValues:StringEquals do not count, because they allow requests without the key.
func (s *statement) equals(key, value string) bool {
	return slices.Equal(s.Condition["StringEquals"][key], iam.OneOrMore{value})
}

func (s *statement) mutates() bool {
	return slices.ContainsFunc(s.Action, func(action string) bool {
		_, name, _ := strings.Cut(action, ":")
		return !strings.HasPrefix(name, "Describe") && !strings.HasPrefix(name, "Get")
	})
}

// Only the launch policy allows capmgr to launch instances.
func TestActionsByPolicy(t *testing.T) {
	want := map[string][]string{
		"eks/iam/scale-policy.json": {"autoscaling:SetDesiredCapacity",
			"autoscaling:TerminateInstanceInAutoScalingGroup", "ec2:CreateTags"},
		"eks/iam/launch-policy.json": {"autoscaling:LaunchInstances",
			"ec2:CreateFleet", "ec2:CreateTags", "ec2:RunInstances", "iam:PassRole"},
	}
	for path, actions := range want {
		var got []string
		for _, s := range statements(t, path) {
			got = append(got, s.Action...)
		}
		slices.Sort(got)
		got = slices.Compact(got)
		if !slices.Equal(got, actions) {
			t.Errorf("%s allows %v, want %v", path, got, actions)
		}
	}
	for _, s := range statements(t, "eks/iam/read-policy.json") {
		if s.mutates() {
			t.Errorf("the read policy allows %v", s.Action)
		}
	}
}

// The policies allow exactly the calls that capmgr makes, and passing the node role, which a launch implies.
func TestPoliciesAllowCalls(t *testing.T) {
	want := append(awsCalls(t), "iam:PassRole")
	var allowed []string
	for _, policy := range []string{"read", "scale", "launch", "interruption"} {
		for _, s := range statements(t, "eks/iam/"+policy+"-policy.json") {
			allowed = append(allowed, s.Action...)
		}
	}
	slices.Sort(want)
	slices.Sort(allowed)
	if diff := cmp.Diff(want, slices.Compact(allowed)); diff != "" {
		t.Errorf("allowed actions (-want +got):\n%s", diff)
	}
}

// awsCalls returns the IAM actions of all operations that pkg/cloud/aws can call. That package reaches the SDK only
// through the interfaces in clients.go.
func awsCalls(t *testing.T) (calls []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "../pkg/cloud/aws/clients.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(file, func(n ast.Node) bool {
		methods, ok := n.(*ast.InterfaceType)
		if !ok {
			return true
		}
		for _, m := range methods.Methods.List {
			// The package of the input type, such as ec2.CreateTagsInput, has the name of the IAM service.
			input := m.Type.(*ast.FuncType).Params.List[1].Type.(*ast.StarExpr).X.(*ast.SelectorExpr)
			calls = append(calls, input.X.(*ast.Ident).Name+":"+m.Names[0].Name)
		}
		return false
	})
	return calls
}

// capmgr must not be able to tag Auto Scaling groups, because it could then give itself permissions for any group.
func TestPoliciesDenyTaggingGroups(t *testing.T) {
	for _, path := range files(t, "-policy.json") {
		for _, s := range statements(t, path) {
			for _, action := range s.Action {
				if strings.HasPrefix(action, "autoscaling:") && strings.Contains(action, "Tag") {
					t.Errorf("%s: %s allows %s", path, s.Sid, action)
				}
			}
		}
	}
}

func TestTrustPolicy(t *testing.T) {
	for _, s := range statements(t, "eks/iam/trust-policy.json") {
		if !s.equals("OIDC_PROVIDER:sub", "system:serviceaccount:capmgr-system:capmgr") ||
			!s.equals("OIDC_PROVIDER:aud", "sts.amazonaws.com") {
			t.Errorf("%s is trusted under %v", s.Sid, s.Condition)
		}
	}
	for _, s := range statements(t, "eks/iam/pod-identity-trust-policy.json") {
		const tag = "aws:RequestTag/"
		if !s.equals(tag+"eks-cluster-name", "CLUSTER_NAME") || !s.equals(tag+"kubernetes-namespace",
			"capmgr-system") || !s.equals(tag+"kubernetes-service-account", "capmgr") {
			t.Errorf("%s is trusted under %v with Pod Identity", s.Sid, s.Condition)
		}
	}
}
