package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// checkSchedulers looks for other schedulers with one of capmgr's scheduler names, such as the KAI Scheduler that
// capmgr replaces. Both would bind the same pods.
func (d *Doctor) checkSchedulers(ctx context.Context) ([]Finding, error) {
	schedulers, err := d.programs(ctx, "scheduler")
	if err != nil {
		return nil, err
	}
	var findings []Finding
	for _, s := range schedulers {
		var config struct { // This is a KubeSchedulerConfiguration.
			Profiles []struct {
				SchedulerName string `json:"schedulerName"`
			} `json:"profiles"`
		}
		if err := d.readConfig(ctx, s, &config); err != nil {
			return findings, err
		}
		names := []string{s.flag("scheduler-name")}
		for _, profile := range config.Profiles {
			names = append(names, profile.SchedulerName)
		}
		for _, name := range names {
			if slices.Contains(d.Config.SchedulerNames, name) {
				findings = append(findings, Finding{
					Severity: Error,
					Object:   s.String(),
					Message:  fmt.Sprintf("schedules pods with the scheduler name %s, as capmgr does", name),
					Remedy: fmt.Sprintf("kubectl -n %s scale deployment/%s --replicas=0",
						s.deployment.Namespace, s.deployment.Name),
				})
			}
		}
	}
	others, err := d.checkKAI(ctx)
	return append(findings, others...), err
}

// checkClusterAutoscaler checks the flags that docs/nodes/cluster-autoscaler.md requires.
func (d *Doctor) checkClusterAutoscaler(ctx context.Context) ([]Finding, error) {
	autoscalers, err := d.programs(ctx, "cluster-autoscaler")
	if err != nil {
		return nil, err
	}
	requests := len(d.groupsOf(v1alpha1.ProviderProvisioningRequest)) > 0
	if len(autoscalers) == 0 && requests {
		return []Finding{{
			Severity: Warning,
			Message:  "no Deployment of Cluster Autoscaler was found, which the provider provisioning-request needs",
			Remedy:   "Install Cluster Autoscaler 1.31 or later, unless your cloud runs it outside of the cluster",
		}}, nil
	}
	var findings []Finding
	for _, a := range autoscalers {
		report := func(severity Severity, message, remedy string) {
			findings = append(findings, Finding{
				Severity: severity,
				Object:   a.String(),
				Message:  message,
				Remedy:   remedy,
			})
		}
		if requests && a.flag("enable-provisioning-requests") != "true" {
			report(Error, "does not process ProvisioningRequests", "Start it with --enable-provisioning-requests=true")
		}
		if requests && a.flag("kube-api-content-type") != "application/json" {
			report(Error, "cannot read ProvisioningRequests", "Start it with --kube-api-content-type=application/json")
		}
		for _, name := range strings.Split(a.flag("bypassed-scheduler-names"), ",") {
			if slices.Contains(d.Config.SchedulerNames, name) {
				report(Error, "adds nodes for all pending pods of capmgr",
					"Remove "+name+" from its flag --bypassed-scheduler-names")
			}
		}
	}
	return findings, nil
}
