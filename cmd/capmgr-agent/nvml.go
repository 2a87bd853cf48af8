//go:build cgo

package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/agent/nvidia"
)

// watchGPUs reports the GPUs of the node until the context ends.
func watchGPUs(ctx context.Context, proc string, r *reporter, log *slog.Logger) error {
	bootID, err := os.ReadFile(proc + "/sys/kernel/random/boot_id")
	if err != nil {
		return fmt.Errorf("identify the boot of the node: %w", err)
	}
	last, err := r.lastReport(ctx)
	if errors.Is(err, context.Canceled) { // This is a normal shutdown.
		return nil
	}
	if err != nil {
		return err
	}
	podOf := func(pid uint32) types.UID { return nvidia.PodOf(proc, pid) }
	return nvidia.New(nvml.New(), strings.TrimSpace(string(bootID)), last, podOf, log).Run(ctx, r.report)
}

// lastReport returns the report that is stored on the GPUNode, or nil if there is none. It retries for up to giveUpAfter.
// It must be called before the first new report is written.
func (r *reporter) lastReport(ctx context.Context) (*v1alpha1.GPUNodeReport, error) {
	firstAttempt := time.Now()
	for {
		object := &v1alpha1.GPUNode{}
		err := r.client.Get(ctx, client.ObjectKey{Name: r.node}, object)
		switch {
		case err == nil:
			return &object.GPUNodeReport, nil
		case apierrors.IsNotFound(err):
			return nil, nil
		case time.Since(firstAttempt) >= giveUpAfter:
			return nil, fmt.Errorf("read GPUNode %s within %s: %w", r.node, giveUpAfter, err)
		}
		r.log.Error("Failed to read the last report; will retry", "err", err)
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(retryInterval):
		}
	}
}
