package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// start checks the webhook, the queues and the empty node groups, and adds a node.
func (d *demo) start(ctx, watch context.Context) (err error) {
	if d.recorder, err = d.stack.Record(watch); err != nil {
		return err
	}
	if err := d.stack.AddNode(ctx, "cpu-1", "16", "64Gi", 0); err != nil {
		return err
	}
	if err := d.stack.AwaitWebhook(ctx); err != nil {
		return err
	}
	for _, name := range []string{"department-1", "team-a"} {
		if err := d.stack.Client.Get(ctx, client.ObjectKey{Name: name}, &queuev2.Queue{}); err != nil {
			return fmt.Errorf("read queue %s: %w", name, err)
		}
	}
	groups, err := d.stack.AWS.Groups(ctx)
	if err != nil {
		return err
	}
	var shown []string
	empty := true
	for _, g := range groups {
		shown = append(shown, fmt.Sprintf("%s (%s): %d nodes", g.Name, g.InstanceType, g.Instances))
		empty = empty && g.Instances == 0
	}
	d.reporter.measured("node groups", strings.Join(shown, ", "))
	return expect(len(groups) == 3 && empty, "three node groups without nodes", "%v", shown)
}

// sample runs the KAI sample of KubeRay.
func (d *demo) sample(ctx context.Context) error {
	d.reporter.progress("applying ray-cluster.kai-scheduler.yaml of KubeRay")
	_, err := d.stack.Kubectl(ctx, nil,
		"apply", "--server-side", "--force-conflicts", "-f", d.stack.SamplePath("ray-cluster.kai-scheduler.yaml"))
	if err != nil {
		return err
	}
	if err := d.waitForReady(ctx, "raycluster-sample", 60*time.Second); err != nil {
		return err
	}
	binds := d.recorder.Bound("default", "raycluster-sample")
	first, last := stack.Span(binds)
	d.reporter.measured("pods bound",
		fmt.Sprintf("%d, from the first to the last %s", len(binds), last.Sub(first).Round(time.Millisecond)))
	return d.checkScheduledEvent(ctx, "raycluster-sample", 3)
}

// checkScheduledEvent checks that one event reports the binding of all pods of a gang.
func (d *demo) checkScheduledEvent(ctx context.Context, cluster string, pods int) error {
	want := fmt.Sprintf("one Scheduled event that binds %d pods", pods)
	return waitFor(ctx, 10*time.Second, want, func(ctx context.Context) (bool, string, error) {
		events, err := d.events(ctx, cluster)
		if err != nil {
			return false, "", err
		}
		var scheduled []string
		for _, e := range events {
			if e.Reason == "Scheduled" {
				scheduled = append(scheduled, e.Message)
			}
		}
		ok := len(scheduled) == 1 && strings.HasPrefix(scheduled[0], fmt.Sprintf("Bound %d pods: ", pods))
		return ok, fmt.Sprintf("%d: %v", len(scheduled), scheduled), nil
	})
}

// train creates a gang for which all GPU nodes have to be launched.
func (d *demo) train(ctx context.Context) error {
	created := time.Now()
	if err := d.stack.ApplyText(ctx, trainManifest); err != nil {
		return err
	}
	d.reporter.progress("waiting for the first scheduling status")
	if err := d.waitForReason(ctx, "train", plan.WaitingForNodes, 10*time.Second); err != nil {
		return err
	}
	d.reporter.measured("from apply to the first scheduling status", seconds(time.Since(created)))
	out, _, _, err := d.stack.Capmgr(ctx, "explain", "raycluster/train")
	if err != nil {
		return err
	}
	d.quote("$ capmgr explain raycluster/train", out)

	d.reporter.progress("instances boot; no pod may be bound before the last GPU is advertised")
	request, err := d.waitForRequest(ctx, "train")
	if err != nil {
		return err
	}
	d.reporter.measured("CapacityRequest", fmt.Sprintf("%s: %d of %s at $%s/h", request.Name,
		request.Spec.TotalNodes(), request.Spec.GroupNames(), request.Spec.HourlyCost))
	if err := d.waitForReady(ctx, "train", 90*time.Second); err != nil {
		return err
	}
	return d.checkTrain(ctx)
}

func (d *demo) checkTrain(ctx context.Context) error {
	instances, err := d.stack.AWS.Instances(ctx)
	if err != nil {
		return err
	}
	var launched, usable time.Time
	hourlyCost := 0.0
	for _, i := range instances {
		if launched.IsZero() || i.Launched.Before(launched) {
			launched = i.Launched
		}
		if i.GPUAt != nil && i.GPUAt.After(usable) {
			usable = *i.GPUAt
		}
		hourlyCost += i.PricePerHour
	}
	binds := d.recorder.Bound("default", "train")
	first, last := stack.Span(binds)
	d.reporter.measured("from launch to usable", seconds(usable.Sub(launched)))
	d.reporter.measured("from the last GPU advertised to all bound", seconds(last.Sub(d.recorder.LastUsable())))
	d.reporter.measured("now running", fmt.Sprintf("%d instances, $%.3f/h", len(instances), hourlyCost))
	if err := expect(len(instances) == 4, "4 instances launched through the AWS API",
		"%d", len(instances)); err != nil {
		return err
	}
	if err := expect(len(binds) == 5, "5 pods bound", "%d", len(binds)); err != nil {
		return err
	}
	if err := expect(!first.Before(usable), "no pod bound before the last GPU was advertised",
		"the first bind %s before it", usable.Sub(first)); err != nil {
		return err
	}
	return d.checkScheduledEvent(ctx, "train", 5)
}

// exceedLimit creates a gang that exceeds the limit of its queue.
func (d *demo) exceedLimit(ctx context.Context) error {
	launches, err := d.launches(ctx)
	if err != nil {
		return err
	}
	if err := d.stack.ApplyText(ctx, tooBigManifest); err != nil {
		return err
	}
	created := time.Now()
	if err := d.waitForReason(ctx, "too-big", plan.ExceedsLimit, 5*time.Second); err != nil {
		return err
	}
	took := time.Since(created)
	d.reporter.measured("from apply to its scheduling status", seconds(took))
	if err := expect(took < 5*time.Second, "a scheduling status within 5 seconds", "%s", took); err != nil {
		return err
	}
	out, _, _, err := d.stack.Capmgr(ctx, "explain", "raycluster/too-big")
	if err != nil {
		return err
	}
	d.quote("$ capmgr explain raycluster/too-big", out)
	if err := expect(strings.Contains(out, "6 GPUs") && strings.Contains(out, "4 GPUs"),
		"explain to show the 6 requested and 4 allowed GPUs", "%s", out); err != nil {
		return err
	}
	if err := waitFor(ctx, 5*time.Second, "an ExceedsLimit event on the RayCluster",
		func(ctx context.Context) (bool, string, error) {
			events, err := d.events(ctx, "too-big")
			return slices.ContainsFunc(events, func(e corev1.Event) bool {
				return e.Reason == string(plan.ExceedsLimit)
			}), fmt.Sprintf("%d other events", len(events)), err
		}); err != nil {
		return err
	}
	d.reporter.progress("waiting for its pods, none of which may be Unschedulable")
	if err := waitFor(ctx, 20*time.Second, "KubeRay to create the 7 pods",
		func(ctx context.Context) (bool, string, error) {
			pods, err := d.pods(ctx, "too-big")
			return len(pods) == 7, fmt.Sprintf("%d", len(pods)), err
		}); err != nil {
		return err
	}
	return d.checkNotLaunched(ctx, launches)
}

// checkNotLaunched checks that no nodes were launched for too-big, and that its pods were never Unschedulable.
func (d *demo) checkNotLaunched(ctx context.Context, launches int) error {
	now, err := d.launches(ctx)
	if err != nil {
		return err
	}
	if err := expect(now == launches, fmt.Sprintf("still %d launches", launches), "%d", now); err != nil {
		return err
	}
	requests := &v1alpha1.CapacityRequestList{}
	if err := d.stack.Client.List(ctx, requests); err != nil {
		return err
	}
	for _, r := range requests.Items {
		if err := expect(r.Spec.Gang.Name != "too-big", "no CapacityRequest for too-big", "%s", r.Name); err != nil {
			return err
		}
	}
	pods, err := d.pods(ctx, "too-big")
	if err != nil {
		return err
	}
	for _, p := range pods {
		err := expect(!d.recorder.Unschedulable(p.Namespace, p.Name), "no Unschedulable pod of too-big", "%s", p.Name)
		if err != nil {
			return err
		}
	}
	return nil
}

// scaleDown deletes a gang and waits until its nodes are terminated.
func (d *demo) scaleDown(ctx context.Context) error {
	launches, err := d.launches(ctx)
	if err != nil {
		return err
	}
	deleted := time.Now()
	if err := d.stack.Client.Delete(ctx, &rayv1.RayCluster{ObjectMeta: meta("train")}); err != nil {
		return fmt.Errorf("delete train: %w", err)
	}
	d.reporter.progress("waiting for scaleDownAfterIdle (15 s)")
	if err := d.waitForNoInstances(ctx); err != nil {
		return err
	}
	d.reporter.measured("from delete to the last instance terminated", seconds(time.Since(deleted)))
	if err := d.checkTerminatedByID(ctx); err != nil {
		return err
	}
	return d.checkNotLaunched(ctx, launches)
}

func (d *demo) waitForNoInstances(ctx context.Context) error {
	return waitFor(ctx, 90*time.Second, "empty node groups", func(ctx context.Context) (bool, string, error) {
		groups, err := d.stack.AWS.Groups(ctx)
		left := 0
		for _, g := range groups {
			left += g.Instances + g.Desired
		}
		return err == nil && left == 0, fmt.Sprintf("instances and desired counts of %d", left), err
	})
}

// checkTerminatedByID checks that all instances were terminated by ID.
func (d *demo) checkTerminatedByID(ctx context.Context) error {
	calls, err := d.stack.AWS.Calls(ctx, 0)
	if err != nil {
		return err
	}
	ended := 0
	for _, c := range calls {
		switch c.Operation {
		case "SetDesiredCapacity", "UpdateAutoScalingGroup":
			return expect(false, "no change of the desired capacity", "%s %v", c.Operation, c.Params)
		case "TerminateInstanceInAutoScalingGroup":
			ended += len(c.InstanceIDs)
		}
	}
	d.reporter.measured("instances terminated by ID", fmt.Sprintf("%d of 4", ended))
	return expect(ended == 4, "4 instances terminated by ID", "%d", ended)
}

// launches returns the number of launch calls.
func (d *demo) launches(ctx context.Context) (n int, err error) {
	calls, err := d.stack.AWS.Calls(ctx, 0)
	for _, c := range calls {
		if c.Operation == "LaunchInstances" {
			n++
		}
	}
	return n, err
}

func (d *demo) waitForReady(ctx context.Context, cluster string, timeout time.Duration) error {
	return waitFor(ctx, timeout, "RayCluster "+cluster+" to be ready", func(ctx context.Context) (bool, string, error) {
		rc := &rayv1.RayCluster{}
		err := d.stack.Client.Get(ctx, key(cluster), rc)
		state := rc.Status.State //nolint:staticcheck // deprecated, and what RayJob and RayService still wait for
		return state == rayv1.Ready, fmt.Sprintf("state %q; scheduling status %s",
			state, rc.Annotations[v1alpha1.StatusAnnotation]), err
	})
}

func (d *demo) waitForReason(ctx context.Context, cluster string, want plan.Reason, timeout time.Duration) error {
	return waitFor(ctx, timeout, fmt.Sprintf("the reason %s of %s", want, cluster), func(
		ctx context.Context,
	) (bool, string, error) {
		rc := &rayv1.RayCluster{}
		if err := d.stack.Client.Get(ctx, key(cluster), rc); err != nil {
			return false, "", err
		}
		text := rc.Annotations[v1alpha1.StatusAnnotation]
		if text == "" {
			return false, "no status", nil
		}
		v, err := plan.ParseStatus(text)
		return v.Reason == want, text, err
	})
}

func (d *demo) waitForRequest(ctx context.Context, gang string) (*v1alpha1.CapacityRequest, error) {
	var found *v1alpha1.CapacityRequest
	err := waitFor(ctx, 10*time.Second, "a CapacityRequest for "+gang, func(ctx context.Context) (bool, string, error) {
		list := &v1alpha1.CapacityRequestList{}
		if err := d.stack.Client.List(ctx, list); err != nil {
			return false, "", err
		}
		for k := range list.Items {
			if list.Items[k].Spec.Gang.Name == gang {
				found = &list.Items[k]
			}
		}
		return found != nil, fmt.Sprintf("%d of other gangs", len(list.Items)), nil
	})
	return found, err
}

func (d *demo) events(ctx context.Context, cluster string) ([]corev1.Event, error) {
	list := &corev1.EventList{}
	if err := d.stack.Client.List(ctx, list, client.InNamespace("default")); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Items, func(e corev1.Event) bool {
		return e.InvolvedObject.Kind != "RayCluster" ||
			e.InvolvedObject.Name != cluster || e.Source.Component != "capmgr"
	}), nil
}

func (d *demo) pods(ctx context.Context, cluster string) ([]corev1.Pod, error) {
	list := &corev1.PodList{}
	err := d.stack.Client.List(ctx, list, client.MatchingLabels{"ray.io/cluster": cluster})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return list.Items, err
}
