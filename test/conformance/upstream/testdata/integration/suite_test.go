package integration

import (
	"testing"

	"github.com/capmgr/capmgr/tools/upstream/integration/dra"
	"github.com/capmgr/capmgr/tools/upstream/integration/scheduler/filters"
	"github.com/capmgr/capmgr/tools/upstream/integration/scheduler/podgroup"
	"github.com/capmgr/capmgr/tools/upstream/integration/scheduler/preemption"
	"github.com/capmgr/capmgr/tools/upstream/integration/volumescheduling"
)

func TestIntegration(t *testing.T) {
	t.Run("NodeResourcesFilter", filters.TestNodeResourcesFilter)
	t.Run("NodePortsFilter", filters.TestNodePortsFilter)
	t.Run("Preemption", preemption.TestPreemption)
	t.Run("PodGroupScheduling", podgroup.TestPodGroupScheduling)
	t.Run("PodGroupSchedulingWithPodAntiAffinity", podgroup.TestPodGroupSchedulingWithPodAntiAffinity)
	t.Run("PodGroupSchedulingWithReadWriteOncePodPVC", podgroup.TestPodGroupSchedulingWithReadWriteOncePodPVC)
	t.Run("PodTopologySpreadFilter", filters.TestPodTopologySpreadFilter)
	t.Run("UnschedulablePodBecomesSchedulable", filters.TestUnschedulablePodBecomesSchedulable)
	t.Run("InterPodAffinity", filters.TestInterPodAffinity)
	t.Run("InterPodAffinityWithNamespaceSelector", filters.TestInterPodAffinityWithNamespaceSelector)
	t.Run("TaintTolerationFilter", filters.TestTaintTolerationFilter)
	t.Run("NodeAffinityFilter", filters.TestNodeAffinityFilter)
	t.Run("NodeDeclaredFeaturesFilter", filters.TestNodeDeclaredFeaturesFilter)
	t.Run("VolumeBinding", volumescheduling.TestVolumeBinding)
	t.Run("VolumeBindingRescheduling", volumescheduling.TestVolumeBindingRescheduling)
	t.Run("VolumeBindingWithAntiAffinity", volumescheduling.TestVolumeBindingWithAntiAffinity)
	t.Run("VolumeBindingWithAffinity", volumescheduling.TestVolumeBindingWithAffinity)
	t.Run("PVAffinityConflict", volumescheduling.TestPVAffinityConflict)
	t.Run("VolumeProvision", volumescheduling.TestVolumeProvision)
	t.Run("VolumeBindingStress", volumescheduling.TestVolumeBindingStress)
	t.Run("VolumeBindingStressWithSchedulerResync", volumescheduling.TestVolumeBindingStressWithSchedulerResync)
	t.Run("VolumeBindingDynamicStressFast", volumescheduling.TestVolumeBindingDynamicStressFast)
	t.Run("VolumeBindingDynamicStressSlow", volumescheduling.TestVolumeBindingDynamicStressSlow)
	t.Run("Capacity", volumescheduling.TestCapacity)
	t.Run("RescheduleProvisioning", volumescheduling.TestRescheduleProvisioning)
	t.Run("StorageCapacityScoring", volumescheduling.TestStorageCapacityScoring)
	t.Run("StorageCapacityScoringMultiDriver", volumescheduling.TestStorageCapacityScoringMultiDriver)
	t.Run("PodAffinityMatchLabelKeyEnablement", filters.TestPodAffinityMatchLabelKeyEnablement)
	t.Run("AsyncPreemption", preemption.TestAsyncPreemption)
	t.Run("InterPodAffinityPreemption", preemption.TestInterPodAffinityPreemption)
	t.Run("PreemptionRespectsWaitingPod", preemption.TestPreemptionRespectsWaitingPod)
	t.Run("PreemptionRespectsBindingPod", preemption.TestPreemptionRespectsBindingPod)
	t.Run("WorkloadAwarePreemptionInvocation", podgroup.TestWorkloadAwarePreemptionInvocation)
	t.Run("PostFilterNotCalled", podgroup.TestPostFilterNotCalled)
	t.Run("PodGroupPostFilterIteration", podgroup.TestPodGroupPostFilterIteration)
	t.Run("DRA", dra.TestDRA)
}
