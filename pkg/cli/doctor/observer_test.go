package doctor

import (
	"maps"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestObserver(t *testing.T) {
	s := newSetup(t)
	maps.DeleteFunc(s.objects, func(name string, _ client.Object) bool { return !strings.HasPrefix(name, "crd/") })
	observer := newDeployment("capmgr", "registry.example.com/any-name", "run", "--observe-only")
	observer.Namespace = "capmgr-system"
	s.objects["deployment/capmgr"] = observer

	s.denied = "secrets"
	if report := s.run(t); !report.OK() || len(report.Findings) != 1 || report.Findings[0].Check != "observer" {
		t.Errorf("findings for an observer without mistakes: %+v", report.Findings)
	}
	for _, s.denied = range []string{"pods", "configmaps", "leases", "tokenreviews"} {
		if report := s.run(t); report.OK() {
			t.Errorf("an observer without access to %s passes all checks", s.denied)
		}
	}
}
