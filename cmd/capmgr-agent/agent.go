package main

import (
	"context"
	"errors"
	"flag"
	"log/slog"
	"os"

	"golang.org/x/sync/errgroup"
	api "k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1"

	"github.com/capmgr/capmgr/pkg/gpu/agent/deviceplugin"
)

// run parses the command line and runs the agent until the context ends.
func run(ctx context.Context) error {
	var gpus fakeGPUs
	flag.IntVar(&gpus.count, "fake-gpus", 0,
		"number of GPUs that do not exist to announce to the kubelet; 0 reports the real ones")
	flag.StringVar(&gpus.product, "fake-product", "NVIDIA-A10G", "model of the fake GPUs, which is part of their UUIDs")
	flag.StringVar(&gpus.healthFile, "fake-health", "",
		"file with the UUIDs of unhealthy fake GPUs, one per line; it may be created and changed later")
	dir := flag.String("device-plugin-dir", api.DevicePluginPath,
		"directory with the sockets of the kubelet and its device plugins, for fake GPUs")
	node := flag.String("node-name", os.Getenv("NODE_NAME"),
		"name of the node, on whose GPUNode the GPUs are reported; fake ones are not if it is empty")
	kubeconfig := flag.String("kubeconfig", "", "kubeconfig file (default: KUBECONFIG, or the pod's service account)")
	proc := flag.String("proc", "/proc", "directory with the processes of the node")
	flag.Parse()

	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	tasks, ctx := errgroup.WithContext(ctx)
	var reporter *reporter
	if *node != "" {
		var err error
		reporter, err = newReporter(*kubeconfig, *node, log)
		if err != nil {
			return err
		}
		tasks.Go(func() error { return reporter.run(ctx) })
	}
	switch {
	case gpus.count > 0:
		plugin := deviceplugin.New(*dir, log)
		tasks.Go(func() error { return plugin.Run(ctx) })
		tasks.Go(func() error {
			return gpus.watch(ctx, log, func(list []deviceplugin.GPU) {
				plugin.SetGPUs(list)
				if reporter != nil {
					reporter.report(gpus.toReport(list))
				}
			})
		})
	case reporter == nil:
		return errors.New("--node-name is required, or the environment variable NODE_NAME")
	default:
		tasks.Go(func() error { return watchGPUs(ctx, *proc, reporter, log) })
	}
	return tasks.Wait()
}
