package admin

import (
	"context"
	"fmt"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// leader returns the identity of the manager that holds the Lease. It returns "" if the Lease is not held or has expired.
func leader(ctx context.Context, c client.Reader, election v1alpha1.LeaderElection, now time.Time) (string, error) {
	lease := &coordinationv1.Lease{}
	err := c.Get(ctx, client.ObjectKey{Namespace: election.Namespace, Name: election.Name}, lease)
	if client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("get Lease %s/%s: %w", election.Namespace, election.Name, err)
	}
	renewed, lasts := lease.Spec.RenewTime, time.Duration(ptr.Deref(lease.Spec.LeaseDurationSeconds, 0))*time.Second
	if renewed == nil || now.After(renewed.Add(lasts)) {
		return "", nil
	}
	return ptr.Deref(lease.Spec.HolderIdentity, ""), nil
}
