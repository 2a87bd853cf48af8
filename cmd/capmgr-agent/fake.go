package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fsnotify/fsnotify"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/agent/deviceplugin"
)

// fakeMemory is the memory of a fake GPU in bytes. It matches an A10G.
const fakeMemory = 23028 << 20

// fakeGPUs describes the simulated GPUs that the agent announces to the kubelet.
type fakeGPUs struct {
	count      int
	product    string
	healthFile string // healthFile is empty if all GPUs stay healthy.
}

// watch calls set with the list of GPUs, and calls it again whenever their health changes, until the context ends.
func (f *fakeGPUs) watch(ctx context.Context, log *slog.Logger, set func([]deviceplugin.GPU)) error {
	if f.healthFile == "" {
		set(f.list(nil))
		return nil
	}
	watcher, err := fsnotify.NewWatcher()
	if err != nil {
		return fmt.Errorf("watch files: %w", err)
	}
	defer watcher.Close()
	// The directory is watched, because the file may not exist yet, or may be replaced with another one.
	if err := watcher.Add(filepath.Dir(f.healthFile)); err != nil {
		return fmt.Errorf("watch the directory of %s: %w", f.healthFile, err)
	}
	var last []deviceplugin.GPU
	for {
		unhealthy, err := readUUIDs(f.healthFile)
		if err != nil {
			return err
		}
		if gpus := f.list(unhealthy); !slices.Equal(gpus, last) {
			log.Info("Announcing GPUs", "count", len(gpus), "unhealthy", unhealthy)
			set(gpus)
			last = gpus
		}
		select {
		case <-ctx.Done():
			return nil
		case err := <-watcher.Errors:
			return fmt.Errorf("watch %s: %w", f.healthFile, err)
		case <-watcher.Events:
		}
	}
}

// list returns the GPUs. Their device files in containers are copies of /dev/null.
func (f *fakeGPUs) list(unhealthy []string) (gpus []deviceplugin.GPU) {
	for k := range f.count {
		uuid := fmt.Sprintf("GPU-%s-%d", f.product, k)
		gpus = append(gpus, deviceplugin.GPU{
			UUID:          uuid,
			Healthy:       !slices.Contains(unhealthy, uuid),
			HostPath:      "/dev/null",
			ContainerPath: fmt.Sprintf("/dev/nvidia%d", k),
		})
	}
	return gpus
}

// toReport converts a list of GPUs to a GPUNode report.
func (f *fakeGPUs) toReport(list []deviceplugin.GPU) (report v1alpha1.GPUNodeReport) {
	for _, g := range list {
		gpu := v1alpha1.GPU{
			UUID:   g.UUID,
			Model:  f.product,
			Memory: *resource.NewQuantity(fakeMemory, resource.BinarySI),
		}
		if !g.Healthy {
			gpu.Problem = "listed in " + f.healthFile
			report.Problem = cmp.Or(report.Problem, gpu.Problem)
		}
		report.GPUs = append(report.GPUs, gpu)
	}
	return report
}

// readUUIDs returns the UUIDs in a file. A file that does not exist counts as empty.
func readUUIDs(path string) ([]string, error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return strings.Fields(string(data)), err
}
