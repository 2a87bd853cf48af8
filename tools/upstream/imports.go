//go:build tools

// Package upstream imports the dependencies of the upstream test suites, so that they stay in go.mod.
// test/conformance/upstream adds the files of the suites when it builds them.
package upstream

import (
	_ "github.com/kai-scheduler/KAI-scheduler/test/e2e/suites/integrations/third_party/ray.io"
	_ "github.com/kai-scheduler/KAI-scheduler/test/e2e/suites/reclaim"
	_ "k8s.io/kubernetes/pkg/controller/volume/persistentvolume"
	_ "k8s.io/kubernetes/pkg/volume/testing"
	_ "k8s.io/kubernetes/test/e2e/framework/node/init"
	_ "k8s.io/kubernetes/test/e2e/scheduling"
	_ "k8s.io/kubernetes/test/integration/dra"
	_ "k8s.io/kubernetes/test/integration/scheduler/podgroup/stepsframework"
)
