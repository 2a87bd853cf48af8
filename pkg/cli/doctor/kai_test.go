package doctor

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

func TestPartsOfKAI(t *testing.T) {
	for remedy, object := range map[string]client.Object{
		"capmgr migrate kai": newDeployment("binder", "ghcr.io/kai-scheduler/kai-scheduler/binder:v0.16.9",
			"--resource-reservation-namespace", "kai-resource-reservation"),
		"defaultQueue=default-queue": &queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: "default-queue"}},
	} {
		s := newSetup(t)
		s.objects["kai"], s.objects["other"] = object, newDeployment("binderhub", "jupyterhub/k8s-binderhub:1.0.0")
		if found := s.run(t).Findings; len(found) != 1 || !strings.Contains(found[0].Remedy, remedy) {
			t.Errorf("got %+v, want one finding with the remedy %q", found, remedy)
		}
	}
}
