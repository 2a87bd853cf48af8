package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/manager/webhook"
)

// serviceAccount is the name of capmgr's ServiceAccount in the namespace of its Lease.
const serviceAccount = "capmgr"

// resourceOf formats a resource with its API group, as `kubectl auth can-i` expects it.
func resourceOf(a authorizationv1.ResourceAttributes) string {
	name := a.Resource
	if a.Group != "" {
		name += "." + a.Group
	}
	if a.Subresource != "" {
		name += "/" + a.Subresource
	}
	return name
}

// checkPermissions asks the API server whether capmgr has each permission in the shipped roles.
func (d *Doctor) checkPermissions(ctx context.Context) ([]Finding, error) {
	permissions, err := d.permissions()
	if err != nil {
		return nil, err
	}
	allowed := make([]bool, len(permissions))
	review, err := d.accessReview(ctx)
	if err != nil {
		return nil, err
	}
	requests, ctx := errgroup.WithContext(ctx)
	requests.SetLimit(10)
	for k, p := range permissions {
		requests.Go(func() (err error) {
			allowed[k], err = review(ctx, p)
			return err
		})
	}
	if err := requests.Wait(); err != nil {
		return nil, fmt.Errorf("review the access of ServiceAccount %s: %w", serviceAccount, err)
	}
	denied := map[string][]string{} // This maps each resource to its denied verbs.
	for k, p := range permissions {
		if resource := resourceOf(p); !allowed[k] && !slices.Contains(denied[resource], p.Verb) {
			denied[resource] = append(denied[resource], p.Verb)
		}
	}
	severity, note := Error, ""
	if len(denied) > 0 && d.RunsOtherVersion != nil && d.RunsOtherVersion(ctx) {
		severity, note = Info, ", which the chart of this version grants. The running manager has another version, and may not need it"
	}
	var findings []Finding
	for _, resource := range slices.Sorted(maps.Keys(denied)) {
		findings = append(findings, Finding{
			Severity: severity,
			Object:   "serviceaccount/" + serviceAccount,
			Message:  fmt.Sprintf("may not %s %s%s", strings.Join(denied[resource], ", "), resource, note),
			Remedy:   d.upgrade(),
		})
	}
	return findings, nil
}

// upgrade returns the Helm command that installs this version's objects, with any values that the configuration requires.
func (d *Doctor) upgrade() string {
	values := ""
	if len(d.groupsOf(v1alpha1.ProviderProvisioningRequest)) > 0 {
		values = " --set provisioningRequests=true"
	}
	return fmt.Sprintf("helm upgrade --install capmgr deploy/chart --namespace %s --reset-then-reuse-values --wait%s",
		d.Config.LeaderElection.Namespace, values)
}

// permissions returns the permissions that the shipped roles grant to capmgr's ServiceAccount and that the configuration needs.
func (d *Doctor) permissions() (granted []authorizationv1.ResourceAttributes, err error) {
	bound := map[string]bool{
		"capmgr-karpenter":             len(d.groupsOf(v1alpha1.ProviderKarpenter)) > 0,
		"capmgr-provisioning-requests": len(d.groupsOf(v1alpha1.ProviderProvisioningRequest)) > 0,
	}
	clusterBindings, err := shipped[rbacv1.ClusterRoleBinding]("ClusterRoleBinding")
	if err != nil {
		return nil, err
	}
	for _, b := range clusterBindings {
		bound[b.RoleRef.Name] = b.Subjects[0].Name == serviceAccount
	}
	clusterRoles, err := shipped[rbacv1.ClusterRole]("ClusterRole")
	if err != nil {
		return nil, err
	}
	for _, r := range clusterRoles {
		if bound[r.Name] && d.needsRole(r.Name) {
			granted = appendPermissions(granted, "", r.Rules)
		}
	}
	bindings, err := shipped[rbacv1.RoleBinding]("RoleBinding")
	if err != nil {
		return nil, err
	}
	bound = map[string]bool{}
	for _, b := range bindings {
		bound[b.RoleRef.Name] = b.Subjects[0].Name == serviceAccount
	}
	if d.Config.Webhook == nil {
		delete(bound, webhook.SecretName)
	}
	roles, err := shipped[rbacv1.Role]("Role")
	if err != nil {
		return nil, err
	}
	for _, r := range roles {
		if bound[r.Name] && d.needsRole(r.Name) {
			granted = appendPermissions(granted, d.Config.LeaderElection.Namespace, r.Rules)
		}
	}
	return granted, nil
}

func appendPermissions(
	granted []authorizationv1.ResourceAttributes, namespace string, rules []rbacv1.PolicyRule,
) []authorizationv1.ResourceAttributes {
	for _, rule := range rules {
		names := rule.ResourceNames
		if len(names) == 0 {
			names = []string{""}
		}
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				resource, subresource, _ := strings.Cut(resource, "/")
				for _, name := range names {
					for _, verb := range rule.Verbs {
						granted = append(granted, authorizationv1.ResourceAttributes{
							Namespace:   namespace,
							Verb:        verb,
							Group:       group,
							Resource:    resource,
							Subresource: subresource,
							Name:        name,
						})
					}
				}
			}
		}
	}
	return granted
}

// accessReview returns a function that asks whether capmgr's ServiceAccount has a permission. Only administrators may ask on
// behalf of others, so when the doctor runs as that ServiceAccount, it asks about itself instead.
func (d *Doctor) accessReview(
	ctx context.Context,
) (func(context.Context, authorizationv1.ResourceAttributes) (bool, error), error) {
	namespace := d.Config.LeaderElection.Namespace
	user := "system:serviceaccount:" + namespace + ":" + serviceAccount
	self := &authenticationv1.SelfSubjectReview{}
	if err := d.API.Create(ctx, self); err != nil {
		return nil, fmt.Errorf("get the own user name: %w", err)
	}
	if self.Status.UserInfo.Username == user {
		return func(ctx context.Context, a authorizationv1.ResourceAttributes) (bool, error) {
			review := &authorizationv1.SelfSubjectAccessReview{
				Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &a},
			}
			err := d.API.Create(ctx, review)
			return review.Status.Allowed, err
		}, nil
	}
	groups := []string{"system:serviceaccounts", "system:serviceaccounts:" + namespace, "system:authenticated"}
	return func(ctx context.Context, a authorizationv1.ResourceAttributes) (bool, error) {
		review := &authorizationv1.SubjectAccessReview{
			Spec: authorizationv1.SubjectAccessReviewSpec{User: user, Groups: groups, ResourceAttributes: &a},
		}
		err := d.API.Create(ctx, review)
		return review.Status.Allowed, err
	}, nil
}
