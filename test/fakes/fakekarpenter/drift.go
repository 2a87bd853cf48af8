package fakekarpenter

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ReleaseImage marks all NodeClaims as drifted, as pkg/controllers/nodeclaim/disruption/drift.go does when there is a new machine image.
func (o *Operator) ReleaseImage(ctx context.Context) error {
	claims, err := listAll[nodeClaim](ctx, o.client, apiVersion, "NodeClaim")
	for _, c := range claims {
		meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{Type: "Drifted", Status: metav1.ConditionTrue, Reason: "AMIDrift"})
		err = errors.Join(err, o.save(ctx, &c))
	}
	return err
}
