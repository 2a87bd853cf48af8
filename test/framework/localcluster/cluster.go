package localcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// Options configure a cluster.
type Options struct {
	// Dir is the run directory. It holds the data, certificates and kubeconfigs, and one log file per process in logs/. It is created if it
	// is missing, and must not contain an earlier run.
	Dir string
	// Bin is the folder with the built programs. It defaults to _output/bin in the repository that contains the working directory.
	Bin string
	// Share is the folder with CRDs, stages and samples. It defaults to _output/share in that repository.
	Share string
	// CRDs are files, or folders of files, to install before the controllers start. That matters for kinds that own other objects. The
	// garbage collector looks for new kinds only every 30 seconds, so it may take that long to clean up after a kind that is installed
	// later.
	CRDs []string
	// AuditUsers are the users whose requests the API server writes to AuditLog, as one JSON object per line.
	AuditUsers []string
	// FeatureGates are enabled in the API server and in kube-controller-manager.
	FeatureGates []string
	// APIs are served besides those that are served by default, such as scheduling.k8s.io/v1beta1.
	APIs []string
	// AdmissionPlugins are enabled besides those that are enabled by default, such as ExtendedResourceToleration.
	AdmissionPlugins []string
	// APIServerArgs are further arguments of the API server.
	APIServerArgs []string
	// Memory is the API server's soft memory limit, such as 4GiB. Near that limit, Go's garbage collector spends more CPU time to stay
	// below it. The default is 1GiB.
	Memory string
	// Detached keeps the processes running when this one exits. StopDetached stops them.
	Detached bool
	// Progress is called before each step. It may be nil.
	Progress func(what string)
}

// Cluster is a running control plane.
type Cluster struct {
	// Dir is the absolute path of the run directory.
	Dir string
	// Kubeconfig is the path of the administrator's kubeconfig.
	Kubeconfig string
	// Config is the administrator's client configuration.
	Config *rest.Config
	// AuditLog is the path of the audit log. It is empty unless Options.AuditUsers is set.
	AuditLog string

	bin, share string
	gates      []string // gates holds arguments for both the API server and kube-controller-manager.
	apis       []string // apis holds arguments for the API server only.
	memory     string
	progress   func(what string)
	children   *children
	secrets    *secrets
	client     kubernetes.Interface
	etcdPort   int
	apiPort    int
	installed  sync.Map // installed holds the paths of the CRDs that have been installed.
	stop       func() error
}

// Start starts etcd, kube-apiserver and kube-controller-manager. It returns when the API server is ready and the default namespace has its
// default ServiceAccount, without which no pod is admitted.
//
// ctx limits only the start, and the cluster runs until Stop is called. If Start fails, it leaves nothing running.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	c, err := prepare(o)
	if err != nil {
		return nil, err
	}
	restoreCRDs := func(ctx context.Context) error { return c.restoreCRDs(ctx, o.CRDs...) }
	installCRDs := func(ctx context.Context) error { return c.install(ctx, o.CRDs...) }
	for _, step := range []func(context.Context) error{
		c.startEtcd, restoreCRDs, c.startFirstAPIServer, installCRDs, c.startControllerManager,
	} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, c.Stop())
		}
	}
	return c, nil
}

// Connect returns a Cluster for a control plane that was started elsewhere, for example with kind. dir must contain the administrator's
// kubeconfig, and bin must contain kubectl. The Cluster has no processes, and cannot start any.
func Connect(dir, bin string) (*Cluster, error) {
	kubeconfig := filepath.Join(dir, "kubeconfig")
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", kubeconfig, err)
	}
	config.QPS, config.Burst = 200, 400 // These are the same limits as in adminConfig.
	return &Cluster{Dir: dir, Kubeconfig: kubeconfig, Config: config, bin: bin, stop: func() error { return nil }}, nil
}

// prepare creates the run directory and the files that the processes read.
func prepare(o Options) (*Cluster, error) {
	if err := o.complete(); err != nil {
		return nil, err
	}
	data := filepath.Join(o.Dir, "etcd")
	if _, err := os.Stat(data); err == nil {
		return nil, fmt.Errorf("start a cluster in %s: it holds an earlier run", o.Dir)
	}
	if err := os.MkdirAll(filepath.Join(o.Dir, "logs"), 0o700); err != nil {
		return nil, fmt.Errorf("make the run directory: %w", err)
	}
	s, err := newSecrets(filepath.Join(o.Dir, "secrets"))
	if err != nil {
		return nil, err
	}
	c := &Cluster{
		Dir:        o.Dir,
		Kubeconfig: filepath.Join(o.Dir, "kubeconfig"),
		bin:        o.Bin,
		share:      o.Share,
		gates:      enabled("--feature-gates", o.FeatureGates),
		apis:       append(enabled("--runtime-config", o.APIs), o.APIServerArgs...),
		memory:     cmp.Or(o.Memory, "1GiB"),
		progress:   o.Progress,
		children:   newChildren(o.Dir, o.Detached),
		secrets:    s,
	}
	if len(o.AdmissionPlugins) > 0 {
		c.apis = append(c.apis, "--enable-admission-plugins="+strings.Join(o.AdmissionPlugins, ","))
	}
	if err := c.auditFor(o.AuditUsers); err != nil {
		return nil, err
	}
	c.stop = sync.OnceValue(func() error {
		c.progress("stopping the cluster")
		return c.children.stopAll()
	})
	return c, nil
}

// complete sets defaults and makes all paths absolute.
func (o *Options) complete() error {
	if o.Progress == nil {
		o.Progress = func(string) {}
	}
	if o.Dir == "" {
		return errors.New("start a cluster: no run directory given")
	}
	if o.Bin == "" || o.Share == "" {
		bin, share, err := Output()
		if err != nil {
			return err
		}
		o.Bin, o.Share = orElse(o.Bin, bin), orElse(o.Share, share)
	}
	for _, path := range []*string{&o.Dir, &o.Bin, &o.Share} {
		absolute, err := filepath.Abs(*path)
		if err != nil {
			return fmt.Errorf("resolve %s: %w", *path, err)
		}
		*path = absolute
	}
	return checkBuilt(o.Bin)
}

func orElse(value, fallback string) string {
	if value == "" {
		return fallback
	}
	return value
}

// Stop stops all processes in reverse order, and leaves the run directory in place. It is safe to call it more than once.
func (c *Cluster) Stop() error {
	return c.stop()
}

// StartProcess starts an additional child process, such as the program under test. The process ends with the cluster, and writes to
// logs/<Name>.log in the run directory.
func (c *Cluster) StartProcess(ctx context.Context, spec ProcessSpec) (*Process, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("start %s: %w", spec.Name, err)
	}
	return c.children.start(spec)
}

// Process returns the latest process of that name, such as "kwok", or nil.
func (c *Cluster) Process(name string) *Process {
	return c.children.named(name)
}
