package podrunner

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// startupInterval replaces the delay and the period of a readiness probe until a container is ready for the first time, to keep tests short.
const startupInterval = time.Second

// reportRunning reports the container as running, and then reports each change of its readiness until alive ends.
func (c *container) reportRunning(ctx, alive context.Context, join execFunc, started metav1.Time) error {
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: started}}
	probe := c.spec.ReadinessProbe
	if err := c.setStatus(ctx, probe == nil && !c.init, running); err != nil || probe == nil {
		return err
	}
	ticker := time.NewTicker(startupInterval)
	defer ticker.Stop()
	var r readiness
	for {
		if r.record(probe, c.passes(alive, probe, join)) {
			ticker.Reset(time.Duration(probe.PeriodSeconds) * time.Second)
			if err := c.setStatus(ctx, r.ready, running); err != nil {
				return err
			}
		}
		select {
		case <-alive.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// readiness applies the thresholds of a probe to its results.
type readiness struct {
	ready bool
	// contrary counts the latest results in a row that contradict ready.
	contrary int32
}

// record takes a result, and reports whether it has changed the readiness.
func (r *readiness) record(probe *corev1.Probe, passed bool) bool {
	if passed == r.ready {
		r.contrary = 0
		return false
	}
	r.contrary++
	threshold := probe.FailureThreshold
	if passed {
		threshold = probe.SuccessThreshold
	}
	if r.contrary < threshold {
		return false
	}
	*r = readiness{ready: passed}
	return true
}

// passes runs a probe once.
func (c *container) passes(ctx context.Context, probe *corev1.Probe, join execFunc) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(probe.TimeoutSeconds)*time.Second)
	defer cancel()
	if probe.Exec != nil {
		// The command cannot be killed (see Runner.Command), so one that is late runs to its end and then counts as failed.
		return join(probe.Exec.Command).Run() == nil && ctx.Err() == nil
	}
	target := url.URL{Scheme: "http", Host: net.JoinHostPort(c.sandbox.address, probe.HTTPGet.Port.String()), Path: probe.HTTPGet.Path}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return false
	}
	// Unlike the default transport, this one ignores any proxy that the environment names.
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode < http.StatusBadRequest
}
