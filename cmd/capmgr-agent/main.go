// Command capmgr-agent runs on GPU nodes. It reports their GPUs on a GPUNode: which there are, which are unhealthy, and
// which pods use them.
//
// On nodes without GPUs, it can announce GPUs that do not exist, so that pods which request them run there:
//
//	capmgr-agent --fake-gpus 4 --fake-product NVIDIA-A10G
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "capmgr-agent:", err)
		os.Exit(1)
	}
}
