package doctor

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// checkDrains names the nodes that Karpenter cannot delete or replace because capmgr protects some of their pods.
func (d *Doctor) checkDrains(ctx context.Context) (findings []Finding, err error) {
	nodes, pods := &corev1.NodeList{}, &corev1.PodList{}
	if err := d.API.List(ctx, nodes); err != nil {
		return nil, fmt.Errorf("list Nodes: %w", err)
	}
	var deleted []string
	for k := range nodes.Items {
		if n := &nodes.Items[k]; n.DeletionTimestamp != nil {
			deleted = append(deleted, n.Name)
		}
	}
	claims, claimErr := karpenter.ReadNodeClaims(ctx, d.API)
	if apierrors.IsForbidden(claimErr) { // Before an upgrade, even capmgr's own ServiceAccount may lack the permission.
		claimErr = nil
	}
	if len(deleted)+len(claims) == 0 {
		return nil, claimErr
	}
	if err := d.API.List(ctx, pods); err != nil {
		return nil, fmt.Errorf("list Pods: %w", err)
	}
	protected := map[string][]string{}
	for k := range pods.Items {
		if p := &pods.Items[k]; state.HasOwnProtection(p) && snapshot.ForbidsDisruption(p) {
			protected[p.Spec.NodeName] = append(protected[p.Spec.NodeName], p.Namespace+"/"+p.Name)
		}
	}
	for _, node := range deleted {
		if names := protected[node]; len(names) > 0 {
			findings = append(findings, Finding{
				Severity: Warning,
				Object:   "node/" + node,
				Message: "cannot be deleted while capmgr protects " + strings.Join(names, ", ") +
					". It counts against the disruption budget of its NodePool, so Karpenter may remove no other nodes, even empty ones",
				Remedy: "Delete these pods when their users have saved their work. To see when the protection ends: capmgr status",
			})
		}
	}
	for k := range nodes.Items {
		n := &nodes.Items[k]
		findings = append(findings, d.blockedDrift(n, claims[n.Name], protected[n.Name])...)
	}
	return findings, claimErr
}

func (d *Doctor) blockedDrift(n *corev1.Node, claim cloud.NodeClaim, protected []string) []Finding {
	awaitsKarpenter := !claim.DriftedAt.IsZero() && n.DeletionTimestamp == nil && n.Labels[v1alpha1.LaunchedLabel] != "true"
	if !awaitsKarpenter || claim.LimitsDrain || len(protected) == 0 {
		return nil
	}
	f := Finding{
		Severity: Info,
		Object:   "node/" + n.Name,
		Message:  "has drifted, and Karpenter does not replace it while capmgr protects " + strings.Join(protected, ", "),
	}
	if d.Now().Sub(claim.DriftedAt) >= snapshot.DriftNotice {
		f.Severity, f.Remedy = Warning, "Cordon the node, and delete these pods when their users have saved their work"
	}
	return []Finding{f}
}
