package access

import (
	"cmp"
	"context"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apiserver/pkg/authentication/serviceaccount"
	"k8s.io/apiserver/pkg/authentication/user"
	rbacinformers "k8s.io/client-go/informers/rbac/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
)

// bindings has the RoleBindings of the cluster by subject. They only tell which reviews are worth making, and never grant access.
type bindings struct {
	informer cache.SharedIndexInformer
	complete bool // This is false if another authorizer, such as the access policies of EKS, may grant access.
}

const (
	bySubject = "subject"
	// syncTimeout is how long the first page waits for the RoleBindings. Without them, all namespaces are reviewed.
	syncTimeout = 10 * time.Second
)

func watchBindings(ctx context.Context, kube kubernetes.Interface) *bindings {
	informer := rbacinformers.NewRoleBindingInformer(kube,
		metav1.NamespaceAll, 0, cache.Indexers{bySubject: subjectsOf})
	go informer.RunWithContext(ctx)
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	// The rules of every user are incomplete if the API server has an authorizer that cannot list them.
	rules, err := kube.AuthorizationV1().SelfSubjectRulesReviews().Create(ctx, &authorizationv1.SelfSubjectRulesReview{
		Spec: authorizationv1.SelfSubjectRulesReviewSpec{Namespace: metav1.NamespaceDefault},
	}, metav1.CreateOptions{})
	cache.WaitForCacheSync(ctx.Done(), informer.HasSynced)
	return &bindings{informer, err == nil && !rules.Status.Incomplete}
}

// subjectsOf returns the users and groups of a RoleBinding. If a user and a group have the same name, that costs only a needless review.
func subjectsOf(object any) (names []string, _ error) {
	binding, ok := object.(*rbacv1.RoleBinding)
	if !ok {
		return nil, nil
	}
	for _, s := range binding.Subjects {
		if s.Kind == rbacv1.ServiceAccountKind {
			s.Name = serviceaccount.MakeUsername(cmp.Or(s.Namespace, binding.Namespace), s.Name)
		}
		names = append(names, s.Name)
	}
	return names, nil
}

// namespacesOf returns the namespaces in which a user or one of their groups has a role.
func (b *bindings) namespacesOf(who user.Info) sets.Set[string] {
	namespaces := sets.New[string]()
	for _, name := range append([]string{who.GetName()}, who.GetGroups()...) {
		objects, _ := b.informer.GetIndexer().ByIndex(bySubject, name) // The only error is a missing index.
		for _, object := range objects {
			if binding, ok := object.(*rbacv1.RoleBinding); ok {
				namespaces.Insert(binding.Namespace)
			}
		}
	}
	return namespaces
}
