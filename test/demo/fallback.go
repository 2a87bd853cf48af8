package main

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

var (
	//go:embed manifests/fallback.yaml
	fallbackManifest string
	//go:embed manifests/budget.yaml
	budgetManifest string
)

// fallback has no capacity for the first node group of a queue and too little for the second. The gang runs on the
// third.
func (d *demo) fallback(ctx context.Context) error {
	d.reporter.progress("the cloud has no g5.xlarge, and one g5.2xlarge")
	var faults []string
	for _, f := range []fakeaws.Fault{
		{Kind: fakeaws.InsufficientCapacity, InstanceType: "g5.xlarge"},
		{Kind: fakeaws.InsufficientCapacity, InstanceType: "g5.2xlarge", Allow: 1},
	} {
		id, err := d.stack.AWS.Inject(ctx, f)
		if err != nil {
			return err
		}
		faults = append(faults, id)
	}
	calls, err := d.stack.AWS.Calls(ctx, 0)
	if err != nil {
		return err
	}
	before := len(calls)
	applied := time.Now()
	if err := d.stack.ApplyText(ctx, fallbackManifest); err != nil {
		return err
	}
	d.reporter.progress("RayCluster fallback requests two GPUs")
	if err := d.waitForReady(ctx, "fallback", 90*time.Second); err != nil {
		return err
	}
	d.reporter.measured("from apply to running", seconds(time.Since(applied)))
	out, _, _, err := d.stack.Capmgr(ctx, "explain", "raycluster/fallback")
	if err != nil {
		return err
	}
	d.quote("$ capmgr explain raycluster/fallback", out)
	if err := d.checkAttempts(ctx); err != nil {
		return err
	}
	if err := d.checkPartialLaunch(ctx, before); err != nil {
		return err
	}
	for _, id := range faults {
		if err := d.stack.AWS.Clear(ctx, id); err != nil {
			return err
		}
	}
	return d.remove(ctx, "fallback")
}

// checkAttempts checks the CapacityRequests of the three attempts.
func (d *demo) checkAttempts(ctx context.Context) error {
	list := &v1alpha1.CapacityRequestList{}
	if err := d.stack.Client.List(ctx, list); err != nil {
		return err
	}
	attempts := map[int32]string{}
	for _, r := range list.Items {
		if r.Spec.Gang.Name != "fallback" {
			continue
		}
		result := "Provisioned"
		if c := apimeta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionFailed); c != nil {
			result = c.Reason
		}
		attempts[r.Spec.Attempt] = fmt.Sprintf("%d %s: %s", r.Spec.TotalNodes(), r.Spec.GroupNames(), result)
	}
	want := []string{"2 g5-xlarge: InsufficientCapacity", "2 g5-2xlarge: PartialFill", "1 g5-12xlarge: Provisioned"}
	got := []string{attempts[1], attempts[2], attempts[3]}
	return expect(len(attempts) == 3 && slices.Equal(want, got), strings.Join(want, ", "), "%v", attempts)
}

// checkPartialLaunch checks when the only instance of the second node group was terminated.
func (d *demo) checkPartialLaunch(ctx context.Context, since int) error {
	calls, err := d.stack.AWS.Calls(ctx, 0)
	if err != nil {
		return err
	}
	launched := map[string]time.Time{}
	for _, c := range calls[since:] {
		for _, id := range c.InstanceIDs {
			switch {
			case c.Operation == "LaunchInstances" && strings.Contains(fmt.Sprint(c.Params), "g5-2xlarge"):
				launched[id] = c.Time
			case c.Operation == "TerminateInstanceInAutoScalingGroup" && !launched[id].IsZero():
				took := c.Time.Sub(launched[id])
				d.reporter.measured("the g5.2xlarge was terminated after", seconds(took))
				return expect(took < time.Minute, "the instance of the partial launch to be terminated within a minute",
					"%s", took)
			}
		}
	}
	return expect(false, "one instance of g5-2xlarge launched and terminated by ID", "launches %v", launched)
}

// budget creates a gang that exceeds the maximum hourly cost of its queue.
func (d *demo) budget(ctx context.Context) error {
	launches, err := d.launches(ctx)
	if err != nil {
		return err
	}
	if err := d.stack.ApplyText(ctx, budgetManifest); err != nil {
		return err
	}
	if err := d.waitForReason(ctx, "budget", plan.BudgetExceeded, 10*time.Second); err != nil {
		return err
	}
	out, _, _, err := d.stack.Capmgr(ctx, "explain", "raycluster/budget")
	if err != nil {
		return err
	}
	d.quote("$ capmgr explain raycluster/budget", out)
	if err := expect(strings.Contains(out, "$1.50/h"), "explain to show the limit of $1.50 per hour",
		"%s", out); err != nil {
		return err
	}
	now, err := d.launches(ctx)
	if err != nil {
		return err
	}
	if err := expect(now == launches, fmt.Sprintf("still %d launches", launches), "%d", now); err != nil {
		return err
	}
	return d.remove(ctx, "budget")
}

// remove deletes a RayCluster and waits until its nodes are terminated.
func (d *demo) remove(ctx context.Context, cluster string) error {
	d.reporter.progress(cluster + " is deleted")
	if err := d.stack.Client.Delete(ctx, &rayv1.RayCluster{ObjectMeta: meta(cluster)}); err != nil {
		return fmt.Errorf("delete %s: %w", cluster, err)
	}
	return d.waitForNoInstances(ctx)
}
