package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/test/fakes/fakedashboard"
	"github.com/capmgr/capmgr/test/framework/stack"
)

var (
	//go:embed manifests/train.yaml
	trainManifest string
	//go:embed manifests/too-big.yaml
	tooBigManifest string
)

// demo has the steps of the demo and the state that they share.
type demo struct {
	stack    *stack.Stack
	reporter *reporter
	recorder *stack.Recorder

	dashboards fakedashboard.Client // dashboards talks to the dashboards of the Ray heads.
}

func newDemo(s *stack.Stack, t *reporter, dashboards fakedashboard.Client) *demo {
	return &demo{stack: s, reporter: t, dashboards: dashboards}
}

// run runs the steps in order, and stops after a failure, because steps depend on earlier ones.
func (d *demo) run(ctx context.Context) {
	watch, stop := context.WithCancel(ctx)
	defer stop()
	steps := []struct {
		name string
		run  func(context.Context) error
	}{
		{"", func(ctx context.Context) error { return d.start(ctx, watch) }}, // The report for this step has already begun.
		{"Run the KAI sample of KubeRay on existing nodes", d.sample},
		{"Launch four GPU nodes for RayCluster train", d.train},
		{"Explain why RayCluster too-big exceeds the limit of its queue", d.exceedLimit},
		{"Terminate the nodes of RayCluster train after its deletion", d.scaleDown},
		{"Try the next node groups when the cloud has no capacity", d.fallback},
		{"Keep the maximum hourly cost of a queue", d.budget},
		{"Preempt a training gang for inference, and restart it later", d.inference},
		{"Preempt within the limit of a queue", d.priority},
		{"Resize the workers of a RayJob with the free quota", d.elastic},
	}
	for _, c := range steps {
		if c.name != "" {
			d.reporter.begin(c.name)
		}
		err := c.run(ctx)
		var failed *checkError
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			d.reporter.pass()
		case errors.As(err, &failed):
			d.reporter.fail(failed.expected, failed.seen)
			return
		default:
			d.reporter.fail("no error", err.Error())
			return
		}
	}
}

// checkError is a failed check.
type checkError struct{ expected, seen string }

func (m *checkError) Error() string { return fmt.Sprintf("expected %s, saw %s", m.expected, m.seen) }

// expect returns an error unless ok.
func expect(ok bool, expected, seen string, args ...any) error {
	if ok {
		return nil
	}
	return &checkError{expected, fmt.Sprintf(seen, args...)}
}

// waitFor polls until check returns true. check also returns the current state, for the report.
func waitFor(
	ctx context.Context, timeout time.Duration, expected string, check func(context.Context) (bool, string, error),
) error {
	deadline := time.NewTimer(timeout)
	defer deadline.Stop()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		ok, seen, err := check(ctx)
		if err != nil || ok {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-deadline.C:
			return &checkError{expected, fmt.Sprintf("%s, after %s", seen, timeout)}
		case <-tick.C:
		}
	}
}

// quote prints the output of a command.
func (d *demo) quote(title, body string) {
	d.reporter.quiet()
	d.reporter.line("   %s", title)
	for _, l := range strings.Split(strings.TrimRight(body, "\n"), "\n") {
		d.reporter.line("   │ %s", l)
	}
}

func key(name string) client.ObjectKey { return client.ObjectKey{Namespace: "default", Name: name} }

func meta(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "default", Name: name} }
