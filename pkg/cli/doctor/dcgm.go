package doctor

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

const dcgmCheck = "dcgm-exporter"

// maxSampleInterval is the longest time between two samples of dcgm-exporter that gets no warning.
const maxSampleInterval = time.Minute

// FindDCGMExporters returns the DaemonSets that look like NVIDIA's dcgm-exporter. Anybody who may create a DaemonSet can make it look like
// that, so the administrator has to confirm the choice.
func FindDCGMExporters(ctx context.Context, api client.Reader) (found []v1alpha1.DaemonSetReference, err error) {
	list := &appsv1.DaemonSetList{}
	if err := api.List(ctx, list); err != nil {
		return nil, fmt.Errorf("list DaemonSets: %w", err)
	}
	for _, daemon := range list.Items {
		if slices.ContainsFunc(daemon.Spec.Template.Spec.Containers, isDCGMExporter) {
			found = append(found, v1alpha1.DaemonSetReference{Namespace: daemon.Namespace, Name: daemon.Name})
		}
	}
	return found, nil
}

func isDCGMExporter(c corev1.Container) bool {
	return strings.Contains(imageName(c.Image), "dcgm-exporter") || strings.Contains(c.Name, "dcgm-exporter")
}

// DCGMSetting returns the line of the configuration that names an exporter.
func DCGMSetting(exporter v1alpha1.DaemonSetReference) string {
	return fmt.Sprintf("dcgmExporter: {namespace: %q, name: %q}", exporter.Namespace, exporter.Name)
}

// checkDCGMExporter checks the exporter that the configuration names, or else proposes those that the cluster has.
func (d *Doctor) checkDCGMExporter(ctx context.Context) (findings []Finding, err error) {
	if named := d.Config.DCGMExporter; named != nil {
		daemon := &appsv1.DaemonSet{}
		switch err := d.API.Get(ctx, client.ObjectKey{Namespace: named.Namespace, Name: named.Name}, daemon); {
		case err == nil:
			return mistakesOfExporter(daemon), nil
		case !apierrors.IsNotFound(err):
			return nil, fmt.Errorf("get the DaemonSet of dcgmExporter: %w", err)
		}
		findings = append(findings, Finding{
			Severity: Warning, Object: "dcgmExporter",
			Message: fmt.Sprintf("namespace %s has no DaemonSet %s, so capmgr gets no measurements from it", named.Namespace, named.Name),
			Remedy:  "Install dcgm-exporter, or correct the setting",
		})
	}
	found, err := FindDCGMExporters(ctx, d.API)
	for _, exporter := range found {
		findings = append(findings, Finding{
			Severity: Info, Object: "daemonset/" + exporter.Name,
			Message: "measures the use of GPUs, but capmgr does not read it",
			Remedy:  "If only administrators can create pods in its namespace, add this to the configuration: " + DCGMSetting(exporter),
		})
	}
	return findings, err
}

func mistakesOfExporter(daemon *appsv1.DaemonSet) (findings []Finding) {
	warn := func(message, remedy string) {
		findings = append(findings, Finding{Severity: Warning, Object: "daemonset/" + daemon.Name, Message: message, Remedy: remedy})
	}
	if daemon.Status.DesiredNumberScheduled > 0 && daemon.Status.NumberReady == 0 {
		warn("has no ready pod, so capmgr gets no measurements from it", "kubectl -n "+daemon.Namespace+" describe daemonset "+daemon.Name)
	}
	containers := daemon.Spec.Template.Spec.Containers
	c := &containers[max(0, slices.IndexFunc(containers, isDCGMExporter))]
	if namesPods, _ := strconv.ParseBool(settingOf(c, "DCGM_EXPORTER_KUBERNETES", "kubernetes", "k")); !namesPods && len(c.EnvFrom) == 0 {
		warn("does not say which pod has which GPU", "Set DCGM_EXPORTER_KUBERNETES=true in its environment")
	}
	if settingOf(c, "DCGM_EXPORTER_WEB_CONFIG_FILE", "web-config-file") != "" {
		warn("has a configuration for TLS or passwords, but capmgr reads it only over plain HTTP", "Remove that configuration, or use capmgr-agent")
	}
	milliseconds, _ := strconv.ParseInt(settingOf(c, "DCGM_EXPORTER_INTERVAL", "collect-interval", "c"), 10, 32)
	if interval := time.Duration(milliseconds) * time.Millisecond; interval > maxSampleInterval {
		warn(fmt.Sprintf("takes a sample only every %s, so working GPUs may look unused", interval), "Set its collect interval to 30000 or less")
	}
	return findings
}

// settingOf returns the value of one of the flags, or else of the environment variable.
func settingOf(c *corev1.Container, variable string, flags ...string) string {
	for _, name := range flags {
		if value := (program{container: c}).flag(name); value != "" {
			return value
		}
	}
	for _, env := range c.Env {
		if env.Name == variable {
			return env.Value
		}
	}
	return ""
}
