package execute_test

import (
	"context"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// A gang has one purchase at a time. The second one waits until the status of the first was updated.
func TestOnePurchaseAtATime(t *testing.T) {
	e, c := newExecutor(t, &fakeCloud{launches: 2})
	unavailable := false
	e.Client = interceptor.NewClient(c.(client.WithWatch), interceptor.Funcs{
		SubResourceUpdate: func(
			ctx context.Context, c client.Client, sub string, o client.Object, opts ...client.SubResourceUpdateOption,
		) error {
			if unavailable {
				return apierrors.NewServiceUnavailable("unavailable")
			}
			return c.SubResource(sub).Update(ctx, o, opts...)
		}})
	if err := e.Execute(t.Context(), purchase(train, "team-a", 2)); err != nil {
		t.Fatal(err)
	}
	e.Wait()
	unavailable = true
	next := plan.RequestedNodes{Group: "g5-a", Count: 2, Token: "another"}
	p := &plan.Plan{Steps: []plan.Step{
		plan.UpdateCapacityRequest{
			Namespace: "default", Request: "x", State: plan.RequestFailed, Reason: "NodeLost", Message: message.Plain("gone"),
		},
		plan.CreateCapacityRequest{
			Gang: train, Queue: "team-a", Request: "y", Attempt: 2, Purchases: []plan.RequestedNodes{next},
		}}}
	requests := func() (n int) {
		list := &v1alpha1.CapacityRequestList{}
		if err := c.List(t.Context(), list); err != nil {
			t.Fatal(err)
		}
		return len(list.Items)
	}
	if err := e.Execute(t.Context(), p); err == nil || requests() != 1 {
		t.Errorf("status not updated: got error %v and %d requests, want an error and 1", err, requests())
	}
	unavailable = false
	if err := e.Execute(t.Context(), p); err != nil || requests() != 2 {
		t.Errorf("status updated: got error %v and %d requests, want 2", err, requests())
	}
	e.Wait()
}

// The response for a new CapacityRequest is lost. The plan creates no others, and the next decision counts it.
func TestUnconfirmedRequest(t *testing.T) {
	e, c := newExecutor(t, &fakeCloud{launches: 2})
	e.Client = interceptor.NewClient(c.(client.WithWatch), interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if err := c.Create(ctx, o, opts...); err != nil {
				return err
			}
			return apierrors.NewServiceUnavailable("response lost")
		}})
	other := train
	other.Name, other.UID = "other", "v"
	p := purchase(train, "team-a", 2)
	p.Steps = append(p.Steps, plan.CreateCapacityRequest{
		Gang: other, Queue: "team-a", Request: "y", Attempt: 1,
		Purchases: []plan.RequestedNodes{{Group: "g5-a", Count: 2, Token: "t"}},
	})
	if err := e.Execute(t.Context(), p); err == nil {
		t.Error("got no error for the lost response")
	}
	written := func(name string) bool {
		return c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name},
			&v1alpha1.CapacityRequest{}) == nil
	}
	if !written("x") || written("y") {
		t.Errorf("got first request %t, second request %t, want only the first", written("x"), written("y"))
	}
	if err := e.Execute(t.Context(), &plan.Plan{}); err != nil {
		t.Fatal(err)
	}
	e.Cache.Advance(noon)
	if openRequests := e.Cache.Snapshot().CapacityRequests; len(openRequests) != 1 {
		t.Errorf("got %d requests, want 1", len(openRequests))
	}
	e.Wait()
}
