package karpenter

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// deadlineAnnotation is set when a NodeClaim with a terminationGracePeriod is deleted, and by Karpenter's node repair.
const deadlineAnnotation = "karpenter.sh/nodeclaim-termination-timestamp"

// ReadNodeClaims returns the NodeClaims that have drifted or limit their drain, by the name of their node. The cluster need not have
// Karpenter.
func ReadNodeClaims(ctx context.Context, c client.Reader) (map[string]cloud.NodeClaim, error) {
	claims, err := listClaims(ctx, c, &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}}) // The server's cache is enough.
	if client.IgnoreNotFound(err) != nil && !meta.IsNoMatchError(err) {
		return nil, err
	}
	byNode := map[string]cloud.NodeClaim{}
	for k := range claims {
		if node, end := claims[k].Status.NodeName, claims[k].end(); node != "" && end != (cloud.NodeClaim{}) {
			byNode[node] = end
		}
	}
	return byNode, nil
}

func (c *nodeClaim) end() (out cloud.NodeClaim) {
	if meta.IsStatusConditionTrue(c.Status.Conditions, conditionDrifted) {
		out.DriftedAt = meta.FindStatusCondition(c.Status.Conditions, conditionDrifted).LastTransitionTime.UTC()
	}
	if period, err := time.ParseDuration(c.Spec.TerminationGracePeriod); err == nil {
		out.LimitsDrain, out.GracePeriod = true, period
	}
	if deadline, err := time.Parse(time.RFC3339, c.Annotations[deadlineAnnotation]); err == nil {
		out.Deadline = deadline.UTC()
	}
	return out
}
