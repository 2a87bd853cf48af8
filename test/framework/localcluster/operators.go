package localcluster

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// Operator is the operator of some kinds of workloads. tools/build.sh builds it, and copies its manifests.
type Operator struct {
	// name is the name of its program, of its process, and of its folder in Options.Share.
	name string
	// target is the argument of tools/build.sh that builds it.
	target string
	// config has the fields of its configuration file that differ between operators.
	config string
	// podLabel selects the pods for its webhooks. Its kustomization adds this selector to the generated manifests.
	podLabel string
}

// These are the operators that StartOperator can start.
var (
	JobSet = Operator{
		name: "jobset", target: "operators", podLabel: "jobset.sigs.k8s.io/jobset-name",
		config: "apiVersion: config.jobset.x-k8s.io/v1alpha1\ninternalCertManagement: {enable: false}",
	}
	LeaderWorkerSet = Operator{
		name: "lws", target: "operators", podLabel: "leaderworkerset.sigs.k8s.io/name",
		config: "apiVersion: config.lws.x-k8s.io/v1alpha1\ninternalCertManagement: {enable: false}",
	}
	// Trainer is Kubeflow Trainer. It needs JobSet.
	Trainer = Operator{
		name: "trainer", target: "kubeflow",
		config: "apiVersion: config.trainer.kubeflow.org/v1alpha1\ncertManagement: {enable: false}",
	}
	MPI = Operator{name: "mpi-operator", target: "kubeflow"}
)

// CRDs returns the folder with the CRDs of the operator, in Options.Share.
func (o Operator) CRDs(share string) string { return filepath.Join(share, o.name, "crds") }

// StartOperator installs the CRDs of an operator, starts it, and registers its webhooks. It may take another moment
// until the API server calls them and they answer.
func (c *Cluster) StartOperator(ctx context.Context, o Operator) error {
	path := filepath.Join(c.bin, o.name)
	if !exists(path) {
		return fmt.Errorf("find %s: it is not built, run `tools/build.sh %s`", path, o.target)
	}
	if err := c.install(ctx, o.CRDs(c.share)); err != nil {
		return err
	}
	kubeconfig, err := c.identityKubeconfig(o.name)
	if err != nil {
		return err
	}
	c.progress("starting " + o.name)
	if o == MPI {
		return c.startMPIOperator(ctx, path, kubeconfig)
	}
	dir := filepath.Join(c.Dir, o.name)
	ports, err := c.startServer(ctx, server{
		name:  o.name,
		ports: 2,
		spec: func(ports []int) (ProcessSpec, error) {
			config, err := c.configureOperator(o, dir, ports[0], ports[1])
			args := []string{"--kubeconfig=" + kubeconfig, "--config=" + config}
			return ProcessSpec{Path: path, Args: args, Env: []string{"TMPDIR=" + dir}}, err
		},
		ready: func(ctx context.Context, ports []int) error {
			return healthy(ctx, "http://"+address(ports[1])+"/readyz")
		},
		needs: []*Process{c.Process(apiServer)},
	})
	if err != nil {
		return err
	}
	return c.registerWebhooks(ctx, o, ports[0])
}

// startMPIOperator starts the MPI operator and waits until it has taken its Lease, because it has no health endpoint to ask.
func (c *Cluster) startMPIOperator(ctx context.Context, path, kubeconfig string) error {
	return c.startServerOn(ctx, server{
		name: MPI.name,
		spec: func([]int) (ProcessSpec, error) {
			return ProcessSpec{Path: path, Args: []string{
				"--kubeConfig=" + kubeconfig, "--lock-namespace=" + metav1.NamespaceSystem, "--kube-api-qps=50", "--kube-api-burst=100",
			}}, nil
		},
		ready: func(ctx context.Context, _ []int) error {
			_, err := c.client.CoordinationV1().Leases(metav1.NamespaceSystem).Get(ctx, MPI.name, metav1.GetOptions{})
			return err
		},
		needs: []*Process{c.Process(apiServer)},
	}, nil)
}

// configureOperator writes the configuration file of an operator to a folder, and returns its path. The webhooks borrow
// the certificate of the API server, which is valid for the same address.
func (c *Cluster) configureOperator(o Operator, dir string, webhookPort, healthPort int) (string, error) {
	// Kubeflow Trainer has no setting for this folder, and looks for it below TMPDIR.
	certificates := filepath.Join(dir, "k8s-webhook-server", "serving-certs")
	if err := os.MkdirAll(certificates, 0o700); err != nil {
		return "", err
	}
	for _, suffix := range []string{".crt", ".key"} {
		if err := os.Symlink(c.secrets.file("apiserver"+suffix), filepath.Join(certificates, "tls"+suffix)); err != nil && !os.IsExist(err) {
			return "", err
		}
	}
	webhook := fmt.Sprintf("host: 127.0.0.1, port: %d", webhookPort)
	if o != Trainer {
		webhook += fmt.Sprintf(", certDir: %q", certificates)
	}
	path, text := filepath.Join(dir, "config.yaml"), fmt.Sprintf(`%s
kind: Configuration
leaderElection: {leaderElect: false}
metrics: {bindAddress: "0"}
health: {healthProbeBindAddress: %q}
webhook: {%s}
`, o.config, address(healthPort), webhook)
	return path, os.WriteFile(path, []byte(text), 0o600)
}

// registerWebhooks creates the webhook configurations of an operator, with a port of this machine in place of its Service.
func (c *Cluster) registerWebhooks(ctx context.Context, o Operator, port int) error {
	text, err := os.ReadFile(filepath.Join(c.share, o.name, "webhook", "manifests.yaml"))
	if err != nil {
		return err
	}
	for manifest := range strings.SplitSeq(strings.TrimPrefix(string(text), "---\n"), "\n---\n") {
		// This type can also hold a ValidatingWebhookConfiguration, which has no other fields.
		var config admissionv1.MutatingWebhookConfiguration
		if err := yaml.UnmarshalStrict([]byte(manifest), &config); err != nil {
			return fmt.Errorf("read the webhooks of %s: %w", o.name, err)
		}
		if len(config.Webhooks) == 0 { // A licence may come before the first object.
			continue
		}
		config.Name = o.name
		for k := range config.Webhooks {
			w := &config.Webhooks[k]
			url := "https://" + address(port) + *w.ClientConfig.Service.Path
			w.ClientConfig = admissionv1.WebhookClientConfig{URL: &url, CABundle: c.secrets.ca}
			w.TimeoutSeconds = new(int32(30)) // The machine may be busy.
			if w.Rules[0].Resources[0] == "pods" {
				w.ObjectSelector = &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
					{Key: o.podLabel, Operator: metav1.LabelSelectorOpExists},
				}}
			}
		}
		changed, err := yaml.Marshal(config)
		if err != nil {
			return err
		}
		if _, err := c.Kubectl(ctx, bytes.NewReader(changed), "create", "--filename=-"); err != nil {
			return err
		}
	}
	return nil
}
