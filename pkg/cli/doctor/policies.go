package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// podPolicy is the policy for pods with GPUs. It denies violations if the rules for teams are enforced.
const podPolicy = "capmgr-gpu-pods"

// checkPolicies looks for the admission policies that protect teams from each other. If they only warn, it says what
// they would deny.
func (d *Doctor) checkPolicies(ctx context.Context) ([]Finding, error) {
	want, err := shipped[admissionregistrationv1.ValidatingAdmissionPolicyBinding]("ValidatingAdmissionPolicyBinding")
	if err != nil {
		return nil, err
	}
	var missing []string
	var installed *admissionregistrationv1.ValidatingAdmissionPolicyBinding
	for _, w := range want {
		binding := &admissionregistrationv1.ValidatingAdmissionPolicyBinding{}
		err := d.API.Get(ctx, client.ObjectKey{Name: w.Name}, binding)
		switch {
		case apierrors.IsNotFound(err):
			missing = append(missing, w.Name)
		case err != nil:
			return nil, fmt.Errorf("get ValidatingAdmissionPolicyBinding %s: %w", w.Name, err)
		case w.Name == podPolicy:
			installed = binding
		}
	}
	var findings []Finding
	if len(missing) > 0 {
		findings = append(findings, Finding{
			Severity: Warning,
			Object:   "validatingadmissionpolicybinding/" + strings.Join(missing, ","),
			Message: "does not exist: users can use the queues, priority classes and nodes of others, " +
				"as docs/admin/security.md describes",
			Remedy: "If several teams use the cluster, run: " + d.enforcePolicies(),
		})
	}
	if installed == nil || slices.Contains(installed.Spec.ValidationActions, admissionregistrationv1.Deny) {
		return findings, nil
	}
	granted, err := d.grantedQueues(ctx)
	if err != nil {
		return findings, err
	}
	if len(granted) > 0 {
		findings = append(findings, Finding{
			Severity: Warning,
			Object:   "validatingadmissionpolicybinding/" + podPolicy,
			Message: fmt.Sprintf("only warns: roles say who may use the queues %s, "+
				"and all others can use them as well", joinSome(granted)),
			Remedy: d.enforcePolicies(),
		})
	}
	violations, err := d.violations(ctx, installed)
	for _, v := range violations {
		findings = append(findings, Finding{
			Severity: Info,
			Message:  "policies.enforce=true would deny " + v,
			Remedy:   "See docs/admin/security.md",
		})
	}
	return findings, err
}

// enforcePolicies returns the command that makes the policies deny violations.
func (d *Doctor) enforcePolicies() string { return d.upgrade() + " --set policies.enforce=true" }

// grantedQueues returns the queues to which administrators have granted access through roles. They presumably expect that
// nobody else can use these queues.
func (d *Doctor) grantedQueues(ctx context.Context) ([]string, error) {
	roles := &rbacv1.ClusterRoleList{}
	if err := d.API.List(ctx, roles); err != nil {
		return nil, fmt.Errorf("list ClusterRoles: %w", err)
	}
	queues := sets.New[string]()
	for _, r := range roles.Items {
		if r.Labels["app.kubernetes.io/name"] == "capmgr" {
			continue
		}
		for _, rule := range r.Rules {
			if slices.Contains(rule.Verbs, "use") && slices.Contains(rule.APIGroups, queuev2.GroupVersion.Group) {
				queues.Insert(rule.ResourceNames...)
			}
		}
	}
	return sets.List(queues), nil
}

// podRules collects the owners of pods that break the policy for pods, and the queues that the pods in each namespace name.
type podRules struct {
	schedulerNames []string

	// unmanaged has the owners of GPU pods that capmgr does not schedule.
	unmanaged sets.Set[string]
	// opening has the owners of pods that access GPUs through NVIDIA_VISIBLE_DEVICES.
	opening sets.Set[string]
	queues  map[string]sets.Set[string]
}

func (r *podRules) add(p *corev1.Pod) {
	if usesGPUs(p) && !slices.Contains(r.schedulerNames, p.Spec.SchedulerName) {
		r.unmanaged.Insert(ownerOf(p))
	}
	if opensGPUs(p) {
		r.opening.Insert(ownerOf(p))
	}
	if queue := cmp.Or(p.Labels[v1alpha1.QueueLabel], p.Labels[v1alpha1.LegacyQueueLabel]); queue != "" {
		if r.queues[p.Namespace] == nil {
			r.queues[p.Namespace] = sets.New[string]()
		}
		r.queues[p.Namespace].Insert(queue)
	}
}

// violations describes the existing pods and users that the policies would deny if they were enforced.
func (d *Doctor) violations(
	ctx context.Context, binding *admissionregistrationv1.ValidatingAdmissionPolicyBinding,
) (found []string, err error) {
	isChecked := labels.Everything()
	if match := binding.Spec.MatchResources; match != nil && match.NamespaceSelector != nil {
		if isChecked, err = metav1.LabelSelectorAsSelector(match.NamespaceSelector); err != nil {
			return nil, fmt.Errorf("read the namespaces of ValidatingAdmissionPolicyBinding %s: %w", binding.Name, err)
		}
	}
	rules := podRules{d.Config.SchedulerNames, sets.New[string](), sets.New[string](), map[string]sets.Set[string]{}}
	list := &corev1.PodList{}
	for first := true; first || list.Continue != ""; first = false {
		if err := d.API.List(ctx, list, client.Limit(500), client.Continue(list.Continue)); err != nil {
			return nil, fmt.Errorf("list pods: %w", err)
		}
		for k := range list.Items {
			if isChecked.Matches(labels.Set{corev1.LabelMetadataName: list.Items[k].Namespace}) {
				rules.add(&list.Items[k])
			}
		}
	}
	if len(rules.unmanaged) > 0 {
		found = append(found, "pods with GPUs that capmgr does not schedule, which belong to "+
			joinSome(sets.List(rules.unmanaged)))
	}
	if len(rules.opening) > 0 {
		found = append(found, "pods that open GPUs by NVIDIA_VISIBLE_DEVICES, which belong to "+
			joinSome(sets.List(rules.opening)))
	}
	users, err := d.usersWithoutQueue(ctx, rules.queues)
	if len(users) > 0 {
		found = append(found, "workloads in queues that their users may not use: "+joinSome(users))
	}
	return found, err
}

// usesGPUs reports whether a pod may be requesting GPUs, using the same test as the policy.
func usesGPUs(p *corev1.Pod) bool {
	if len(p.Spec.ResourceClaims) > 0 {
		return true
	}
	return slices.ContainsFunc(slices.Concat(p.Spec.Containers, p.Spec.InitContainers), func(c corev1.Container) bool {
		for name := range c.Resources.Limits {
			class, isClass := strings.CutPrefix(string(name), "deviceclass.resource.kubernetes.io/")
			if strings.HasPrefix(string(name), "nvidia.com/") || isClass && strings.HasSuffix(class, ".nvidia.com") {
				return true
			}
		}
		return false
	})
}

// opensGPUs reports whether a pod accesses GPUs by setting NVIDIA_VISIBLE_DEVICES itself. The value that capmgr sets and the
// pods of DaemonSets are exempt.
func opensGPUs(p *corev1.Pod) bool {
	if owner := metav1.GetControllerOf(p); owner != nil && owner.Kind == "DaemonSet" {
		return false
	}
	return slices.ContainsFunc(slices.Concat(p.Spec.Containers, p.Spec.InitContainers), func(c corev1.Container) bool {
		return slices.ContainsFunc(c.Env, func(v corev1.EnvVar) bool {
			if v.Name != "NVIDIA_VISIBLE_DEVICES" {
				return false
			}
			if v.ValueFrom == nil {
				return !slices.Contains([]string{"", "none", "void"}, v.Value)
			}
			field := v.ValueFrom.FieldRef
			return field == nil || !strings.Contains(field.FieldPath, v1alpha1.VisibleGPUsAnnotation)
		})
	})
}

// ownerOf returns the controller of a pod, or the pod itself, such as "replicaset/vllm-7c9f in namespace chat".
func ownerOf(p *corev1.Pod) string {
	owner := "pod/" + p.Name
	if ref := metav1.GetControllerOf(p); ref != nil {
		owner = strings.ToLower(ref.Kind) + "/" + ref.Name
	}
	return owner + " in namespace " + p.Namespace
}

// maxReviews limits how many permissions usersWithoutQueue asks for.
const maxReviews = 500

// usersWithoutQueue returns the users who have a role in a namespace and may create pods there, but may not use a queue that
// the existing pods in that namespace use.
func (d *Doctor) usersWithoutQueue(
	ctx context.Context, queues map[string]sets.Set[string],
) (found []string, err error) {
	reviews := 0
	for _, namespace := range slices.Sorted(maps.Keys(queues)) {
		subjects, err := d.subjectsIn(ctx, namespace)
		if err != nil {
			return found, err
		}
		for _, s := range subjects {
			creates, err := d.may(ctx, s, authorizationv1.ResourceAttributes{
				Namespace: namespace,
				Verb:      "create",
				Resource:  "pods",
			})
			if err != nil {
				return found, err
			}
			if !creates {
				continue
			}
			for _, queue := range sets.List(queues[namespace]) {
				uses, err := d.may(ctx, s, authorizationv1.ResourceAttributes{
					Verb:     "use",
					Group:    queuev2.GroupVersion.Group,
					Resource: "queues",
					Name:     queue,
				})
				if err != nil {
					return found, err
				}
				if !uses {
					found = append(found, fmt.Sprintf("%s %s in queue %s", strings.ToLower(s.Kind), s.Name, queue))
				}
				reviews++
				if reviews >= maxReviews {
					return found, nil
				}
			}
		}
	}
	return found, nil
}

// subjectsIn returns the subjects of the RoleBindings in a namespace.
func (d *Doctor) subjectsIn(ctx context.Context, namespace string) (subjects []rbacv1.Subject, err error) {
	bindings := &rbacv1.RoleBindingList{}
	if err := d.API.List(ctx, bindings, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list RoleBindings in namespace %s: %w", namespace, err)
	}
	for _, b := range bindings.Items {
		subjects = append(subjects, b.Subjects...)
	}
	slices.SortFunc(subjects, func(a, b rbacv1.Subject) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(subjects), nil
}

// may asks whether the subject of a RoleBinding has a permission.
func (d *Doctor) may(ctx context.Context, s rbacv1.Subject, a authorizationv1.ResourceAttributes) (bool, error) {
	spec := authorizationv1.SubjectAccessReviewSpec{ResourceAttributes: &a, Groups: []string{"system:authenticated"}}
	switch s.Kind {
	case rbacv1.GroupKind:
		spec.Groups = append(spec.Groups, s.Name)
	case rbacv1.ServiceAccountKind:
		spec.User = "system:serviceaccount:" + s.Namespace + ":" + s.Name
		spec.Groups = append(spec.Groups, "system:serviceaccounts", "system:serviceaccounts:"+s.Namespace)
	default:
		spec.User = s.Name
	}
	review := &authorizationv1.SubjectAccessReview{Spec: spec}
	if err := d.API.Create(ctx, review); err != nil {
		return false, fmt.Errorf("review the access of %s %s: %w", strings.ToLower(s.Kind), s.Name, err)
	}
	return review.Status.Allowed, nil
}

// joinSome joins up to five names, and counts the rest.
func joinSome(names []string) string {
	const most = 5
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d others", strings.Join(names[:most], ", "), len(names)-most)
}
