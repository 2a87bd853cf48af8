package e2e

import (
	"context"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/usage"
	"github.com/capmgr/capmgr/test/fakes/fakedcgm"
)

// TestDCGMExporter has a node with one pod for each kind of answer. An observer reads the exporters first, and then a scheduler.
func TestDCGMExporter(t *testing.T) {
	inParallel(t)
	b := startControlPlane(t)
	if err := b.Apply(t.Context(), filepath.Join(b.share, "kuberay", "crds")); err != nil {
		t.Fatal(err)
	}
	if err := b.StartKWOKForNodes(t.Context()); err != nil {
		t.Fatal(err)
	}
	answer := func(pod string, percent float64, fault fakedcgm.Fault) fakedcgm.Node {
		return fakedcgm.Node{Devices: []fakedcgm.Device{{Pods: []string{"default/" + pod}, Percent: percent}}, Fault: fault}
	}
	b.addMeasuredNode(t, "busy", answer("busy", 60, fakedcgm.NoFault))
	b.addMeasuredNode(t, "idle", answer("idle", 0, fakedcgm.NoFault))
	b.addMeasuredNode(t, "malformed", answer("malformed", 0, fakedcgm.Malformed))
	b.addMeasuredNode(t, "huge", answer("huge", 0, fakedcgm.Huge))
	slow := b.addMeasuredNode(t, "slow", answer("slow", 0, fakedcgm.Slow))
	if _, err := b.Kubectl(t.Context(), strings.NewReader(exporterDaemonSet), "apply", "-f", "-"); err != nil {
		t.Fatal(err)
	}

	b.install(t, "--set=observeOnly=true", fmt.Sprint("--set=configOverrides.webhook.port=", freePort(t)),
		"--set=configOverrides.dcgmExporter.namespace=kube-system,configOverrides.dcgmExporter.name=dcgm-exporter")
	observer := b.runDeployment(t, "observer", "")
	eventually(t, 2*time.Minute, "the log to name each bad answer", func(context.Context) (bool, string, error) {
		log, err := os.ReadFile(observer.LogPath)
		isLogged := func(cause string) bool { return strings.Contains(string(log), cause) }
		return allOf([]string{"is malformed", "is larger than", "deadline exceeded"}, isLogged), string(log), err
	})
	observer.waitForUtilization(t, "map[busy:60 idle:0]")

	b.install(t, "--reset-then-reuse-values", "--set=observeOnly=false")
	if err := observer.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	slow.Set(answer("slow", 30, fakedcgm.NoFault))
	b.runDeployment(t, "scheduler", "").waitForUtilization(t, "map[busy:60 idle:0 slow:30]")
}

// waitForUtilization waits for a new report in which exactly the given workloads have been measured.
func (m *deployedManager) waitForUtilization(t *testing.T, want string) {
	t.Helper()
	began := time.Now()
	m.waitForUsage(t, "the utilization "+want, func(r *usage.Report) bool {
		got := map[string]float64{}
		for _, row := range r.Rows {
			if row.Utilization != nil {
				got[row.Name] = math.Round(row.Utilization.Percent)
			}
		}
		return r.To.After(began) && fmt.Sprint(got) == want
	})
}

const (
	// The DaemonSet adopts the pods of measuredNode, each of which has another port on the loopback interface.
	exporterDaemonSet = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: dcgm-exporter, namespace: kube-system}
spec:
  selector: {matchLabels: {app: dcgm-exporter}}
  updateStrategy: {type: OnDelete}
  template:
    metadata: {labels: {app: dcgm-exporter}}
    spec:
      nodeSelector: {node.kubernetes.io/instance-type: g5.xlarge}
      tolerations: [{operator: Exists}]
      containers: [{name: exporter, image: dcgm-exporter}]`

	measuredNode = `
apiVersion: v1
kind: Node
metadata: {name: %[1]s, labels: {node.kubernetes.io/instance-type: g5.xlarge}}
status:
  capacity: {cpu: 4, memory: 16Gi, pods: 110, nvidia.com/gpu: 1}
  conditions: [{type: Ready, status: "True"}]
---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, namespace: default}
spec:
  nodeName: %[1]s
  containers: [{name: main, image: train, resources: {limits: {nvidia.com/gpu: 1}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, namespace: kube-system, labels: {app: dcgm-exporter}}
spec:
  nodeName: %[1]s
  containers: [{name: exporter, image: dcgm-exporter, ports: [{name: metrics, containerPort: %[2]d}]}]`
)

// addMeasuredNode adds a node with a pod of the same name and a ready exporter.
func (b *controlPlane) addMeasuredNode(t *testing.T, name string, answer fakedcgm.Node) *fakedcgm.Exporter {
	t.Helper()
	exporter := fakedcgm.Start(answer)
	t.Cleanup(exporter.Close)
	address := exporter.Listener.Addr().(*net.TCPAddr)
	eventually(t, time.Minute, "the API server to accept the objects", func(ctx context.Context) (bool, string, error) {
		out, err := b.Kubectl(ctx, strings.NewReader(fmt.Sprintf(measuredNode, name, address.Port)), "apply", "-f", "-")
		return true, out, err
	})
	b.kubectl(t, "-n=kube-system", "patch", "pod/"+name, "--subresource=status",
		fmt.Sprintf(`--patch={"status": {"phase": "Running", "podIP": %q, "conditions": [{"type": "Ready", "status": "True"}]}}`, address.IP))
	return exporter
}
