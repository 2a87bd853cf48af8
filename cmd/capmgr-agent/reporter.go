package main

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

const (
	// retryInterval is the time between two attempts to reach the API server.
	retryInterval = 10 * time.Second
	// requestTimeout limits each of these attempts.
	requestTimeout = 30 * time.Second
	// giveUpAfter is how long the attempts may fail before the agent exits. The manager trusts the stored report while the agent's pod
	// is ready, so the pod must fail before an outdated report can make working GPUs count as unused, which takes ten minutes.
	giveUpAfter = 5 * time.Minute
)

// reporter writes the report about the GPUs to the node's GPUNode object whenever the report changes.
type reporter struct {
	client  client.Client
	node    string
	log     *slog.Logger
	reports chan v1alpha1.GPUNodeReport // reports holds the latest report that has not been written yet.
	object  *v1alpha1.GPUNode           // object is the GPUNode as it was last read or written. It is nil if it has to be read again.
}

func newReporter(kubeconfig, node string, log *slog.Logger) (*reporter, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = kubeconfig
	config, err := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, nil).ClientConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w", err)
	}
	config.UserAgent, config.Timeout = "capmgr-agent", requestTimeout
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			return nil, fmt.Errorf("register API types: %w", err)
		}
	}
	c, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		return nil, fmt.Errorf("connect to the API server at %s: %w", config.Host, err)
	}
	return &reporter{client: c, node: node, log: log, reports: make(chan v1alpha1.GPUNodeReport, 1)}, nil
}

// report hands over a new report, which replaces any report that has not been written yet. It does not wait for the API server, and must
// not be called concurrently.
func (r *reporter) report(report v1alpha1.GPUNodeReport) {
	select {
	case <-r.reports:
	default:
	}
	r.reports <- report
}

// run writes the reports until the context ends, or until writing has failed for giveUpAfter.
func (r *reporter) run(ctx context.Context) error {
	var latest v1alpha1.GPUNodeReport
	var retry <-chan time.Time
	var firstAttempt time.Time
	for {
		select {
		case latest = <-r.reports:
		case <-retry:
		case <-ctx.Done():
			return nil
		}
		if retry == nil {
			firstAttempt = time.Now()
		}
		switch err := r.write(ctx, latest); {
		case err == nil || ctx.Err() != nil:
			retry = nil
		case time.Since(firstAttempt) >= giveUpAfter:
			return fmt.Errorf("report the GPUs within %s: %w", giveUpAfter, err)
		default:
			r.log.Error("Failed to report the GPUs; will retry", "err", err)
			retry = time.After(retryInterval)
		}
	}
}

// write creates or updates the GPUNode, unless it already has this report.
func (r *reporter) write(ctx context.Context, report v1alpha1.GPUNodeReport) error {
	if r.object == nil {
		object, err := r.read(ctx)
		if err != nil {
			return err
		}
		r.object = object
	}
	if r.object.ResourceVersion != "" && equality.Semantic.DeepEqual(r.object.GPUNodeReport, report) {
		return nil
	}
	next := r.object.DeepCopy()
	next.GPUNodeReport = report
	r.object = nil
	if next.ResourceVersion == "" {
		if err := r.client.Create(ctx, next); err != nil {
			return fmt.Errorf("create GPUNode %s: %w", r.node, err)
		}
	} else if err := r.client.Update(ctx, next); err != nil {
		return fmt.Errorf("update GPUNode %s: %w", r.node, err)
	}
	r.object = next
	return nil
}

// read returns the GPUNode. If none exists, it returns a new one that the Node owns, so that it is deleted together with the Node.
func (r *reporter) read(ctx context.Context) (*v1alpha1.GPUNode, error) {
	object := &v1alpha1.GPUNode{}
	err := r.client.Get(ctx, client.ObjectKey{Name: r.node}, object)
	if err == nil || !apierrors.IsNotFound(err) {
		return object, client.IgnoreNotFound(err)
	}
	node := &corev1.Node{}
	if err := r.client.Get(ctx, client.ObjectKey{Name: r.node}, node); err != nil {
		return nil, fmt.Errorf("read node %s: %w", r.node, err)
	}
	return &v1alpha1.GPUNode{ObjectMeta: metav1.ObjectMeta{Name: r.node, OwnerReferences: []metav1.OwnerReference{
		{APIVersion: "v1", Kind: "Node", Name: node.Name, UID: node.UID}}}}, nil
}
