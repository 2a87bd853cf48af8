package cli

import (
	"context"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// clockSlack allows for a user's clock that is ahead of the manager's.
const clockSlack = 15 * time.Second

// outageWarnings says that the statuses in the cluster may be out of date, if no manager renews the Lease. It says nothing if the user may
// not read the Lease.
func outageWarnings(ctx context.Context, c cluster, namespace string, now time.Time) []string {
	lease := &coordinationv1.Lease{}
	err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: "capmgr"}, lease)
	if apierrors.IsNotFound(err) {
		if config, configErr := c.config(); configErr == nil {
			err = c.Get(ctx, client.ObjectKey{Namespace: config.LeaderElection.Namespace, Name: config.LeaderElection.Name}, lease)
		}
	}
	if err != nil || lease.Spec.RenewTime == nil {
		return nil
	}
	renewed, lasts := lease.Spec.RenewTime.Time, time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 0))*time.Second
	if ptr.Deref(lease.Spec.HolderIdentity, "") != "" && now.Sub(renewed) <= lasts+clockSlack {
		return nil
	}
	return []string{"no manager has been running since " + plan.Clock(renewed, now, "15:04") + ", so this answer may be out of date. Run capmgr doctor"}
}
