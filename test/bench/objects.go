package main

import (
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
)

// unlimitedQueue is the manifest of a queue without limits. Its name is a parameter.
const unlimitedQueue = `
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: %s}
spec:
  resources: {gpu: {quota: -1, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}
`

// podSpec returns the spec of a pod with one container.
func podSpec(scheduler string, gpus int64) corev1.PodSpec {
	return corev1.PodSpec{
		SchedulerName: scheduler,
		RestartPolicy: corev1.RestartPolicyNever,
		Tolerations:   []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
		Containers:    []corev1.Container{container("work", "1", "1Gi", gpus)},
	}
}

// defaultConfig writes a configuration of capmgr that changes no setting, and returns its path.
func (b *bench) defaultConfig() (string, error) {
	path := filepath.Join(b.dir, "config.yaml")
	return path, os.WriteFile(path, []byte("apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n"), 0o600)
}

// each does something n times, a few at once.
func each(n int, do func(k int) error) error {
	var group errgroup.Group
	group.SetLimit(16)
	for k := range n {
		group.Go(func() error { return do(k) })
	}
	return group.Wait()
}
