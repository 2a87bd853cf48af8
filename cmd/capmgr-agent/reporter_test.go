package main

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// refusingServer has a GPUNode, and refuses to update it until a given time.
type refusingServer struct {
	client.Client
	until time.Time
}

func (refusingServer) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	o.SetResourceVersion("1")
	return nil
}

func (s refusingServer) Update(context.Context, client.Object, ...client.UpdateOption) error {
	if time.Now().Before(s.until) {
		return errors.New("forbidden")
	}
	return nil
}

func TestAgentFailsIfItCannotReport(t *testing.T) {
	for outage, fails := range map[time.Duration]bool{2 * time.Minute: false, 9 * time.Minute: true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			r := &reporter{
				client: refusingServer{until: time.Now().Add(outage)}, log: slog.New(slog.DiscardHandler),
				reports: make(chan v1alpha1.GPUNodeReport, 1),
			}
			r.report(v1alpha1.GPUNodeReport{BootID: "boot"})
			if err := r.run(ctx); (err != nil) != fails {
				t.Errorf("with an outage of %s: got the error %v, want a failure: %t", outage, err, fails)
			}
		})
	}
}
