package admin

import (
	"context"
	"errors"
	"fmt"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cli/migrate"
)

// chartConfig is the part of the chart's default configuration that a migration plan depends on.
const chartConfig = `{apiVersion: config.capmgr.io/v1alpha1, kind: CapacityManagerConfiguration,
  defaultQueue: default, webhook: {}}`

func (o *migration) readCluster(ctx context.Context) (*migrate.Cluster, error) {
	c := &migrate.Cluster{KAINamespace: o.kaiNamespace, ManagerNamespace: o.namespace}
	deployments := &appsv1.DeploymentList{}
	if err := o.client.List(ctx, deployments); err != nil {
		return nil, fmt.Errorf("list Deployments: %w", err)
	}
	c.Deployments = deployments.Items

	var errs []error
	list := func(apiVersion, kind string) []unstructured.Unstructured {
		found := &unstructured.UnstructuredList{}
		found.SetGroupVersionKind(schema.FromAPIVersionAndKind(apiVersion, kind+"List"))
		if err := o.client.List(ctx, found); err != nil && !meta.IsNoMatchError(err) {
			errs = append(errs, fmt.Errorf("list objects of kind %s: %w", kind, err))
		}
		return found.Items
	}
	for _, q := range list("scheduling.run.ai/v2", "Queue") {
		c.Queues = append(c.Queues, q.GetName())
	}
	for _, class := range list("scheduling.k8s.io/v1", "PriorityClass") {
		c.PriorityClasses = append(c.PriorityClasses, class.GetName())
	}
	for _, kind := range []string{"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"} {
		for _, w := range list(admissionregistrationv1.SchemeGroupVersion.String(), kind) {
			c.Webhooks = append(c.Webhooks, migrate.Webhook{Kind: kind, Name: w.GetName(), Services: servicesOf(w)})
		}
	}
	c.Shards, c.PodGroups = list("kai.scheduler/v1", "SchedulingShard"), list("scheduling.run.ai/v2alpha2", "PodGroup")
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	var err error
	if c.Pods, err = o.readPods(ctx); err != nil {
		return nil, err
	}
	c.Config, err = o.readConfig(ctx, c.Manager() != nil)
	return c, err
}

// servicesOf returns the Services that a webhook configuration calls.
func servicesOf(configuration unstructured.Unstructured) (services []string) {
	webhooks, _, _ := unstructured.NestedSlice(configuration.Object, "webhooks")
	for _, w := range webhooks {
		fields, _ := w.(map[string]any)
		namespace, _, _ := unstructured.NestedString(fields, "clientConfig", "service", "namespace")
		name, _, _ := unstructured.NestedString(fields, "clientConfig", "service", "name")
		services = append(services, namespace+"/"+name)
	}
	return services
}

// readPods returns the pods that have not finished.
func (o *migration) readPods(ctx context.Context) (pods []*corev1.Pod, err error) {
	for next := ""; ; {
		page := &corev1.PodList{}
		if err := o.client.List(ctx, page, client.Limit(500), client.Continue(next)); err != nil {
			return nil, fmt.Errorf("list pods: %w", err)
		}
		for _, p := range page.Items {
			if p.Status.Phase != corev1.PodSucceeded && p.Status.Phase != corev1.PodFailed {
				p.ManagedFields, p.Status = nil, corev1.PodStatus{}
				pods = append(pods, &p)
			}
		}
		next = page.Continue
		if next == "" {
			return pods, nil
		}
	}
}

// readConfig returns the configuration of the manager, or the one with which it would be installed.
func (o *migration) readConfig(ctx context.Context, installed bool) (*v1alpha1.Config, error) {
	switch {
	case installed:
		return cli.InstalledConfig(ctx, o.client, o.namespace)
	case o.configFile != "":
		return config.Load(o.configFile)
	}
	return config.Decode([]byte(chartConfig))
}
