package plan_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var deployment = snapshot.ObjectRef{APIVersion: "apps/v1", Kind: "Deployment", Namespace: "ml", Name: "web", UID: "d"}

// podOfDeployment returns the status of a pod of the Deployment.
func podOfDeployment(pod string, reason plan.Reason) *plan.Status {
	return &plan.Status{
		Gang:       snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Namespace: "ml", Name: pod, UID: pod},
		Controller: deployment,
		Queue:      "q", Reason: reason, Message: message.Plain("message of " + pod),
	}
}

func TestForControllers(t *testing.T) {
	provisional := podOfDeployment("p", plan.NoNodeFits)
	provisional.Provisional = true
	cases := map[string]struct {
		pods        []*plan.Status
		want        string
		provisional bool
	}{
		"all pods run": {
			[]*plan.Status{podOfDeployment("a", plan.Running), podOfDeployment("b", plan.Running)},
			"Running: 2 of 2 pods run.", false,
		},
		"one pod is pending": {
			[]*plan.Status{podOfDeployment("a", plan.Running), podOfDeployment("b", plan.WaitingForQuota)},
			"WaitingForQuota: 1 of 2 pods run; b: message of b.", false,
		},
		"the most common reason is reported": {
			[]*plan.Status{
				podOfDeployment("c", plan.WaitingForQuota), podOfDeployment("a", plan.BindRejected),
				podOfDeployment("b", plan.WaitingForQuota),
			}, "WaitingForQuota: 0 of 3 pods run; b and 1 more: message of b.", false,
		},
		"a tie is decided by name": {
			[]*plan.Status{podOfDeployment("a", plan.WaitingForQuota), podOfDeployment("b", plan.NoNodeFits)},
			"NoNodeFits: 0 of 2 pods run; b: message of b.", false,
		},
		"only a provisional status": {[]*plan.Status{podOfDeployment("a", plan.Running), provisional},
			"Running: 1 of 2 pods run.", true},
		"a provisional status is counted": {[]*plan.Status{provisional, podOfDeployment("b", plan.BindRejected)},
			"BindRejected: 0 of 2 pods run; b: message of b.", false},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			all := plan.ForControllers(append(tc.pods, &plan.Status{Gang: serve, Reason: plan.Running}))
			if len(all) != 1 {
				t.Fatalf("got %d statuses, want only the Deployment's", len(all))
			}
			got := all[0]
			diff := cmp.Diff([]any{tc.want, deployment, tc.provisional},
				[]any{got.Sentence(), got.Gang, got.Provisional})
			if diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			if objects := got.Objects(); len(objects) != 1 || objects[0] != deployment || got.Queue != "q" {
				t.Errorf("got objects %v and queue %s, want those of the Deployment", objects, got.Queue)
			}
		})
	}
}
