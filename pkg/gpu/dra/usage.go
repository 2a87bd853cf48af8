package dra

import (
	"slices"

	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/dynamic-resource-allocation/structured"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Taken is devices, or shares of them, that claims have.
type Taken []resourcev1.DeviceRequestAllocationResult

func (t Taken) state() structured.AllocatedState {
	state := structured.AllocatedState{
		AllocatedDevices:         sets.New[structured.DeviceID](),
		AllocatedSharedDeviceIDs: sets.New[structured.SharedDeviceID](),
		AggregatedCapacity:       structured.NewConsumedCapacityCollection(),
	}
	for _, d := range t {
		switch id := structured.MakeDeviceID(d.Driver, d.Pool, d.Device); {
		case ptr.Deref(d.AdminAccess, false): // for monitoring, beside the pod that uses the device
		case d.ShareID == nil:
			state.AllocatedDevices.Insert(id)
		default:
			state.AllocatedSharedDeviceIDs.Insert(structured.MakeSharedDeviceID(id, d.ShareID))
			state.AggregatedCapacity.Insert(structured.NewDeviceConsumedCapacity(id, d.ConsumedCapacity))
		}
	}
	return state
}

// Stage is a time at which devices are looked at. At each stage, more of them are free.
type Stage int

// The stages, in order.
const (
	Now        Stage = iota
	Released         // kube-controller-manager has released the claims of pods that have finished
	Terminated       // the pods that are terminating or evicted have finished too
)

// Usage has the allocated devices of a snapshot.
type Usage map[pool][]use

type pool struct{ driver, name string }

type use struct {
	device *resourcev1.DeviceRequestAllocationResult
	pods   []resourcev1.ResourceClaimConsumerReference
	unused bool
}

// UsageOf indexes the allocated devices of a snapshot.
func UsageOf(s *snapshot.Snapshot) Usage {
	u := Usage{}
	for k, claim := range slices.Concat(s.AllocatedClaims, s.UnusedClaims) {
		for i := range claim.Status.Allocation.Devices.Results {
			device := &claim.Status.Allocation.Devices.Results[i]
			key := pool{device.Driver, device.Pool}
			u[key] = append(u[key], use{device, claim.Status.ReservedFor, k >= len(s.AllocatedClaims)})
		}
	}
	return u
}

// TakenFrom returns the devices that a request cannot get: those of other pods, and those that the decision has chosen.
func (u Usage) TakenFrom(r *Request, changes []snapshot.PlannedChange, at Stage) Taken {
	taken, gone := planned(r, changes), map[string]bool{}
	if at == Terminated {
		gone = leaving(r.node, changes)
	}
	stays := func(pod resourcev1.ResourceClaimConsumerReference) bool {
		return !gone[string(pod.UID)] && string(pod.UID) != r.pod.UID
	}
	pools := sets.New[pool]()
	for _, s := range r.node.Slices {
		pools.Insert(pool{s.Spec.Driver, s.Spec.Pool.Name})
	}
	for key := range pools {
		for _, d := range u[key] {
			free := d.unused && at >= Released || len(d.pods) > 0 && !slices.ContainsFunc(d.pods, stays)
			if !free {
				taken = append(taken, *d.device)
			}
		}
	}
	return taken
}

// planned returns the devices that the decision has chosen for other pods, as far as the node can reach them.
func planned(r *Request, changes []snapshot.PlannedChange) (taken Taken) {
	attached := slices.ContainsFunc(r.node.Slices, func(s *resourcev1.ResourceSlice) bool {
		return s.Spec.NodeName == nil
	})
	chosen := map[*snapshot.Pod]*snapshot.Devices{}
	for k := range changes {
		switch c := &changes[k]; {
		case c.Node == nil:
			delete(chosen, c.Pod)
		case c.Devices != nil && c.Pod != r.pod && (attached || c.Node.Name == r.node.Name):
			chosen[c.Pod] = c.Devices
		}
	}
	for _, devices := range chosen {
		for k := range devices.Claims {
			taken = append(taken, devices.Claims[k].Allocation.Devices.Results...)
		}
	}
	return taken
}

// leaving returns by UID whether the pods of a node are terminating or evicted.
func leaving(node *snapshot.Node, changes []snapshot.PlannedChange) map[string]bool {
	gone := map[string]bool{}
	for _, p := range node.Pods {
		gone[p.UID] = p.GoesSoon()
	}
	for k := range changes {
		if c := &changes[k]; c.Pod.Node == node.Name {
			gone[c.Pod.UID] = c.Node == nil || c.Node.Name != node.Name
		}
	}
	return gone
}
