//go:build tools

// Package upstream keeps in go.mod what the suites import. test/conformance/upstream adds their files when it builds them.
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
