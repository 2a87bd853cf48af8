package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// contestedNamespaces names the namespaces that have more than one default queue.
func contestedNamespaces(queues map[string]*queuev2.Queue) (findings []Finding) {
	claimants := lint.Claimants(queues)
	for _, namespace := range slices.Sorted(maps.Keys(claimants)) {
		if names := claimants[namespace]; len(names) > 1 {
			findings = append(findings, Finding{
				Severity: Error,
				Object:   "namespace/" + lint.QuoteIfInvalid(namespace),
				Message:  "is claimed by the queues " + strings.Join(names, " and ") + ": its workloads without a queue label stay pending",
				Remedy:   "Keep the annotation " + v1alpha1.NamespaceDefaultAnnotation + " on only one of them",
			})
		}
	}
	return findings
}

// unscheduledNamespaces names the queues whose namespaces ray.namespaces lacks.
func (d *Doctor) unscheduledNamespaces(queues map[string]*queuev2.Queue) (findings []Finding) {
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		if namespaces := lint.UnscheduledNamespaces(queues[name], d.Config); len(namespaces) > 0 {
			effect, remedy := lint.UnscheduledTexts(namespaces)
			findings = append(findings, Finding{Severity: Warning, Object: "queue/" + name, Message: effect, Remedy: remedy})
		}
	}
	return findings
}

// missingNamespaces names the entries of ray.namespaces that may be misspelled. A team's namespace is often created after the installation,
// so this alone does not fail the command.
func (d *Doctor) missingNamespaces(ctx context.Context) (findings []Finding) {
	for _, name := range d.Config.Ray.Namespaces {
		if apierrors.IsNotFound(d.API.Get(ctx, client.ObjectKey{Name: name}, &corev1.Namespace{})) {
			findings = append(findings, Finding{
				Severity: Info, Object: "namespace/" + name, Message: "is in ray.namespaces and does not exist",
				Remedy: "Create the namespace, or correct ray.namespaces",
			})
		}
	}
	return findings
}

// workloadsAtRisk repeats what the manager says about running workloads that could not get a lost pod back. Another check reports a manager
// that does not run.
func (d *Doctor) workloadsAtRisk(ctx context.Context) (findings []Finding) {
	if d.Overview == nil {
		return nil
	}
	o, err := d.Overview(ctx)
	if err != nil {
		return nil
	}
	for _, p := range o.Problems {
		if p.Class == overview.AtRisk {
			findings = append(findings, Finding{Severity: Warning, Message: p.Cause.String() + ". " + p.Effect.String(), Remedy: p.Help.String()})
		}
	}
	return findings
}

// openQueues warns about the queues that any namespace can use, if manifests are applied by a tool that has the permission for all queues.
// The default queue is meant for everybody.
func (d *Doctor) openQueues(ctx context.Context, s *snapshot.Snapshot) (findings []Finding, err error) {
	open := slices.DeleteFunc(slices.Clone(s.Queues), func(q *snapshot.Queue) bool {
		isRestricted := slices.ContainsFunc(slices.Collect(s.Ancestry(q.Name)), func(a *snapshot.Queue) bool { return a.Namespaces != nil })
		return isRestricted || q.Name == d.Config.DefaultQueue || hasChildren(s, q)
	})
	if len(open) == 0 {
		return nil, nil
	}
	tool, err := d.findGitOps(ctx)
	if tool == "" {
		return nil, err
	}
	for _, q := range open {
		findings = append(findings, Finding{
			Severity: Warning,
			Object:   "queue/" + q.Name,
			Message:  "can be used from any namespace, and " + tool + " applies manifests with its own permissions: a copied label spends this team's budget",
			Remedy:   fmt.Sprintf("kubectl annotate queues.scheduling.run.ai %s %s=NAMESPACE", q.Name, v1alpha1.AllowedNamespacesAnnotation),
		})
	}
	return findings, nil
}

// findGitOps returns "Argo CD" or "Flux" if the cluster has their CustomResourceDefinitions, and "" otherwise. Unlike their Deployments,
// these also exist if the cloud runs the controllers.
func (d *Doctor) findGitOps(ctx context.Context) (string, error) {
	for _, tool := range []struct{ name, resource string }{
		{"Argo CD", "applications.argoproj.io"},
		{"Flux", "kustomizations.kustomize.toolkit.fluxcd.io"},
		{"Flux", "helmreleases.helm.toolkit.fluxcd.io"},
	} {
		err := d.API.Get(ctx, client.ObjectKey{Name: tool.resource}, &apiextensionsv1.CustomResourceDefinition{})
		if err == nil {
			return tool.name, nil
		}
		if client.IgnoreNotFound(err) != nil {
			return "", fmt.Errorf("look for %s: %w", tool.name, err)
		}
	}
	return "", nil
}
