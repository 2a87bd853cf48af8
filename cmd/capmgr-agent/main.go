// Command capmgr-agent runs on each GPU node and writes a report to the node's GPUNode object. The report lists the
// GPUs, their health, and the pods that use them.
//
// On a node without GPUs, the agent can announce fake GPUs, so that pods that request GPUs can run there:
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
