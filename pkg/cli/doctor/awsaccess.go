package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/cloud/aws"
)

// Access lists the permissions that the manager's role lacks. It has an entry for each Auto Scaling group, and the key "" for
// findings that concern no particular group.
type Access map[string][]Finding

// CheckAccess reads the groups and tries a dry-run launch in each of them. It is called by the manager, because only the
// manager's pods can assume its role.
func (d *Doctor) CheckAccess(ctx context.Context) Access {
	groups, err := d.inspectGroups(ctx)
	if err != nil {
		return Access{
			"": {denied(Error, "serviceaccount/"+serviceAccount, "capmgr's role cannot read AWS", "read", err)},
		}
	}
	access := Access{}
	for _, g := range groups {
		access[g.config.AWS.AutoScalingGroup] = g.checkAccess("capmgr's role")
	}
	if d.FindQueue != nil {
		if err := d.FindQueue(ctx); err != nil {
			f := denied(Warning, "serviceaccount/"+serviceAccount, "capmgr gets no notices of interruptions",
				"interruption", err)
			f.Remedy += ", and check aws.interruptionQueue in the configuration"
			access[""] = []Finding{f}
		}
	}
	return access
}

// checkManagerAccess asks the manager to check its own role, and reports the result.
func (d *Doctor) checkManagerAccess(ctx context.Context) (findings []Finding, err error) {
	d.ofManager, err = d.AskManager(ctx)
	if err != nil {
		findings = append(findings, Finding{
			Severity: Info,
			Message:  "checked with your AWS credentials because capmgr cannot be asked: " + err.Error(),
			Remedy:   "Run this again as an administrator when capmgr is running",
		})
	}
	for _, group := range slices.Sorted(maps.Keys(d.ofManager)) {
		findings = append(findings, d.ofManager[group]...)
	}
	return findings, nil
}

// checkAccess reports what AWS has denied to the credentials that inspected a group. who names these credentials in the messages.
func (g autoScalingGroup) checkAccess(who string) (findings []Finding) {
	object := "autoscalinggroup/" + g.config.AWS.AutoScalingGroup
	switch {
	case g.Err != nil:
		return []Finding{{
			Severity: Error,
			Object:   object,
			Message:  who + " cannot use it: " + g.Err.Error(),
			Remedy:   ExplainDenial(g.Err),
		}}
	case errors.Is(g.LaunchError, aws.ErrDenied):
		findings = append(findings, denied(Error, object, who+" may not launch its instances", "launch", g.LaunchError))
	case g.LaunchError != nil:
		findings = append(findings, Finding{Severity: Unknown, Message: fmt.Sprintf(
			"could not check: launch an instance of %s as a dry run: %v",
			g.config.AWS.AutoScalingGroup, g.LaunchError)})
	}
	if err := g.ReservationsError; err != nil {
		findings = append(findings, denied(Info, object, "reserved instances count as on-demand", "read", err))
	}
	return findings
}

func denied(severity Severity, object, message, policy string, err error) Finding {
	return Finding{
		Severity: severity,
		Object:   object,
		Message:  message + ": " + err.Error(),
		Remedy:   cmp.Or(ExplainDenial(err), "Add deploy/eks/iam/"+policy+"-policy.json to the role"),
	}
}
