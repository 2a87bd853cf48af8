package external_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/external"
)

func TestUnschedulablePods(t *testing.T) {
	group := cloud.GroupConfig{
		Name: "g5", External: &cloud.ExternalGroup{InstanceType: "g5.xlarge", Template: cloud.NodeTemplate{GPUs: 1}},
	}
	r := cloud.LaunchRequest{Group: group, Count: 1, Pods: []cloud.Pod{{Namespace: "ml", Name: "a", UID: "u"}}}
	p := external.UnschedulablePods{}
	ctx := t.Context()
	groups, err := p.Observe(ctx, []cloud.GroupConfig{group})
	if err != nil || len(groups) != 1 || groups[0].InstanceType != "g5.xlarge" ||
		groups[0].Template.GPUs != 1 || groups[0].Max < 1<<30 {
		t.Errorf("observe: got %+v and error %v, want the configured template without a maximum", groups, err)
	}
	if ids, err := p.Launch(ctx, r); !isPending(err) || len(ids) > 0 {
		t.Errorf("launch: got instances %v and error %v, want a pending launch", ids, err)
	}
	r.Pods[0].Deleted = true
	if _, err := p.Launch(ctx, r); !errors.Is(err, cloud.ErrStale) ||
		!strings.Contains(err.Error(), "pod ml/a was deleted") {
		t.Errorf("pod deleted: got error %v, want ErrStale", err)
	}
	r.Registered = []string{"node-1"}
	if ids, err := p.Launch(ctx, r); err != nil || len(ids) != 1 {
		t.Errorf("node registered: got instances %v and error %v, want the node", ids, err)
	}
	if err := p.Withdraw(ctx, r); err != nil {
		t.Error(err)
	}
	if err := p.Terminate(ctx, group, []string{"node-1"}); !errors.Is(err, cloud.ErrRejected) {
		t.Errorf("terminate a node: got error %v, want ErrRejected", err)
	}
}
