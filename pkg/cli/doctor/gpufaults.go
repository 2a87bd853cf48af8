package doctor

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// checkGPUFaults names the nodes on which EKS or capmgr-agent has found a fault.
func (d *Doctor) checkGPUFaults(ctx context.Context, nodes []corev1.Node) (findings []Finding, err error) {
	reports, ofAgent := &v1alpha1.GPUNodeList{}, map[string]string{}
	if err := d.API.List(ctx, reports); err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list GPUNodes: %w", err)
	}
	for _, report := range reports.Items {
		problem := state.DriverErrorOf(&report)
		for _, gpu := range report.GPUs {
			problem = cmp.Or(problem, gpu.Problem)
		}
		if problem != "" {
			ofAgent[report.Name] = "capmgr-agent reports a fault: " + problem
		}
	}
	for k := range nodes {
		if fault := cmp.Or(snapshot.EKSGPUFault(&nodes[k]), ofAgent[nodes[k].Name]); fault != "" {
			findings = append(findings, Finding{
				Severity: Warning, Object: "node/" + nodes[k].Name, Message: fault,
				Remedy: "Repair or replace the node. Until you cordon it, an autoscaler counts on GPUs that capmgr does not use",
			})
		}
	}
	agents, err := d.checkAgents(ctx)
	return append(findings, agents...), err
}

// checkAgents names one agent that keeps exiting. Scheduling goes on without it, so nothing else would show that.
func (d *Doctor) checkAgents(ctx context.Context) ([]Finding, error) {
	pods := &corev1.PodList{}
	if err := d.API.List(ctx, pods, client.MatchingLabels{"app.kubernetes.io/name": "capmgr-agent"}); err != nil {
		return nil, fmt.Errorf("list the pods of capmgr-agent: %w", err)
	}
	for k := range pods.Items {
		if p := &pods.Items[k]; containers.ErrorOf(p, d.Now()).Kind == snapshot.CrashLoop {
			return []Finding{{
				Severity: Warning, Object: "pod/" + p.Namespace + "/" + p.Name,
				Message: "keeps exiting, so the health and use of its node's GPUs are unknown",
				Remedy:  "Read its log. If it lacks NVIDIA's library, set the chart value agent.runtimeClassName, usually to nvidia",
			}}, nil
		}
	}
	return nil, nil
}
