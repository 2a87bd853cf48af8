package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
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

func TestMistakesThatHurtLater(t *testing.T) {
	s := newSetup(t)
	s.config.Ray.Namespaces = []string{"visoin"}
	s.objects["queue/team-a"].SetAnnotations(map[string]string{v1alpha1.AllowedNamespacesAnnotation: "vision"})
	s.overview.Problems = []overview.Problem{{Class: overview.AtRisk, Cause: message.Spans{{Text: "chat may not get a lost pod back"}}}}
	for words, want := range map[string]Severity{"Add vision to ray.namespaces": Warning, "is in ray.namespaces": Info, "lost pod": Warning} {
		if got := s.severityOf(t, words); got != want {
			t.Errorf("%s: got %q, want %q", words, got, want)
		}
	}
}

func TestNewPermissionBeforeAnUpgrade(t *testing.T) {
	s := newSetup(t)
	s.denied, s.runsOtherVersion = "nodeclaims", true
	if got := s.severityOf(t, "may not list nodeclaims"); got != Info {
		t.Errorf("got %q", got)
	}
}

func TestAgentKeepsExiting(t *testing.T) {
	s := newSetup(t)
	s.add(t, `{apiVersion: v1, kind: Pod, metadata: {namespace: capmgr-system, name: agent, labels: {app.kubernetes.io/name: capmgr-agent}},
status: {containerStatuses: [{state: {waiting: {reason: CrashLoopBackOff}}}]}}`)
	if got := s.severityOf(t, "agent.runtimeClassName"); got != Warning {
		t.Errorf("got %q", got)
	}
}

func TestDisks(t *testing.T) {
	for size, want := range map[string]Severity{"20Gi": Warning, "80Gi": ""} {
		s := newSetup(t)
		s.add(t, `{apiVersion: v1, kind: Node, metadata: {name: a, labels: {eks.amazonaws.com/nodegroup: system}},
status: {capacity: {ephemeral-storage: `+size+`}}}`)
		s.add(t, `{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: cpu},
spec: {template: {spec: {nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}}}}}`)
		s.add(t, `{apiVersion: karpenter.k8s.aws/v1, kind: EC2NodeClass, metadata: {name: default},
spec: {blockDeviceMappings: [{ebs: {volumeSize: `+size+`}}]}}`)
		for _, words := range []string{"has disks of", "has a volume of"} {
			if got := s.severityOf(t, words); got != want {
				t.Errorf("%s %s: got %q", words, size, got)
			}
		}
	}
}
