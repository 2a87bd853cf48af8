package main

import (
	"context"
	_ "embed"
	"fmt"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
)

var (
	//go:embed manifests/elastic.yaml
	elasticManifest string
	//go:embed manifests/decode.yaml
	decodeManifest string
	//go:embed manifests/sweep.yaml
	sweepManifest string
)

// elastic runs a RayJob with four desired workers. It starts with two, grows when other work ends, and shrinks when
// that returns.
func (d *demo) elastic(ctx context.Context) error {
	d.reporter.progress("RayCluster decode uses the two GPUs of queue speech")
	if err := d.stack.Client.Delete(ctx, &corev1.Pod{ObjectMeta: meta("build-pod")}); err != nil {
		return fmt.Errorf("delete build-pod: %w", err)
	}
	for _, name := range []string{"gpu-3", "gpu-4"} {
		if err := d.stack.AddNode(ctx, name, "8", "32Gi", 1); err != nil {
			return err
		}
	}
	for _, manifest := range []string{elasticManifest, decodeManifest} {
		if err := d.stack.ApplyText(ctx, manifest); err != nil {
			return err
		}
	}
	if err := d.waitForReady(ctx, "decode", 60*time.Second); err != nil {
		return err
	}
	d.reporter.progress("RayJob sweep requests four workers, and two GPUs are free")
	applied := time.Now()
	if err := d.stack.ApplyText(ctx, sweepManifest); err != nil {
		return err
	}
	job, err := d.waitForRunning(ctx, "sweep")
	if err != nil {
		return err
	}
	if err := d.waitForWorkers(ctx, job, 2); err != nil {
		return err
	}
	d.reporter.measured("sweep runs with 2 of 4 workers after", seconds(time.Since(applied)))
	out, _, _, err := d.stack.Capmgr(ctx, "explain", "rayjob/sweep")
	if err != nil {
		return err
	}
	d.quote("$ capmgr explain rayjob/sweep", out)

	d.reporter.progress("decode is deleted")
	ended := time.Now()
	if err := d.stack.Client.Delete(ctx, &rayv1.RayCluster{ObjectMeta: meta("decode")}); err != nil {
		return fmt.Errorf("delete decode: %w", err)
	}
	if err := d.waitForWorkers(ctx, job, 4); err != nil {
		return err
	}
	d.reporter.measured("sweep has 4 workers after", seconds(time.Since(ended)))

	d.reporter.progress("decode is created again, and reclaims the quota of its queue")
	back := time.Now()
	if err := d.stack.ApplyText(ctx, decodeManifest); err != nil {
		return err
	}
	if err := d.waitForReady(ctx, "decode", 60*time.Second); err != nil {
		return err
	}
	d.reporter.measured("decode runs again after", seconds(time.Since(back)))
	if err := d.waitForWorkers(ctx, job, 2); err != nil {
		return err
	}
	if err := d.checkRemovedWorkers(ctx, job); err != nil {
		return err
	}
	return d.finish(ctx, "sweep", job)
}

// waitForRunning waits until a RayJob runs, and returns the name of its RayCluster.
func (d *demo) waitForRunning(ctx context.Context, name string) (cluster string, err error) {
	err = waitFor(ctx, 60*time.Second, "RayJob "+name+" to run", func(ctx context.Context) (bool, string, error) {
		j := &rayv1.RayJob{}
		err := d.stack.Client.Get(ctx, key(name), j)
		cluster = j.Status.RayClusterName
		return j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusRunning, fmt.Sprintf("%q; scheduling status %s",
			j.Status.JobDeploymentStatus, j.Annotations["capmgr.io/scheduling-status"]), err
	})
	return cluster, err
}

// waitForWorkers waits until a RayCluster has a number of workers, and all of them are bound.
func (d *demo) waitForWorkers(ctx context.Context, cluster string, want int) error {
	return waitFor(ctx, 60*time.Second, fmt.Sprintf("%d workers of %s", want, cluster), func(
		ctx context.Context,
	) (bool, string, error) {
		pods, err := d.pods(ctx, cluster)
		bound, there := 0, 0
		for _, p := range pods {
			if p.Labels["ray.io/node-type"] != "worker" || p.DeletionTimestamp != nil {
				continue
			}
			there++
			if p.Spec.NodeName != "" {
				bound++
			}
		}
		return bound == want && there == want, fmt.Sprintf("%d, of which %d are bound", there, bound), err
	})
}

// checkRemovedWorkers waits for the event that names the removed workers.
func (d *demo) checkRemovedWorkers(ctx context.Context, cluster string) error {
	return waitFor(ctx, 10*time.Second, "a WorkerGroupResized event that names two workers",
		func(ctx context.Context) (bool, string, error) {
			events, err := d.events(ctx, cluster)
			for _, e := range events {
				_, names, ok := strings.Cut(e.Message, "removed: ")
				if ok && strings.Contains(e.Message, "from 4 to 2") && strings.Count(names, ",") == 1 {
					d.reporter.measured("removed workers", names)
					return true, "", nil
				}
			}
			return false, fmt.Sprintf("%d events", len(events)), err
		})
}

// finish checks that a RayJob has not been restarted, and stops its Ray job.
func (d *demo) finish(ctx context.Context, name, cluster string) error {
	j := &rayv1.RayJob{}
	if err := d.stack.Client.Get(ctx, key(name), j); err != nil {
		return err
	}
	if err := expect(j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusRunning &&
		j.Status.RayClusterName == cluster,
		name+" to keep running", "%s on %s", j.Status.JobDeploymentStatus, j.Status.RayClusterName); err != nil {
		return err
	}
	if err := d.dashboards.StopJob(ctx, j.Status.JobId); err != nil {
		return err
	}
	return waitFor(ctx, 60*time.Second, "RayJob "+name+" to complete", func(ctx context.Context) (bool, string, error) {
		err := d.stack.Client.Get(ctx, key(name), j)
		return j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusComplete,
			string(j.Status.JobDeploymentStatus), err
	})
}
