package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
)

const (
	autoscalerSetting = "externalAutoscaler"
	autoscalerCheck   = "external autoscaler"
	// noAutoscaler describes the only case in which the check has no finding.
	noAutoscaler = autoscalerCheck + ": none was found, so none is assumed (see the setting " + autoscalerSetting + ")"
)

// checkAutoscaler says whether capmgr leaves pods to the cluster's own autoscaler. Any of these setups may be intended, so no finding
// changes the exit status.
func (d *Doctor) checkAutoscaler(ctx context.Context) ([]Finding, error) {
	mode := d.Config.ExternalAutoscaler
	found, err := d.FindAutoscaler(ctx)
	name := cmp.Or(found, "an autoscaler")
	f := Finding{Severity: Info, Object: autoscalerSetting}
	switch {
	case mode == v1alpha1.AutoscalerDisabled:
		f.Message = "is Disabled, so capmgr does not expect " + name + " to add nodes outside of its node groups"
		f.Remedy = "To let " + name + " add nodes for capmgr's pods, set " + autoscalerSetting + " to Auto or Enabled"
	case mode == v1alpha1.AutoscalerEnabled:
		f.Message = "is Enabled, so capmgr expects " + name + " to add nodes for " + d.podsForAutoscaler()
		f.Remedy = "To turn this off, set " + autoscalerSetting + " to Disabled"
	case err != nil:
		return nil, fmt.Errorf("look for an autoscaler, because %s is Auto: %w", autoscalerSetting, err)
	case found == "":
		return nil, nil
	default:
		f.Message = "is Auto and the cluster has " + evidenceOf(found) + ", so capmgr expects " + name + " to add nodes for " + d.podsForAutoscaler()
		f.Remedy = "To turn this off, set " + autoscalerSetting + " to Disabled"
	}
	pools, err := karpenter.ListGPUPools(ctx, d.API)
	findings := []Finding{f}
	for _, pool := range pools {
		findings = append(findings, d.checkGPUPool(&pool)...)
	}
	return findings, err
}

func evidenceOf(autoscaler string) string {
	if autoscaler == "Karpenter" {
		return "a NodePool"
	}
	return "the status ConfigMap of " + autoscaler
}

func (d *Doctor) podsForAutoscaler() string {
	if len(d.Config.NodeGroups) == 0 {
		return "all pods that their queue admits"
	}
	return "pods without GPUs that no CPU node group can run. Pods with GPUs get new nodes only from the node groups"
}

// checkGPUPool checks a NodePool from which capmgr launches no nodes itself. checkNodePools checks the others.
func (d *Doctor) checkGPUPool(pool *karpenter.GPUPool) (findings []Finding) {
	launchesFromIt := func(g *v1alpha1.NodeGroup) bool { return g.Karpenter.NodePool == pool.Name }
	if slices.ContainsFunc(d.groupsOf(v1alpha1.ProviderKarpenter), launchesFromIt) {
		return nil
	}
	selectsIt := func(g *v1alpha1.NodeGroup) bool { return pool.MayMatch(g.NodeSelector()) }
	if len(d.Config.NodeGroups) > 0 && !slices.ContainsFunc(d.groupsOf(v1alpha1.ProviderUnschedulablePods), selectsIt) {
		findings = append(findings, Finding{
			Severity: Info,
			Object:   "nodepool/" + pool.Name,
			Message:  "allows GPU nodes but is not in the configuration, so capmgr's pods with GPUs get no new nodes from it",
			Remedy:   "If they should, add it to nodeGroups. capmgr eks init prints the entry",
		})
	}
	if !pool.HasTaint() {
		findings = append(findings, Finding{
			Severity: Info,
			Object:   "nodepool/" + pool.Name,
			Message:  "has no taint, so Karpenter may add GPU nodes for pods without GPUs, and no budget limits these nodes",
			Remedy:   addTaintRemedy,
		})
	}
	return findings
}
