package operators

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

var suite = flag.String("operators", "", `the operators to test: "kubernetes" for JobSet and LeaderWorkerSet, or "kubeflow"`)

// suites has the operators that run for each value of the flag.
var suites = map[string][]localcluster.Operator{
	"kubernetes": {localcluster.JobSet, localcluster.LeaderWorkerSet},
	"kubeflow":   {localcluster.JobSet, localcluster.Trainer, localcluster.MPI},
}

// cluster is shared by all tests.
var cluster *stack.Stack

func TestMain(m *testing.M) {
	// The tests mostly wait for controllers, so more of them run at once than there are processors.
	if err := flag.Set("test.parallel", "8"); err != nil {
		panic(err)
	}
	flag.Parse()
	ctrl.SetLogger(logr.Discard())
	if *suite == "" {
		m.Run()
		return
	}
	if err := runWithCluster(m); err != nil {
		fmt.Fprintln(os.Stderr, "FAIL:", err)
		os.Exit(1)
	}
}

// runWithCluster runs the tests. It keeps the logs of the cluster if they fail.
func runWithCluster(m *testing.M) error {
	if suites[*suite] == nil {
		return fmt.Errorf("there is no suite %q", *suite)
	}
	dir, err := os.MkdirTemp("", "capmgr-operators-")
	if err != nil {
		return err
	}
	err = startCluster(context.Background(), filepath.Join(dir, "stack"))
	if err == nil && m.Run() != 0 {
		err = errors.New("some tests have failed")
	}
	if err == nil {
		err = checkPermissions()
	}
	if cluster != nil {
		err = errors.Join(err, cluster.Stop())
	}
	if err != nil {
		return fmt.Errorf("%w; the logs are in %s", err, filepath.Join(dir, "stack", "logs"))
	}
	return os.RemoveAll(dir)
}

func startCluster(ctx context.Context, dir string) error {
	_, share, err := localcluster.Output()
	if err != nil {
		return err
	}
	options := stack.Options{
		Dir: dir, Config: "testdata/config.yaml", AWS: fakeAWS("jobset-staged", "trainer-staged"), WithoutKubeRay: true,
		AdmissionPlugins: []string{"ExtendedResourceToleration"},
	}
	for _, o := range suites[*suite] {
		options.CRDs = append(options.CRDs, o.CRDs(share))
	}
	if cluster, err = stack.Start(ctx, options); err != nil {
		return err
	}
	// The pods of Jobs run until a test lets them succeed.
	if _, err := cluster.Kubectl(ctx, nil, "delete", "stages", "pod-complete", "pod-delete"); err != nil {
		return err
	}
	if err := cluster.Apply(ctx, "testdata/stages.yaml"); err != nil {
		return err
	}
	for _, o := range suites[*suite] {
		if err := cluster.StartOperator(ctx, o); err != nil {
			return err
		}
	}
	return startManager(ctx)
}

// startManager starts capmgr so that a busy machine only delays it. It has no Lease to lose, and a pod is refused and
// created again if the webhook does not answer in time.
func startManager(ctx context.Context) error {
	const patch = `{"webhooks": [{"name": "queue-label.capmgr.io", "failurePolicy": "Fail", "timeoutSeconds": 30}]}`
	if _, err := cluster.Kubectl(ctx, nil, "patch", "mutatingwebhookconfiguration", "capmgr", "--patch", patch); err != nil {
		return err
	}
	program, err := localcluster.Program("capmgr")
	if err != nil {
		return err
	}
	manager, err := cluster.LaunchProgram(ctx, stack.ManagerProcess, program, "--leader-elect=false")
	if err != nil {
		return err
	}
	if err := manager.AwaitReady(ctx); err != nil {
		return err
	}
	return cluster.AwaitWebhook(ctx)
}

// checkPermissions returns an error if the API server has refused capmgr something.
func checkPermissions() error {
	log, err := os.ReadFile(cluster.Process(stack.ManagerProcess).LogPath)
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, "is forbidden: User") {
			return fmt.Errorf("capmgr lacks a permission: %s", line)
		}
	}
	return err
}

// fakeAWS returns a cloud with the given node groups, whose nodes have one GPU each. Each group belongs to the test of
// the same name.
func fakeAWS(groups ...string) *fakeaws.Config {
	config := &fakeaws.Config{
		Region: "us-east-1", ClusterName: "operators", Seed: 1,
		Delays: fakeaws.Delays{Launch: fakeaws.For(time.Second), Ready: fakeaws.For(time.Second), GPU: fakeaws.For(time.Second)},
	}
	for _, name := range groups {
		config.Groups = append(config.Groups, fakeaws.GroupConfig{
			Name: name, InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 8,
			Labels: map[string]string{teamLabel: name},
			Tags:   map[string]string{tags.Managed: "true", tags.Cluster: config.ClusterName},
		})
	}
	return config
}

// belongsTo skips a test unless its suite was asked for, and lets it run beside the others.
func belongsTo(t *testing.T, name string) {
	t.Helper()
	if *suite != name {
		t.Skipf("it runs with -operators=%s", name)
	}
	t.Parallel()
}
