package fit

import (
	"testing"

	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestDevicesInUse has a node with one network adapter, which a DRA driver announces.
func TestDevicesInUse(t *testing.T) {
	const inUse = "the devices for a resource claim are in use"
	for name, test := range map[string]struct {
		bound, terminating, evicted, placed bool // the other pod
		now, soon                           string
	}{
		"free":        {},
		"bound":       {bound: true, now: inUse, soon: inUse},
		"terminating": {bound: true, terminating: true, now: inUse},
		"evicted":     {bound: true, evicted: true, now: inUse},
		"placed":      {placed: true, now: inUse, soon: inUse},
	} {
		t.Run(name, func(t *testing.T) {
			node, pod, other := newNode("a"), podWithAdapter("new"), podWithAdapter("other")
			node.Slices = []*resourcev1.ResourceSlice{{Spec: resourcev1.ResourceSliceSpec{
				Driver: "nic.example.com", NodeName: &node.Name, Devices: []resourcev1.Device{{Name: "nic-0"}},
				Pool: resourcev1.ResourcePool{Name: "a", Generation: 1, ResourceSliceCount: 1}}}}
			s := snapshotOf(node)
			s.DeviceClasses = []*resourcev1.DeviceClass{{ObjectMeta: metav1.ObjectMeta{Name: "nic"}}}
			if test.bound {
				other.Node, other.Terminating, node.Pods = node.Name, test.terminating, []*snapshot.Pod{other}
				s.AllocatedClaims = []*resourcev1.ResourceClaim{{Status: resourcev1.ResourceClaimStatus{
					ReservedFor: []resourcev1.ResourceClaimConsumerReference{{UID: types.UID(other.UID)}},
					Allocation: &resourcev1.AllocationResult{Devices: resourcev1.DeviceAllocationResult{
						Results: []resourcev1.DeviceRequestAllocationResult{
							{Driver: "nic.example.com", Pool: "a", Device: "nic-0"}}}}}}}
			}
			var changes []snapshot.PlannedChange
			if test.evicted {
				changes = []snapshot.PlannedChange{{Pod: other}}
			}
			c := newChecker(t)
			c.Begin(s)
			if test.placed {
				chosen, err := c.ChooseDevices(other, node, nil)
				if err != nil {
					t.Fatal(err)
				}
				changes = []snapshot.PlannedChange{{Pod: other, Node: node, Devices: chosen}}
			}
			now, soon := fitsAt(t, c, pod, node, changes, false), fitsAt(t, c, pod, node, changes, true)
			if now != test.now || soon != test.soon {
				t.Errorf("got %q now and %q soon, want %q and %q", now, soon, test.now, test.soon)
			}
		})
	}
}

func podWithAdapter(name string) *snapshot.Pod {
	p := newPod(name)
	p.Claims = []*resourcev1.ResourceClaim{{Spec: resourcev1.ResourceClaimSpec{Devices: resourcev1.DeviceClaim{
		Requests: []resourcev1.DeviceRequest{{Name: "nic", Exactly: &resourcev1.ExactDeviceRequest{
			DeviceClassName: "nic", Count: 1, AllocationMode: resourcev1.DeviceAllocationModeExactCount}}}}}}}
	return p
}
