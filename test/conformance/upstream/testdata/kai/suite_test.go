package kai

import (
	"os"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"

	"github.com/capmgr/capmgr/tools/upstream/kai/modules/utils"
	"github.com/capmgr/capmgr/tools/upstream/kai/modules/wait/watcher"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/applying_options"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/elastic"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/min_subgroups"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/node_order"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/predicates"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/priority"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/quota"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/resources"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/subgroups"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/allocate/topology"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/consolidation"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/integrations/k8s_native"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/integrations/third_party/ray.io"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/preempt"
	_ "github.com/capmgr/capmgr/tools/upstream/kai/suites/reclaim"
)

func TestKAI(t *testing.T) {
	timeout, err := time.ParseDuration(os.Getenv("CAPMGR_WAIT"))
	if err != nil {
		t.Fatal(err)
	}
	watcher.FlowTimeout = timeout
	utils.SetLogger()
	gomega.RegisterFailHandler(ginkgo.Fail)
	ginkgo.RunSpecs(t, "KAI Scheduler")
}
