package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
)

// minDiskGiB has room for one of Ray's GPU images beside its download and the system. Heads and submitters usually run that image too.
const minDiskGiB = 40

const tooSmallForRay = "%d GiB, which is too small for Ray's GPU images. Pulling one would put the node under disk pressure"

// checkDisks warns about the node classes, and about the nodes of EKS node groups, on which a Ray pod could not pull its image.
func (d *Doctor) checkDisks(ctx context.Context) (findings []Finding, err error) {
	nodes := &corev1.NodeList{}
	if err := d.API.List(ctx, nodes, client.HasLabels{eksNodeGroupLabel}); err != nil {
		return nil, fmt.Errorf("list Nodes: %w", err)
	}
	for k := range nodes.Items {
		n := &nodes.Items[k]
		size := (n.Status.Capacity.StorageEphemeral().Value() + 1<<30 - 1) >> 30 // The file system takes a little of the disk.
		f := Finding{
			Severity: Warning, Object: "nodegroup/" + n.Labels[eksNodeGroupLabel], Message: fmt.Sprintf("has disks of "+tooSmallForRay, size),
			Remedy: "Give the nodes for Ray heads disks of 80 GiB, or keep Ray off these nodes with a taint",
		}
		if size > 0 && size < minDiskGiB && len(n.Spec.Taints) == 0 && !slices.Contains(findings, f) {
			findings = append(findings, f)
		}
	}
	volumes, err := karpenter.ImageVolumes(ctx, d.API)
	for _, class := range slices.Sorted(maps.Keys(volumes)) {
		if size := volumes[class]; size < minDiskGiB {
			findings = append(findings, Finding{
				Severity: Warning, Object: "ec2nodeclass/" + class, Message: fmt.Sprintf("has a volume of "+tooSmallForRay, size),
				Remedy: "Set volumeSize in spec.blockDeviceMappings to 80Gi or more. Karpenter then replaces the existing nodes as drifted",
			})
		}
	}
	return findings, err
}

const eksNodeGroupLabel = "eks.amazonaws.com/nodegroup"
