// Package stack runs capmgr on a local control plane, together with KWOK, the KubeRay operator, the manifests in deploy/ and a fake AWS. It
// can also connect to a kind cluster that has all of those. The demo, the end-to-end tests and the benchmarks use it.
package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/localcluster"
)

// Options configure a Stack. The default is deploy/kind with instances that boot in seconds.
type Options struct {
	// Dir is the run directory. It must not exist yet.
	Dir string
	// Detached keeps the processes running when this one exits.
	Detached bool
	// Progress is called before each step. It may be nil.
	Progress func(string)
	AWS      *fakeaws.Config
	// Example is the directory in deploy/ with the queues. Default: kind.
	Example string
	// Config is the configuration file of capmgr. Default: config.yaml of the example. Its webhook gets an address of
	// this machine.
	Config string
	// KubeRay configures the operator. Its batch scheduler is kai-scheduler if the configuration has no webhook, and
	// none otherwise.
	KubeRay localcluster.KubeRay
	// CRDs are files or directories of additional CRDs.
	CRDs []string
	// FeatureGates, APIs, AdmissionPlugins, APIServerArgs and Memory mean the same as in localcluster.Options.
	FeatureGates, APIs, AdmissionPlugins, APIServerArgs []string
	Memory                                              string
	// WithoutCapmgr installs nothing of capmgr and gives KubeRay no batch scheduler, so that a test can install the chart with Helm.
	// See ChartRunner.
	WithoutCapmgr bool
	// WithoutKubeRay does not start the KubeRay operator.
	WithoutKubeRay bool
	// WithoutKWOK does not start KWOK.
	WithoutKWOK bool
	// RealPods makes KWOK simulate only the nodes, so that package podrunner can run their pods.
	RealPods bool
	// Proxy is the SOCKS5 proxy of the manager for connections to Ray heads. Default: none.
	Proxy string
	// Audit writes the requests of capmgr's service account to AuditLog.
	Audit bool
}

// ServiceAccount is capmgr's user name at the API server.
const ServiceAccount = "system:serviceaccount:capmgr-system:capmgr"

// Stack is a running cluster. Its clients have administrator permissions.
type Stack struct {
	*localcluster.Cluster
	Root   string // Root is the root of the repository.
	Client client.WithWatch
	Kube   kubernetes.Interface
	AWS    *fakeaws.Admin

	config      string
	webhookPort int // webhookPort is 0 if there is no webhook.
	proxy       string
	bin, share  string
	awsURL      string
	account     string // account is the path of the kubeconfig for capmgr's service account.

	schedulesByLabel bool // The configuration has webhook.scheduleByQueueLabel.
}

// These are the names of the stack's own processes.
const (
	ManagerProcess = "capmgr"
	FakeAWSProcess = "fakeaws"
)

// Start starts everything except the manager. The caller must call Stop.
func Start(ctx context.Context, o Options) (*Stack, error) {
	bin, share, err := localcluster.Output()
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"capmgr", "fakeaws"} {
		if _, err := os.Stat(filepath.Join(bin, name)); err != nil {
			return nil, fmt.Errorf("%s is not built, run `make build fakeaws`: %w", name, err)
		}
	}
	s := &Stack{bin: bin, share: share, Root: filepath.Dir(filepath.Dir(bin)), config: o.Config, proxy: o.Proxy}
	example := cmp.Or(o.Example, "kind")
	if s.config == "" {
		s.config = filepath.Join(s.Root, "deploy", example, "config.yaml")
	}
	progress := o.Progress
	if progress == nil {
		progress = func(string) {}
	}
	var audited []string
	if o.Audit {
		audited = []string{ServiceAccount}
	}
	crds := []string{o.KubeRay.CRDs(share)}
	if !o.WithoutCapmgr {
		crds = append(crds, filepath.Join(s.Root, "deploy", "chart", "crds"))
	}
	s.Cluster, err = localcluster.Start(ctx, localcluster.Options{
		Dir: o.Dir, Bin: bin, Share: share, Detached: o.Detached, Progress: progress, AuditUsers: audited,
		FeatureGates: o.FeatureGates, APIs: o.APIs, AdmissionPlugins: o.AdmissionPlugins, Memory: o.Memory,
		APIServerArgs: o.APIServerArgs, CRDs: append(crds, o.CRDs...),
	})
	if err != nil {
		return nil, err
	}
	type step struct {
		what string
		do   func(context.Context) error
	}
	steps := []step{
		{"clients", func(context.Context) error { return errors.Join(s.connect(), s.configureWebhook()) }},
		{"KWOK", s.startKWOK(o)},
		{"the KubeRay operator", s.startKubeRay(o)},
		{"the fake AWS", func(ctx context.Context) error { return s.startAWS(ctx, o.AWS) }},
	}
	if !o.WithoutCapmgr {
		steps = append(steps,
			step{"the manifests", func(ctx context.Context) error { return s.deploy(ctx, example) }},
			step{"the webhook", s.installWebhook})
	}
	for _, step := range steps {
		progress(step.what)
		if err := step.do(ctx); err != nil {
			return nil, errors.Join(fmt.Errorf("start %s: %w", step.what, err), s.Stop())
		}
	}
	return s, nil
}

func (s *Stack) startKWOK(o Options) func(context.Context) error {
	return func(ctx context.Context) error {
		if o.WithoutKWOK {
			return nil
		}
		if o.RealPods {
			return s.StartKWOKForNodes(ctx)
		}
		if err := s.StartKWOK(ctx); err != nil {
			return err
		}
		return s.Apply(ctx, filepath.Join(s.Root, "deploy", "kind", "gpu-holder.yaml"))
	}
}

func (s *Stack) startKubeRay(o Options) func(context.Context) error {
	return func(ctx context.Context) error {
		if o.WithoutKubeRay {
			return nil
		}
		if s.webhookPort == 0 && !o.WithoutCapmgr {
			o.KubeRay.BatchScheduler = "kai-scheduler"
		}
		return s.StartKubeRay(ctx, o.KubeRay)
	}
}

// connect creates the clients.
func (s *Stack) connect() error {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		clientgoscheme.AddToScheme, rayv1.AddToScheme, apiextensionsv1.AddToScheme,
		queuev2.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			return err
		}
	}
	var err error
	quiet := rest.CopyConfig(s.Config)
	quiet.WarningHandlerWithContext = rest.NoWarnings{}
	if s.Client, err = client.NewWithWatch(quiet, client.Options{Scheme: scheme}); err != nil {
		return err
	}
	s.Kube, err = kubernetes.NewForConfig(s.Config)
	return err
}

// startAWS starts the fake AWS, and waits for its address.
func (s *Stack) startAWS(ctx context.Context, config *fakeaws.Config) error {
	if config == nil {
		config = AWSConfig()
	}
	data, err := yaml.Marshal(config)
	if err != nil {
		return fmt.Errorf("encode configuration: %w", err)
	}
	path, address := filepath.Join(s.Dir, "fakeaws.yaml"), filepath.Join(s.Dir, "fakeaws.url")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		return err
	}
	p, err := s.StartProcess(ctx, localcluster.ProcessSpec{
		Name: FakeAWSProcess, Path: filepath.Join(s.bin, "fakeaws"),
		Args: []string{"--config=" + path, "--kubeconfig=" + s.Kubeconfig, "--address-file=" + address},
	})
	if err != nil {
		return err
	}
	return poll(ctx, "the fake AWS to write its address", func(context.Context) (bool, error) {
		select {
		case <-p.Done():
			return false, p.Ended()
		default:
		}
		url, err := os.ReadFile(address)
		s.awsURL = strings.TrimSpace(string(url))
		if err == nil && s.awsURL != "" {
			s.AWS = fakeaws.NewAdmin(s.awsURL)
		}
		return s.AWS != nil, nil
	})
}

// AWSConfig returns the configuration of a fake AWS with the node groups of deploy/kind.
func AWSConfig() *fakeaws.Config {
	tags := map[string]string{tags.Managed: "true", tags.Cluster: "kind-capmgr"}
	return &fakeaws.Config{
		Region: "us-east-1", ClusterName: "kind-capmgr", Seed: 1,
		Delays: fakeaws.Delays{
			Launch: fakeaws.For(time.Second), Ready: fakeaws.For(3 * time.Second), GPU: fakeaws.For(3 * time.Second),
			Spread: fakeaws.For(2 * time.Second), Terminate: fakeaws.For(time.Second),
		},
		Groups: []fakeaws.GroupConfig{
			{Name: "g5-xlarge", InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 8, Tags: tags},
			{Name: "g5-2xlarge", InstanceType: "g5.2xlarge", Zone: "us-east-1a", Max: 4, Tags: tags},
			{Name: "g5-12xlarge", InstanceType: "g5.12xlarge", Zone: "us-east-1a", Max: 2, Tags: tags},
		},
	}
}

// startTimeout is how long a part of the stack may take to start on a busy machine.
const startTimeout = 5 * time.Minute

// poll polls until done returns true, or startTimeout has passed.
func poll(ctx context.Context, what string, done func(context.Context) (bool, error)) error {
	err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, startTimeout, true, done)
	if err != nil && wait.Interrupted(err) && ctx.Err() == nil {
		return fmt.Errorf("timed out after %s waiting for %s", startTimeout, what)
	}
	if err != nil {
		return fmt.Errorf("wait for %s: %w", what, err)
	}
	return nil
}
