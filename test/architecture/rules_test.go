package architecture

// The tables use the same patterns as the go command: "pkg/cloud" is one package, and "pkg/cloud/..." includes the
// packages below it. Packages of this repository are written without the module path.

// layers are the folders of pkg, from the top down. A package may import its own folder, the folders after it, and api.
var layers = []string{
	"cli", "manager", "console", "snapshotfile", "simulate", "execute", "state", "scheduler", "scaling", "placement",
	"metrics", "ledger", "fit", "workload", "gpu", "cloud", "model", "util",
}

// schedulerParts lists the packages below pkg/scheduler/internal. Each may import only those that come after it.
var schedulerParts = []string{"decidetest", "write", "fleet", "turns", "choose", "rules", "decision", "cluster"}

// stricterImports lists the packages that may import less than their layer allows. The first row that matches applies.
var stricterImports = []struct {
	packages string
	imports  []string
}{
	{"api/...", []string{"api/..."}},
	{"pkg/util/...", []string{"pkg/util/...", "api/..."}},
	{"pkg/model/message", nil},
	{"pkg/model/snapshot", []string{"pkg/model/message", "pkg/util/backoff"}},
	{"pkg/model/...", []string{"pkg/model/..."}},
	{"pkg/cloud/karpenter", []string{"pkg/cloud", "pkg/cloud/catalog", "pkg/util/...", "api/v1alpha1"}},
	{"pkg/cloud/...", []string{"pkg/cloud", "pkg/cloud/catalog", "pkg/util/...", "api/tags"}},
	{"pkg/gpu/agent/...", []string{"pkg/util/...", "api/v1alpha1"}},
	{"pkg/ledger", []string{"pkg/model/...", "pkg/util/...", "api/v1alpha1"}},
	{"pkg/placement/...", []string{"pkg/model/...", "pkg/placement/..."}},
	{"pkg/scaling/limits", []string{"pkg/model/...", "pkg/placement", "pkg/util/times"}},
	{"pkg/scaling/workers", []string{"pkg/model/...", "pkg/placement", "pkg/util/times"}},
	{"pkg/scaling", []string{"pkg/model/...", "pkg/placement", "pkg/scaling/limits", "pkg/util/backoff", "pkg/util/times"}},
	{"pkg/scheduler/...", []string{"pkg/model/...", "pkg/placement/...", "pkg/scaling/...", "pkg/scheduler/...", "pkg/util/times"}},
	{"cmd/capmgr", []string{"pkg/cli", "pkg/cli/admin"}},
	{"cmd/kubectl-capmgr", []string{"pkg/cli", "pkg/cli/submit"}},
	// The judge knows only what users see.
	{"test/judge", []string{"api/...", "pkg/gpu/models", "pkg/workload/lint", "pkg/workload/ray"}},
	// The reference would repeat the mistakes of any code that it shared with the decision.
	{"test/reference", []string{
		"api/...", "pkg/cloud", "pkg/fit", "pkg/model/plan", "pkg/model/snapshot", "pkg/simulate", "pkg/simulate/store",
	}},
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
	{"pkg/cloud/external", []string{"pkg/execute", "pkg/manager", "test/..."},
		"this provider writes to the cluster, which only pkg/execute may do"},
	{"pkg/cloud/karpenter", []string{"pkg/manager", "pkg/cli/...", "test/..."},
		"this provider writes to the cluster, and decisions know nothing about Karpenter"},
	{"pkg/workload/ray/gcs/autoscalerpb", []string{"pkg/workload/ray/gcs", "test/..."}, "other packages use the types of pkg/workload/ray/demand"},
	{"sigs.k8s.io/controller-runtime/pkg/client/...", clients, clientReason},
	// pkg/fit needs a client because it binds volumes on behalf of pkg/execute.
	{"k8s.io/client-go/kubernetes/...", append([]string{"pkg/fit"}, clients...), clientReason},
	{"k8s.io/client-go/dynamic/...", clients, clientReason},
	{"k8s.io/client-go/rest/...", clients, clientReason},
}

// clients are the packages that may have a client for the API server.
var clients = []string{
	"pkg/execute/...", "pkg/cloud/external", "pkg/cloud/karpenter", "pkg/manager", "pkg/manager/webhook", "pkg/console/access",
	"pkg/cli/...", "pkg/ledger", "pkg/util/kube", "cmd/capmgr-agent", "test/...",
}

const (
	schedulerReason = "these packages change with each release of Kubernetes, and one package has to follow"
	clientReason    = "in the running manager, only pkg/execute writes to the cluster"
)

// deciding lists the packages that compute a plan from a snapshot, or that define these two types. They must be pure
// functions, so that the same snapshot always gives the same result.
var deciding = []string{
	"pkg/model/...", "pkg/scheduler/...", "pkg/scaling", "pkg/placement/...", "pkg/console/overview", "pkg/util/backoff",
	"pkg/scaling/limits", "pkg/scaling/workers", "pkg/util/times",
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
		"github.com/chromedp/...", "sigs.k8s.io/controller-runtime/pkg/envtest/...",
	},
		nil, "users do not need test frameworks"},
	{[]string{"pkg/cli", "cmd/kubectl-capmgr"},
		[]string{"k8s.io/kubernetes/...", "k8s.io/autoscaler/...", "github.com/aws/..."},
		nil, "the kubectl plugin is a small program"},
	{[]string{"pkg/gpu/agent/..."},
		[]string{"k8s.io/client-go/...", "sigs.k8s.io/controller-runtime/..."}, nil, clientReason},
	{[]string{"cmd/capmgr"}, []string{"github.com/NVIDIA/go-nvml/..."}, nil,
		"NVML needs cgo, and the image of the manager has no C library"},
}

// impure lists the standard library packages, and the logger, that a pure function may not import directly.
var impure = []string{
	"os/...", "net/...", "syscall", "log/...", "math/rand/...", "crypto/rand",
	"runtime/...", "sync/...", "context", "k8s.io/klog/...",
}
