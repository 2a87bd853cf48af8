package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func (s *setup) add(t *testing.T, manifest string) {
	t.Helper()
	u := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(manifest), u); err != nil {
		t.Fatal(err)
	}
	s.objects[u.GetKind()+"/"+u.GetName()] = u
}

// severityOf returns the severity of the first finding with some words, or "" if there is none.
func (s *setup) severityOf(t *testing.T, words string) Severity {
	t.Helper()
	for _, f := range s.run(t).Findings {
		if strings.Contains(f.Message+f.Remedy, words) {
			return f.Severity
		}
	}
	return ""
}

func TestDriftedNodeWithAProtectedPod(t *testing.T) {
	for _, c := range []struct {
		age  time.Duration
		spec string
		want Severity
	}{{time.Hour, "", Info}, {200 * time.Hour, "", Warning}, {time.Hour, "terminationGracePeriod: 1h", ""}} {
		s := newSetup(t)
		s.addProtectedPod(v1alpha1.DoNotDisruptAnnotation)
		s.objects["node/old"].SetDeletionTimestamp(nil)
		s.add(t, fmt.Sprintf(`{apiVersion: karpenter.sh/v1, kind: NodeClaim, metadata: {name: a}, spec: {%s},
status: {nodeName: old, conditions: [{type: Drifted, status: "True", lastTransitionTime: %q}]}}`, c.spec, now.Add(-c.age).Format(time.RFC3339)))
		if got := s.severityOf(t, "has drifted"); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
