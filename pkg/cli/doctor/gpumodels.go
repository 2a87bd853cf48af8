package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// queuesWithoutModel names the queues whose non-preemptible work could run nowhere, because other queues have divided all GPU models.
func (d *Doctor) queuesWithoutModel(ctx context.Context, s *snapshot.Snapshot) ([]Finding, error) {
	if !slices.ContainsFunc(s.Queues, func(q *snapshot.Queue) bool { return len(q.GPUModels) > 0 }) {
		return nil, nil
	}
	names, err := d.gpuModels(ctx)
	if err != nil {
		return nil, err
	}
	return withoutModel(s, names), nil
}

// gpuModels returns the sorted models of the nodes that exist or can be bought. "" stands for all unknown ones.
func (d *Doctor) gpuModels(ctx context.Context) (names []string, _ error) {
	nodes := &corev1.NodeList{}
	if err := d.API.List(ctx, nodes); err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	for k := range nodes.Items {
		n := &nodes.Items[k]
		if model := models.OfNode(n.Labels); model != "" || !n.Status.Allocatable.Name(v1alpha1.GPUResource, "").IsZero() {
			names = append(names, model)
		}
	}
	for _, kind := range d.gpuNodeKinds(ctx) {
		names = append(names, kind.model)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

func withoutModel(s *snapshot.Snapshot, names []string) (findings []Finding) {
	var divided []string
	for _, q := range s.Queues {
		for _, m := range q.GPUModels {
			if m.Quota != nil {
				divided = append(divided, m.Model)
			}
		}
	}
	for _, q := range s.Queues {
		// Without a quota for GPUs, non-preemptible work gets none anyway.
		if len(names) == 0 || q.Quota.MilliGPU == 0 || hasChildren(s, q) ||
			slices.ContainsFunc(names, func(model string) bool { return hasRoomOn(s, q, model, divided) }) {
			continue
		}
		cheapest := slices.MinFunc(names, func(a, b string) int { return cmp.Compare(models.Price(a), models.Price(b)) })
		findings = append(findings, Finding{
			Severity: Warning,
			Object:   "queue/" + q.Name,
			Message: "has no quota for any GPU model of the cluster (" + strings.Join(names, ", ") + "), " +
				"so its non-preemptible work, such as notebooks and services, can run nowhere",
			Remedy: fmt.Sprintf("Give it a quota such as {%s: {quota: 1}} in the annotation %s: kubectl edit queue %s",
				cheapest, v1alpha1.GPUModelsAnnotation, q.Name),
		})
	}
	return findings
}

// hasRoomOn reports whether the non-preemptible work of a leaf queue may use any GPUs of a model.
func hasRoomOn(s *snapshot.Snapshot, leaf *snapshot.Queue, model string, divided []string) bool {
	for _, named := range divided {
		hasQuota := func(m snapshot.ModelQuota) bool { return m.Model == named && m.Quota != nil }
		if snapshot.IsModel(model, named) && !slices.ContainsFunc(leaf.GPUModels, hasQuota) {
			return false
		}
	}
	allowsNone := func(m snapshot.ModelQuota) bool {
		return snapshot.IsModel(model, m.Model) && (m.Limit == 0 || m.Quota != nil && *m.Quota == 0)
	}
	for q := range s.Ancestry(leaf.Name) {
		if slices.ContainsFunc(q.GPUModels, allowsNone) {
			return false
		}
	}
	return true
}
