// Package access asks the API server what the users of the web page, of `capmgr status` and of `capmgr plan -f` may
// see and create. It changes nothing.
package access

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/go-logr/logr"
	"golang.org/x/sync/errgroup"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// Reviewer reviews the access of users.
type Reviewer struct {
	kube       kubernetes.Interface
	authorizer authorizer.UnconditionalAuthorizer
	log        logr.Logger
	bindings   func() *bindings // The watch starts with the first user who may not see all namespaces.
}

// New returns a Reviewer that works until ctx is done. The authorizer should cache its answers.
func New(
	ctx context.Context, kube kubernetes.Interface, a authorizer.UnconditionalAuthorizer, log logr.Logger,
) *Reviewer {
	return &Reviewer{kube, a, log, sync.OnceValue(func() *bindings { return watchBindings(ctx, kube) })}
}

// Viewer returns what a user may see of some namespaces. named has the namespaces that their request mentions.
func (r *Reviewer) Viewer(ctx context.Context, who user.Info, namespaces, named []string) (overview.Viewer, error) {
	allowed, err := r.review(ctx, who, overview.ListNodes, overview.QueuePermission("list", ""), overview.ListPods(""))
	if err != nil {
		return overview.Viewer{}, err
	}
	var visible map[string]bool
	everywhere := allowed[2]
	if !everywhere {
		visible, err = r.namespacesOf(ctx, who, namespaces, named)
	}
	return overview.Viewer{
		Nodes:      allowed[0],
		Queues:     allowed[1],
		Namespaces: func(namespace string) bool { return everywhere || visible[namespace] },
		May: func(p overview.Permission) bool {
			allowed, err := r.review(ctx, who, p)
			if err != nil && ctx.Err() == nil {
				r.log.Error(err, "Failed to review a permission; the page leaves out a command")
			}
			return allowed[0]
		},
	}, err
}

// namespacesOf returns the namespaces whose pods a user may list. Kubernetes cannot be asked for them, and a review
// for each would make every page slower with the size of the cluster. So RoleBindings tell where a review is worth it.
func (r *Reviewer) namespacesOf(ctx context.Context, who user.Info, all, named []string) (map[string]bool, error) {
	b := r.bindings()
	if !b.informer.HasSynced() {
		return r.reviewNamespaces(ctx, who, all)
	}
	likely := b.namespacesOf(who).Insert(named...)
	candidates := slices.DeleteFunc(slices.Clone(all), func(namespace string) bool { return !likely.Has(namespace) })
	visible, err := r.reviewNamespaces(ctx, who, candidates)
	if err == nil && len(visible) == 0 && !b.complete {
		return r.reviewNamespaces(ctx, who, all)
	}
	return visible, err
}

func (r *Reviewer) reviewNamespaces(ctx context.Context, who user.Info, namespaces []string) (map[string]bool, error) {
	permissions := make([]overview.Permission, len(namespaces))
	for k, namespace := range namespaces {
		permissions[k] = overview.ListPods(namespace)
	}
	allowed, err := r.review(ctx, who, permissions...)
	visible := map[string]bool{}
	for k, namespace := range namespaces {
		if allowed[k] {
			visible[namespace] = true
		}
	}
	return visible, err
}

// parallelReviews is how many reviews one request has under way at most.
const parallelReviews = 8

// review returns for each permission whether a user has it. A failed review counts as a refusal.
func (r *Reviewer) review(ctx context.Context, who user.Info, permissions ...overview.Permission) ([]bool, error) {
	allowed := make([]bool, len(permissions))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelReviews)
	for k, p := range permissions {
		ask := func() error {
			decision, _, err := r.authorizer.Authorize(ctx, authorizer.AttributesRecord{
				User:            who,
				Verb:            p.Verb,
				APIGroup:        p.Group,
				APIVersion:      "*",
				Resource:        p.Resource,
				Namespace:       p.Namespace,
				Name:            p.Name,
				ResourceRequest: true,
			})
			if err != nil {
				return fmt.Errorf("review the access of %s to %s: %w", who.GetName(), p.Resource, err)
			}
			allowed[k] = decision == authorizer.DecisionAllow
			return nil
		}
		group.Go(func() error { return guard.Run("review access", ask) })
	}
	return allowed, group.Wait()
}

// CheckReader returns an error if a client may not read the whole cluster. Without this check, informers would retry until they time out.
func CheckReader(ctx context.Context, kube kubernetes.Interface) error {
	_, err := kube.CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{Limit: 1})
	if err == nil {
		_, err = kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 1})
	}
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("read the whole cluster, which the ClusterRole capmgr-manager-read allows: %w", err)
	}
	return nil
}
