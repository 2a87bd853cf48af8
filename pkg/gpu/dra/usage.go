package dra

import (
	"slices"

	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/dynamic-resource-allocation/structured"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Taken lists the devices, or shares of devices, that are allocated to claims.
type Taken []resourcev1.DeviceRequestAllocationResult

func (t Taken) state() structured.AllocatedState {
	state := structured.AllocatedState{
		AllocatedDevices:         sets.New[structured.DeviceID](),
		AllocatedSharedDeviceIDs: sets.New[structured.SharedDeviceID](),
		AggregatedCapacity:       structured.NewConsumedCapacityCollection(),
	}
	for _, d := range t {
		switch id := structured.MakeDeviceID(d.Driver, d.Pool, d.Device); {
		case ptr.Deref(d.AdminAccess, false): // Admin access is for monitoring, and leaves the device available to other pods.
		case d.ShareID == nil:
			state.AllocatedDevices.Insert(id)
		default:
			state.AllocatedSharedDeviceIDs.Insert(structured.MakeSharedDeviceID(id, d.ShareID))
			state.AggregatedCapacity.Insert(structured.NewDeviceConsumedCapacity(id, d.ConsumedCapacity))
		}
	}
	return state
}

// Stage is a point in time at which the usage of devices is considered. Each later stage has at least as many free devices.
type Stage int

// These are the stages, from the earliest to the latest.
const (
	Now        Stage = iota
	Released         // kube-controller-manager has released the claims of finished pods.
	Terminated       // The pods that are terminating or being evicted have finished too.
)

// Usage holds the allocated devices of a snapshot.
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

// TakenFrom returns the devices that a request cannot get, because other pods use them or the decision has already chosen them.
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

// planned returns the devices that the decision has chosen for other pods and that the request's node may be able to reach.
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

// leaving reports for each pod on a node, keyed by UID, whether it is terminating or being evicted.
func leaving(node *snapshot.Node, changes []snapshot.PlannedChange) map[string]bool {
	gone := map[string]bool{}
	for _, p := range node.Pods {
		gone[p.UID] = p.GoesSoon()
	}
	for k := range changes {
		if c := &changes[k]; c.Pod.Node == node.Name {
			// A pod that is moved within its node gets new devices, and gives up its old ones.
			gone[c.Pod.UID] = c.Node == nil || c.Node.Name != node.Name || c.Devices != nil
		}
	}
	return gone
}
