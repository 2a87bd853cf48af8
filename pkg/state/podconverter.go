package state

import (
	"cmp"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// podConverter converts existing and planned pods for one snapshot.
type podConverter struct {
	*tracker
	snapshot   *snapshot.Snapshot
	pods       *podCache
	owners     *ownerCache
	ray        *rayCache
	assumed    *assumptions
	devices    *deviceCache
	gpus       *gpuCache
	configMaps *configMapCache
	memory     *memory.Memory
}

// snapshotPod converts a pod. It returns nil for a pending pod of another scheduler, unless that scheduler has nominated a node for it.
func (b *podConverter) snapshotPod(p *pod) *snapshot.Pod {
	uid := p.object.UID
	assumed := b.assumed.byPod[uid]
	node, removal := cmp.Or(p.object.Spec.NodeName, assumed.node), assumed.removal
	if node == "" && !p.ours {
		// The pod counts on its nominated node. If capmgr took that place, the other scheduler would have to evict again.
		node = p.object.Status.NominatedNodeName
	}
	if node == "" && !p.ours {
		return nil
	}
	out := &snapshot.Pod{
		UID:                string(uid),
		Namespace:          p.object.Namespace,
		Name:               p.object.Name,
		Replica:            p.object.Labels[ray.ReplicaLabel],
		Request:            p.request,
		Growth:             p.growth,
		Class:              p.class,
		NeedsPerNodeCheck:  p.needsPerNodeCheck,
		Created:            p.object.CreationTimestamp.Time,
		Node:               node,
		Started:            startedAt(p.object),
		Ready:              isReady(p.object),
		BelongsToNode:      b.owners.belongsToNode(p.object),
		Terminating:        p.object.DeletionTimestamp != nil || removal != notRemoved,
		EvictionRequested:  p.object.DeletionTimestamp == nil && removal == askedToLeave && node != "",
		BlocksNodeRemoval:  p.blocksDrain,
		IsPinned:           isPinned(p.object),
		Irreplaceable:      p.ours && b.owners.obstacleToReplacement(p) != 0,
		EvictionBlocked:    p.evictionGuard.Blocked,
		DisruptionBudget:   p.evictionGuard.Budget,
		DisruptionsAllowed: p.evictionGuard.Allowed,
		TaskPriority:       taskPriority(p.object),
		Object:             p.object,
	}
	if deleted := p.object.DeletionTimestamp; deleted != nil {
		out.TerminatesBy = deleted.Time
		out.GracePeriod = time.Duration(ptr.Deref(p.object.DeletionGracePeriodSeconds, 0)) * time.Second
		out.Overdue = b.overdue(out)
	}
	if p.ownerKind == "RayCluster" {
		b.setGPUModel(out, p)
	}
	b.devices.setClaims(b.snapshot, out)
	b.gpus.setSharedGPUs(out, p.sharedGPUs)
	if node != "" {
		b.setGPUUse(out)
	}
	if node != "" && out.Request.MilliGPU > 0 {
		out.GPUModel = b.gpus.gpuModelOf(p, node)
	}
	out.Sharing.Groups, out.Sharing.HeldGroup = b.assumed.gpuGroupsOf(p), p.heldGPU
	p.class = out.Class // A rejection by a kubelet is recorded for this class.
	if b.configMaps.existing != nil && node == "" {
		b.configMaps.check(out)
	}
	return out
}

// setGPUModel lets a Ray pod ask for the GPU model that its worker group names.
func (b *podConverter) setGPUModel(out *snapshot.Pod, p *pod) {
	out.Object = ray.WithGPUModel(p.object, ray.GPUModelOfPod(b.ray.clusters[p.owner], p.object))
	hadModel := p.published != nil && p.published.Object.Labels[models.Label] != "" // The cached class may still include it.
	if out.Object != p.object || hadModel {
		out.Class, _ = fit.PodClass(out.Object)
	}
}

func (b *podConverter) plannedPod(object *corev1.Pod, group string) *snapshot.Pod {
	class, needsPerNodeCheck := fit.PodClass(object)
	p := &snapshot.Pod{
		Namespace:         object.Namespace,
		Group:             group,
		Request:           fit.Requests(object),
		Class:             class,
		NeedsPerNodeCheck: needsPerNodeCheck,
		Object:            object,
	}
	b.devices.setClaims(b.snapshot, p)
	shared, _ := sharing.RequestOf(object) // validateSharing reports the error.
	b.gpus.setSharedGPUs(p, shared)
	return p
}

// podRequests returns what a pod requests, including the GPUs of its claims and the GPUs that it shares.
func (b *podConverter) podRequests(pod *corev1.Pod) snapshot.Resources {
	p := snapshot.Pod{Request: fit.Requests(dra.WithClaimedGPUs(pod, b.devices.claimsOf(b.snapshot, pod).gpus))}
	shared, _ := sharing.RequestOf(pod) // validateSharing reports the error.
	b.gpus.setSharedGPUs(&p, shared)
	return p.Request
}

// markOverduePods marks the terminating pods that have become slow or stuck since the last snapshot.
func (b *podConverter) markOverduePods() {
	for _, p := range b.pods.terminating {
		if p.published != nil && p.published.Overdue != b.overdue(p.published) {
			b.markPod(p)
		}
	}
}

// overdue returns the stage of a terminating pod. It also updates the snapshot's NextOverdue with the time of the pod's next stage.
func (b *podConverter) overdue(p *snapshot.Pod) snapshot.Overdue {
	if p.Node == "" {
		return snapshot.NotOverdue
	}
	s := b.snapshot
	stage, next := p.OverdueAt(s.Now)
	if !next.IsZero() && (s.NextOverdue.IsZero() || next.Before(s.NextOverdue)) {
		s.NextOverdue = next
	}
	return stage
}

// taskPriority returns the value of the pod's task priority label plus one, or 0 if the label is missing or invalid. A pod without the
// label thus comes after a pod whose label is 0.
func taskPriority(p *corev1.Pod) int {
	if label, found := p.Labels[v1alpha1.TaskPriorityLabel]; found {
		if priority, err := strconv.ParseInt(label, 10, 32); err == nil {
			return int(priority) + 1
		}
	}
	return 0
}
