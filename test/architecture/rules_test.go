package architecture

// Patterns in the tables are those of the go command: "pkg/workload/ray" is one package, "pkg/workload/ray/..." also the packages below
// it. Packages of this repository are written without the path of the module.

// allowedImports has the packages of this repository that a package may import. Every package in api and pkg needs a
// row.
var allowedImports = []struct {
	packages string
	imports  []string
}{
	{"api/...", []string{"api/..."}},
	{"pkg/model/snapshot", nil},
	{"pkg/model/plan", []string{"pkg/model/snapshot"}},
	{"pkg/model/journal", nil},
	{"pkg/model/cluster/sorted", nil},
	{"pkg/util/guard", nil},
	{"pkg/model/gang", []string{"pkg/model/snapshot", "pkg/model/plan"}},
	{"pkg/scheduler/queue", []string{"pkg/model/snapshot", "pkg/model/journal", "pkg/model/gang"}},
	{"pkg/model/cluster", []string{"pkg/model/snapshot", "pkg/model/cluster/sorted", "pkg/model/journal", "pkg/model/gang"}},
	{"pkg/scheduler/preempt",
		[]string{"pkg/model/snapshot", "pkg/model/journal", "pkg/model/gang", "pkg/scheduler/queue", "pkg/model/cluster"}},
	{"pkg/scaling", []string{"pkg/model/snapshot", "pkg/model/plan", "pkg/model/journal", "pkg/model/gang", "pkg/model/cluster"}},
	{"pkg/scheduler/explain", []string{
		"pkg/model/snapshot", "pkg/model/plan", "pkg/model/...", "pkg/scaling", "pkg/scheduler/queue", "pkg/scheduler/preempt",
	}},
	{"pkg/scheduler", []string{"pkg/model/snapshot", "pkg/model/plan", "pkg/model/...", "pkg/scaling", "pkg/scheduler/..."}},
	{"pkg/gpu/dra", []string{"pkg/model/snapshot"}},
	{"pkg/gpu/sharing", []string{"api/..."}},
	{"pkg/fit", []string{"pkg/model/snapshot", "pkg/gpu/dra", "pkg/gpu/sharing", "pkg/util/guard"}},
	{"pkg/cli/config", []string{"api/..."}},
	{"pkg/cli", []string{"api/...", "pkg/..."}},
	{"pkg/console/access", []string{"api/...", "pkg/..."}},
	{"pkg/cloud/...", []string{"pkg/cloud", "pkg/util/guard", "api/tags"}},
	{"pkg/workload/ray/...", []string{"pkg/workload/ray/...", "pkg/gpu/sharing", "pkg/model/snapshot", "pkg/util/guard", "api/..."}},
	{"pkg/manager/webhook", []string{"pkg/model/snapshot", "pkg/gpu/sharing", "pkg/workload/ray", "pkg/util/guard", "api/..."}},
	{"pkg/workload/kinds", []string{"pkg/model/snapshot", "pkg/workload/ray", "api/..."}},
	{"pkg/state", []string{
		"pkg/model/snapshot", "pkg/workload/kinds", "pkg/fit", "pkg/gpu/dra", "pkg/gpu/sharing", "pkg/workload/ray/...", "pkg/cloud",
		"pkg/util/guard", "api/...",
	}},
	{"pkg/metrics", []string{"pkg/model/snapshot", "pkg/model/plan", "pkg/cloud", "api/..."}},
	{"pkg/execute", []string{
		"pkg/model/snapshot", "pkg/workload/kinds", "pkg/model/plan", "pkg/fit", "pkg/gpu/sharing", "pkg/workload/ray/...",
		"pkg/cloud/...", "pkg/state", "pkg/metrics", "pkg/cli/migrate", "pkg/util/guard", "api/...",
	}},
	{"pkg/simulate", []string{
		"pkg/model/snapshot", "pkg/workload/kinds", "pkg/model/plan", "pkg/scheduler", "pkg/fit", "pkg/gpu/dra", "pkg/gpu/sharing",
		"pkg/workload/ray/...", "pkg/cloud", "pkg/state", "pkg/execute", "pkg/cli/config", "pkg/simulate/trial", "api/...",
	}},
	{"pkg/simulate/trial", []string{"pkg/model/plan", "api/..."}},
	{"pkg/console/report", []string{"pkg/simulate", "pkg/simulate/trial", "pkg/console/web/svg"}},
	{"pkg/cli/doctor", []string{"pkg/cloud/...", "pkg/manager/webhook", "api/..."}},
	{"pkg/cli/migrate", []string{"pkg/workload/kinds", "pkg/model/plan", "pkg/gpu/sharing", "api/..."}},
	{"pkg/console/overview", []string{"pkg/model/snapshot", "pkg/model/plan", "pkg/scaling", "pkg/scheduler/explain"}},
	{"pkg/console/web", []string{"pkg/model/snapshot", "pkg/model/plan", "pkg/console/overview", "pkg/simulate/trial", "pkg/console/web/svg", "pkg/util/guard"}},
	{"pkg/console/web/svg", nil},
	{"pkg/manager/loop", []string{"api/...", "pkg/..."}},
	{"pkg/gpu/agent/...", []string{"api/v1alpha1"}},
}

// allowedImporters has the packages that may import a package directly. The first row that matches an import applies.
var allowedImporters = []struct {
	imported string
	by       []string
	reason   string
}{
	{"k8s.io/autoscaler/cluster-autoscaler/apis/...", []string{"pkg/cloud/external", "test/fakes/fakeautoscaler"},
		"only one provider creates ProvisioningRequests"},
	{"k8s.io/autoscaler/...", []string{"pkg/fit"}, schedulerReason},
	{"k8s.io/kube-scheduler/...", []string{"pkg/fit"}, schedulerReason},
	{"k8s.io/kubernetes/...", []string{"pkg/fit"}, schedulerReason},
	{"github.com/aws/...", []string{"pkg/cloud/aws", "test/fakes/fakeaws/...", "test/conformance/moto"},
		"other packages use the interface in pkg/cloud"},
	{"pkg/cloud/external", []string{"pkg/execute", "cmd/...", "test/..."},
		"this provider writes to the cluster, which only pkg/execute may do"},
	{"pkg/workload/ray/gcs/autoscalerpb", []string{"pkg/workload/ray/gcs", "test/..."}, "other packages use the types of pkg/workload/ray/demand"},
	{"sigs.k8s.io/controller-runtime/pkg/client/...", append([]string{"pkg/cli/doctor"}, clients...), clientReason},
	// for pkg/execute, it binds volumes
	{"k8s.io/client-go/kubernetes/...", append([]string{"pkg/fit"}, clients...), clientReason},
	{"k8s.io/client-go/dynamic/...", clients, clientReason},
	{"k8s.io/client-go/rest/...", clients, clientReason},
}

// clients are the packages that may have a client for the API server.
var clients = []string{
	"pkg/execute", "pkg/cloud/external", "pkg/manager/webhook", "pkg/cli", "pkg/console/access", "cmd/...", "test/...",
}

const (
	schedulerReason = "these packages change with each release of Kubernetes, and one package has to follow"
	clientReason    = "only pkg/execute writes to the cluster"
)

// deciding are the packages that compute a plan from a snapshot, or say what both mean. They are pure functions: the
// same snapshot gives the same result.
var deciding = []string{
	"pkg/model/snapshot", "pkg/model/cluster/sorted", "pkg/model/plan", "pkg/model/...", "pkg/scheduler/...", "pkg/scaling", "pkg/console/overview",
}

// forbiddenDependencies has the packages that a package may not depend on, directly or through others.
var forbiddenDependencies = []struct {
	packages  []string
	forbidden []string
	except    []string
	reason    string
}{
	{deciding, []string{
		"k8s.io/client-go/...", "sigs.k8s.io/controller-runtime/...", "github.com/aws/...",
		"k8s.io/autoscaler/...", "k8s.io/kubernetes/...", "github.com/ray-project/...",
	},
		nil, "decisions are pure functions"},
	{[]string{"pkg/cloud", "pkg/cloud/aws"}, []string{"k8s.io/...", "sigs.k8s.io/...", "github.com/ray-project/..."},
		nil, "a cloud provider does not depend on Kubernetes"},
	{[]string{"pkg/workload/ray/demand"},
		[]string{"google.golang.org/...", "k8s.io/client-go/...", "github.com/ray-project/..."},
		nil, "decisions use these types and do not depend on the protocol"},
	{[]string{"cmd/...", "pkg/..."}, []string{"github.com/ray-project/..."},
		[]string{"github.com/ray-project/kuberay/ray-operator/apis/ray/v1"}, "the API types of KubeRay are enough"},
	{[]string{"cmd/...", "pkg/..."}, []string{"k8s.io/autoscaler/..."},
		[]string{"k8s.io/autoscaler/cluster-autoscaler/utils/drain"},
		"the rest of Cluster Autoscaler compiles only with its own release of Kubernetes"},
	{[]string{"cmd/..."}, []string{
		"github.com/onsi/...", "github.com/stretchr/...", "pgregory.net/...", "go.uber.org/goleak/...",
	},
		nil, "users do not need test frameworks"},
	{[]string{"cmd/..."}, []string{"k8s.io/cli-runtime/...", "sigs.k8s.io/kustomize/..."}, nil,
		"they add about 100 packages to the build; the flags of kubectl are in client-go as well"},
	{[]string{"pkg/cli", "cmd/kubectl-capmgr"},
		[]string{"k8s.io/kubernetes/...", "k8s.io/autoscaler/...", "github.com/aws/..."},
		nil, "the kubectl plugin is a small program"},
	{[]string{"pkg/gpu/agent/..."},
		[]string{"k8s.io/client-go/...", "sigs.k8s.io/controller-runtime/..."}, nil, clientReason},
	{[]string{"cmd/capmgr"}, []string{"github.com/NVIDIA/go-nvml/..."}, nil,
		"NVML needs cgo, and the image of the manager has no C library"},
}

// impure are the packages of the standard library, and the logger, that a pure function may not import directly.
var impure = []string{
	"os/...", "net/...", "syscall", "log/...", "math/rand/...", "crypto/rand",
	"runtime/...", "sync/...", "context", "k8s.io/klog/...",
}
