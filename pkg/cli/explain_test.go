package cli

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

func TestStateOfCapacityRequest(t *testing.T) {
	is := func(kind, reason, message string) metav1.Condition {
		return metav1.Condition{Type: kind, Status: metav1.ConditionTrue, Reason: reason, Message: message}
	}
	for want, conditions := range map[string][]metav1.Condition{
		"Launching: g5: 1 of 2 nodes have registered": nil,
		"Provisioned: 2 instances exist": {
			is(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, "2 instances exist"),
		},
		"Released: the workload no longer exists": {
			is(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, "2 instances exist"),
			is(v1alpha1.ConditionReady, v1alpha1.ReasonNodesUsable, "2 nodes are ready"),
			is(v1alpha1.ConditionReleased, v1alpha1.ReasonNotNeeded, "the workload no longer exists"),
		},
		"Failed: ProvisionTimeout, 1 of 2 launched": {
			is(v1alpha1.ConditionFailed, v1alpha1.ReasonProvisionTimeout, "late"),
		},
	} {
		r := &v1alpha1.CapacityRequest{
			Spec: v1alpha1.CapacityRequestSpec{Nodes: []v1alpha1.NodeRequest{{NodeGroup: "g5", Count: 2}}},
			Status: v1alpha1.CapacityRequestStatus{Conditions: conditions,
				Nodes: []v1alpha1.NodeStatus{
					{NodeGroup: "g5", Instances: []string{"n1"}, Message: "1 of 2 nodes have registered"},
				}},
		}
		if got := stateOf(r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestStatusFitsTerminal(t *testing.T) {
	var out strings.Builder
	status := plan.Status{Reason: plan.NoNodeFits, Message: message.Plain("needs 2 GPUs").And("pod/ml/serve is not evicted: same priority")}
	printStatus(&out, status, time.Time{}, 50)
	const want = `
  NoNodeFits       needs 2 GPUs;
                   pod/ml/serve is not evicted:
                     same priority.
`
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%s\nwant%s", &out, want)
	}
}

func TestPodStatusHasOneSentencePerLine(t *testing.T) {
	var out strings.Builder
	paragraph := fromCondition("needs 1.5 CPUs; none is free. Starts when job/ml/a ends. Request less.")
	printStatus(&out, plan.Status{Reason: plan.NoNodeFits, Message: paragraph}, time.Time{}, 0)
	const want = `
  NoNodeFits       needs 1.5 CPUs; none is free.
                   Starts when job/ml/a ends.
                   Request less.
`
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%s\nwant%s", &out, want)
	}
}

func TestEveryPartHasOneSentencePerLine(t *testing.T) {
	var out strings.Builder
	printStatus(&out, plan.Status{
		Reason:     plan.NoNodeFits,
		Message:    message.Plain("it needs 2 GPUs. 1 is free"),
		NextAction: message.Plain("It waits. capmgr buys no nodes for it"),
		Advice:     message.Plain("Request less. An administrator can raise limits.maxNodes"),
	}, time.Time{}, 0)
	const want = `
  NoNodeFits       it needs 2 GPUs.
                   1 is free.
  What comes next  It waits.
                   capmgr buys no nodes for it.
  What you can do  Request less.
                   An administrator can raise limits.maxNodes.
`
	if !strings.HasSuffix(out.String(), want) {
		t.Errorf("got\n%s\nwant%s", &out, want)
	}
}

// The last sentence about what comes next need not be about the start.
func TestEstimateHasItsOwnSentence(t *testing.T) {
	now, next := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC), "It tries to preempt on Jan 8 at the latest (reclaimTimeout)"
	for want, status := range map[string]plan.Status{
		"It is expected to start in 4h.\n":           {Reason: plan.NoNodeFits, ETA: now.Add(4 * time.Hour)},
		"It was expected to start 1m ago.\n":         {Reason: plan.NoNodeFits, ETA: now.Add(-time.Minute)},
		"Its next pod is expected to start in 4m.\n": {Reason: plan.Running, ETA: now.Add(4 * time.Minute)},
		"The next attempt is in 3m.\n":               {Reason: plan.BackingOff, ETA: now.Add(3 * time.Minute), ETAIsRetry: true},
		"":                                           {Reason: plan.BackingOff, ETA: now.Add(-time.Minute), ETAIsRetry: true},
	} {
		var out strings.Builder
		status.NextAction = message.Plain(next)
		printStatus(&out, status, now, 0)
		if _, got, found := strings.Cut(out.String(), next+".\n"); !found || strings.TrimLeft(got, " ") != want {
			t.Errorf("got\n%s\nwant the last line %q", &out, want)
		}
	}
}

// explain does what the command does if no manager answers.
func explain(ctx context.Context, p Printer, c client.Client, namespace string, target Target) error {
	statuses, err := statusesOf(ctx, withoutConfig(c), namespace, target)
	if err != nil {
		return err
	}
	return printWithRequests(ctx, p, c, namespace, statuses)
}

// withoutConfig returns a cluster whose user may not read the configuration.
func withoutConfig(c client.Client) cluster {
	return cluster{c, func() (*v1alpha1.Config, error) { return nil, errors.New("forbidden") }}
}
