package doctor

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

// checkKAI reports parts of KAI Scheduler that still matter after its scheduler has been stopped or renamed.
func (d *Doctor) checkKAI(ctx context.Context) (findings []Finding, err error) {
	binders, err := d.programs(ctx, "binder")
	if err != nil {
		return nil, err
	}
	for _, b := range binders {
		if b.flag("resource-reservation-namespace") != "" {
			findings = append(findings, Finding{
				Severity: Warning,
				Object:   b.String(),
				Message: "is the binder of KAI Scheduler, " +
					"which deletes running pods to which capmgr gives a part of a GPU",
				Remedy: "capmgr migrate kai --kai-namespace " + b.deployment.Namespace,
			})
		}
	}
	if d.Config.DefaultQueue != "default" || !slices.Contains(d.Config.SchedulerNames, batchScheduler) {
		return findings, nil
	}
	err = d.API.Get(ctx, client.ObjectKey{Name: "default-queue"}, &queuev2.Queue{})
	if client.IgnoreNotFound(err) != nil && !meta.IsNoMatchError(err) {
		return findings, fmt.Errorf("get Queue default-queue: %w", err)
	}
	if err == nil {
		findings = append(findings, Finding{
			Severity: Info,
			Object:   "queue/default-queue",
			Message: "is the default queue of KAI Scheduler; " +
				"its limits do not apply to workloads without a queue label",
			Remedy: d.upgrade() + " --set configOverrides.defaultQueue=default-queue",
		})
	}
	return findings, nil
}
