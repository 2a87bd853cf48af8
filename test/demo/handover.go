package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// handOver prepares a cluster that keeps running for its user, and prints commands to try.
func handOver(ctx context.Context, out io.Writer, s *stack.Stack, manager *stack.Manager) error {
	// While the queue default has a child, workloads without a queue label cannot run.
	_, err := s.Kubectl(ctx, nil, "delete", "--ignore-not-found", "pod/build-pod", "queues.scheduling.run.ai/test")
	if err != nil {
		return err
	}
	if err := publishConfiguration(ctx, s); err != nil {
		return fmt.Errorf("put the configuration into the cluster: %w", err)
	}
	// KWOK would end the submitter of a RayJob at once, and KubeRay would then fail the job.
	if _, err := s.Kubectl(ctx, nil, "delete", "--ignore-not-found", "stage", "pod-complete"); err != nil {
		return err
	}
	if err := s.ApplyText(ctx, operatorManifest); err != nil {
		return fmt.Errorf("describe the KubeRay operator: %w", err)
	}
	page, err := s.ServePage(ctx, manager.UI)
	if err != nil {
		return err
	}
	script := s.Dir + "/env"
	text := "export PATH=" + shellQuote(s.Root+"/_output/bin") + `:"$PATH"` + "\n"
	for _, variable := range append(s.Environment(), "KUBECONFIG="+s.Kubeconfig, "CAPMGR_MANAGER_ADDRESS="+manager.UI) {
		text += "export " + shellQuote(variable) + "\n"
	}
	if err := os.WriteFile(script, []byte(text), 0o600); err != nil {
		return fmt.Errorf("write the environment: %w", err)
	}
	fmt.Fprintf(out, `
The cluster is still running. Its web page is at %s

Commands to try. The first one points this shell at the demo and its fake AWS:

  source %s
  capmgr status
  capmgr plan -f test/demo/manifests/train.yaml
  kubectl apply -f test/demo/manifests/train.yaml
  kubectl get capacityrequests,nodes,pods -o wide
  capmgr explain raycluster/train
  capmgr explain nodegroup/g5-xlarge
  kubectl apply -f examples

Stop it with: make demo-down

`, page, shellQuote(script))
	return nil
}

// operatorManifest stands for the KubeRay operator, which runs as a local process. `capmgr doctor` looks for its Deployment.
const operatorManifest = `apiVersion: apps/v1
kind: Deployment
metadata: {name: kuberay-operator, namespace: kube-system}
spec:
  selector: {matchLabels: {app: kuberay-operator}}
  template:
    metadata: {labels: {app: kuberay-operator}}
    spec:
      nodeName: cpu-1
      containers: [{name: kuberay-operator, image: quay.io/kuberay/operator, env: [{name: RAYJOB_STATUS_CHECK_TIMEOUT_SECONDS, value: "3600"}]}]`

// keepDashboards moves the dashboards of the Ray heads into a process that outlives this one. KubeRay cannot run a RayJob without them.
func keepDashboards(ctx context.Context, s *stack.Stack, dashboards *fakedashboard.Server) error {
	program, err := os.Executable()
	if err = errors.Join(err, dashboards.Stop()); err != nil {
		return fmt.Errorf("hand over the dashboards: %w", err)
	}
	_, err = s.StartProcess(ctx, localcluster.ProcessSpec{
		Name: "dashboards", Path: program, Args: []string{"--serve-dashboards=" + strings.TrimPrefix(dashboards.URL, "http://")},
	})
	return err
}

// publishConfiguration writes the manager's configuration to the place where the commands look for it. That is needed
// because the manager does not run as a pod here.
func publishConfiguration(ctx context.Context, s *stack.Stack) error {
	manifest, err := s.Kubectl(ctx, nil, "create", "configmap", "capmgr-config", "--namespace=capmgr-system",
		"--from-file=config.yaml="+s.ConfigPath(), "--dry-run=client", "--output=yaml")
	if err != nil {
		return err
	}
	return s.ApplyText(ctx, manifest)
}

func shellQuote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
