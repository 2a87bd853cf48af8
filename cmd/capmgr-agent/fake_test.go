package main

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/capmgr/capmgr/pkg/gpu/agent/deviceplugin"
)

func TestHealthFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "unhealthy")
	f := fakeGPUs{count: 2, product: "NVIDIA-A10G", healthFile: file}
	lists, ended := make(chan []deviceplugin.GPU), make(chan error)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		ended <- f.watch(ctx, slog.New(slog.DiscardHandler), func(gpus []deviceplugin.GPU) { lists <- gpus })
	}()
	check := func(want ...bool) {
		t.Helper()
		var got []bool
		for _, gpu := range <-lists {
			got = append(got, gpu.Healthy)
		}
		if !slices.Equal(got, want) {
			t.Errorf("the GPUs are healthy: %v, want %v", got, want)
		}
	}
	check(true, true)

	// Replace the file atomically. If it were written in place, the watcher could also read it while it is still empty.
	if err := os.WriteFile(file+".new", []byte("GPU-NVIDIA-A10G-1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(file+".new", file); err != nil {
		t.Fatal(err)
	}
	check(true, false)

	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	check(true, true)

	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
