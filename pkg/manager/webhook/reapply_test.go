package webhook

import (
	"fmt"
	"path"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/yaml"
)

func TestKeepWorkerGroups(t *testing.T) {
	const (
		shrunk   = `capmgr.io/desired-replicas: w=4, capmgr.io/workers: '{"w":{"replicas":2}}'`
		declared = `capmgr.io/desired-replicas: w=4, capmgr.io/workers: '{"w":{"replicas":2,"declared":true}}'`
		limited  = `capmgr.io/desired-max-replicas: w=9, capmgr.io/workers: '{"w":{"maxReplicas":3}}'`
		applied  = `, kubectl.kubernetes.io/last-applied-configuration: '{"metadata":{"annotations":{"capmgr.io/desired-replicas":"w=4"}}}'`
	)
	cluster := func(annotations, group string) []byte {
		data, err := yaml.YAMLToJSON(fmt.Appendf(nil,
			"{metadata: {annotations: {%s}}, spec: {enableInTreeAutoscaling: %t, workerGroupSpecs: [{groupName: w, %s}]}}",
			annotations, annotations == limited, group))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	for name, c := range map[string]struct {
		stored, applied []byte
		want            string
	}{
		"the same manifest": {cluster(shrunk, "replicas: 2"), cluster(shrunk, "replicas: 4"), "replicas=2"},
		"workers are leaving": {cluster(shrunk, "replicas: 2, scaleStrategy: {workersToDelete: [a]}"), cluster(shrunk, "replicas: 4"),
			"replicas=2 scaleStrategy=map[workersToDelete:[a]]"},
		"another number":        {cluster(shrunk, "replicas: 2"), cluster(shrunk, "replicas: 5"), ""},
		"scaled to zero":        {cluster(shrunk, "replicas: 2"), cluster(shrunk, "replicas: 0"), ""},
		"a higher minimum":      {cluster(shrunk, "replicas: 2"), cluster(shrunk, "replicas: 4, minReplicas: 3"), ""},
		"changed by another":    {cluster(shrunk, "replicas: 1"), cluster(shrunk, "replicas: 4"), ""},
		"released":              {cluster(shrunk, "replicas: 2"), cluster("", "replicas: 4"), ""},
		"omitted":               {cluster(declared, "replicas: 2"), cluster(declared, "replicas: 0"), "replicas=2"},
		"omitted from now on":   {cluster(shrunk, "replicas: 2"), cluster(shrunk+applied, "replicas: 0"), "replicas=2"},
		"omitted, not resized":  {cluster("", "replicas: 4"), cluster("capmgr.io/desired-replicas: w=4"+applied, "replicas: 0"), "replicas=4"},
		"an invalid annotation": {cluster("", "replicas: 4"), cluster("capmgr.io/desired-replicas: four"+applied, "replicas: 0"), ""},
		"the same maximum":      {cluster(limited, "maxReplicas: 3"), cluster(limited, "maxReplicas: 9"), "maxReplicas=3"},
		"another maximum":       {cluster(limited, "maxReplicas: 3"), cluster(limited, "maxReplicas: 8"), ""},
		"Ray's autoscaler":      {cluster(limited, "maxReplicas: 3, replicas: 2"), cluster(limited, "maxReplicas: 3, replicas: 0"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			var r admission.Request
			r.OldObject.Raw, r.Object.Raw = c.stored, c.applied
			response := KeepWorkerGroups().Handle(t.Context(), r)
			var changes []string
			for _, p := range response.Patches {
				changes = append(changes, fmt.Sprintf("%s=%v", path.Base(p.Path), p.Value))
			}
			if got := strings.Join(changes, " "); got != c.want || !response.Allowed {
				t.Errorf("got %q, want %q; allowed: %t", got, c.want, response.Allowed)
			}
		})
	}
}
