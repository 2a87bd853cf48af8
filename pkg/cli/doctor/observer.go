package doctor

import (
	"context"
	"slices"
)

// observerRoles are the roles that the chart binds to an observer. It leaves out all others.
var observerRoles = []string{"capmgr-manager-read", "capmgr-access", "capmgr-metrics-auth", "capmgr-leader-election", "capmgr-ledger"}

// isObserver reports whether capmgr is installed with the chart value observeOnly. The configuration does not tell, because the
// same one serves before and after capmgr takes over. If the Deployment cannot be read, other checks report that.
func (d *Doctor) isObserver(ctx context.Context) bool {
	programs, _ := d.programs(ctx, "") // Users choose the name of the image.
	return slices.ContainsFunc(programs, func(p program) bool {
		return p.deployment.Namespace == d.Config.LeaderElection.Namespace && p.flag("observe-only") == "true"
	})
}

// checkObserver says why the checks for scheduling are missing from the report.
func (d *Doctor) checkObserver(context.Context) ([]Finding, error) {
	return []Finding{{
		Severity: Info,
		Message:  "capmgr only observes this cluster, so the setup for scheduling and buying nodes was not checked",
		Remedy:   "To let capmgr take over, see docs/start/install.md#observe-first",
	}}, nil
}

// needsRole reports whether this kind of installation has a role of the shipped manifests.
func (d *Doctor) needsRole(name string) bool {
	return !d.observes || slices.Contains(observerRoles, name)
}
