package dra

import (
	"testing"

	"k8s.io/kubernetes/test/utils/client-go/ktesting"

	"github.com/capmgr/capmgr/tools/upstream/integration/util"
)

// TestDRA runs tests of the allocation of devices.
func TestDRA(t *testing.T) {
	run(ktesting.Init(t).WithRESTConfig(util.InitTestAPIServer(t, "dra", nil).KubeConfig), "")
}

func run(c ktesting.TContext, _ string) {
	createNodes(c)
	runSubTest(c, "PerDeviceNodeSelection", testPerDeviceNodeSelection)
	runSubTest(c, "Scoring", testPrioritizedListScoring) // The name of the subtest becomes part of a driver name.
	runSubTest(c, "ExplicitExtendedResource", func(c ktesting.TContext) { testExtendedResource(c, true, true) })
	runSubTest(c, "ImplicitExtendedResource", func(c ktesting.TContext) { testExtendedResource(c, true, false) })
	runSubTest(c, "UsesAllResources", testUsesAllResources)
}

// startSchedulerWithConfig does nothing, because capmgr runs already.
func startSchedulerWithConfig(ktesting.TContext, string) {}
