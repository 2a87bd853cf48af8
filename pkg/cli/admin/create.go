package admin

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/apiserver"
	"github.com/capmgr/capmgr/pkg/cli/doctor"
	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/gpu/models"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/terminal"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// queueRolePrefix begins the names of the role and the binding that let a team use its queue.
const queueRolePrefix = "capmgr-queue-"

// queueOptions describe the queue of a team.
type queueOptions struct {
	name, parent            string
	gpus, limit             int32
	hourlyCost, monthlyCost *v1alpha1.Dollars
	users, priorityClasses  []string
	namespaces              []string
	gpuModels               []snapshot.ModelQuota
}

func newCreateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create",
		Short: "Create a queue for a team",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newCreateQueueCommand())
	return cmd
}

func newCreateQueueCommand() *cobra.Command {
	var o queueOptions
	var dryRun, output string
	var ifNotExists bool
	cmd := &cobra.Command{
		Use:   "queue NAME --gpus N",
		Short: "Give a team GPUs and a budget",
		Long: `Creates a Queue with a quota of GPUs and no limits on CPU and memory. With --namespaces, only those namespaces may use
the queue, and their workloads need no queue label. With --users, it also creates a ClusterRole and a binding that allow
those users to name the queue in a label. That keeps nobody else out until you enforce the policies.

If one of these objects exists or is refused, none of them is created. You get a warning if the limit of the parent
queue is too low to guarantee the quota, or if the queue has a budget but the configuration lets capmgr buy no nodes for
it. With --dry-run=client, the configuration is checked only if you pass --config.`,
		Example: `  capmgr create queue nlp --gpus 8 --max-hourly-cost 20 --namespaces nlp
  capmgr create queue research --gpus 24 --gpu-models '{H100: {quota: 8, limit: 16}}'
  capmgr create queue nlp --gpus 8 --gpu-limit 16 --dry-run=client -o yaml >nlp.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			logging.Set(logging.ErrorsOnly)
			if !cmd.Flags().Changed("gpus") {
				return errors.New("pass --gpus, the number of GPUs that are guaranteed to the queue")
			}
			o.name = args[0]
			if !cmd.Flags().Changed("gpu-limit") {
				o.limit = o.gpus
			}
			if err := o.validate(); err != nil {
				return err
			}
			if cmd.Flags().Changed("config") { // Unlike a ConfigMap that the user may not read, a wrong file must not be ignored.
				if _, err := cli.ConfigOf(cmd); err != nil {
					return err
				}
			}
			if dryRun != "client" {
				switch err := o.create(cmd, dryRun == "server"); {
				case ifNotExists && apierrors.IsAlreadyExists(err):
					cmd.PrintErrf("Nothing is changed: %v\n", err)
					return nil
				case err != nil:
					return err
				}
			}
			if dryRun == "client" && cmd.Flags().Changed("config") {
				o.warnAboutBudget(cmd)
				o.warnAboutPurchases(cmd, nil)
				o.warnAboutNamespaces(cmd)
			}
			if len(o.users) > 0 && len(o.namespaces) == 0 {
				cmd.PrintErrln("--users only grants access, so others can use the queue too until the policies are enforced. " +
					"To keep them out now, use --namespaces.")
			}
			if output == "yaml" || dryRun != "none" {
				return cli.PrintManifests(cmd.OutOrStdout(), o.objects())
			}
			o.printCreated(cmd.OutOrStdout())
			return nil
		},
	}
	cli.AddClusterFlags(cmd)
	cli.AddConfigFlags(cmd)
	f := cmd.Flags()
	f.Int32Var(&o.gpus, "gpus", 0, "quota: the number of GPUs that are guaranteed to the queue")
	f.Int32Var(&o.limit, "gpu-limit", 0, "the most GPUs that the queue may use, or -1 for no limit (default: --gpus)")
	f.Func("gpu-models", "`quotas` and limits for GPU models, such as '{H100: {quota: 8, limit: 16}}'", setGPUModels(&o.gpuModels))
	f.Func("max-hourly-cost", "`dollars` per hour up to which the queue may start work on the nodes of node groups", setDollars(&o.hourlyCost))
	f.Func("max-monthly-cost", "`dollars` that the queue may spend in a calendar month", setDollars(&o.monthlyCost))
	f.StringSliceVar(&o.namespaces, "namespaces", nil, "the only namespaces that may use the queue, which becomes their default queue")
	f.StringSliceVar(&o.users, "users", nil, "names of the groups or users that get the permission to use the queue")
	f.StringSliceVar(&o.priorityClasses, "priority-classes", nil, "priority classes that --users may use as well, such as inference")
	f.StringVar(&o.parent, "parent", "", "parent queue; workloads run only in queues without children")
	f.BoolVar(&ifNotExists, "if-not-exists", false, "succeed, and change nothing, if one of the objects exists")
	f.Var(cli.NewChoice(&dryRun, "none", "client", "server"), "dry-run",
		"client: only print the manifests; server: also have the cluster check them")
	f.Lookup("dry-run").NoOptDefVal = "client"
	cli.AddOutputFlag(cmd, &output, "", "yaml")
	return cmd
}

// setDollars returns the parser of a flag with an amount.
func setDollars(amount **v1alpha1.Dollars) func(string) error {
	return func(text string) error {
		parsed, err := v1alpha1.ParseDollars(text)
		*amount = &parsed
		return err
	}
}

// setGPUModels is the parser of the flag with the annotation for GPU models.
func setGPUModels(quotas *[]snapshot.ModelQuota) func(string) error {
	return func(text string) (err error) {
		if *quotas != nil {
			return errors.New("name all models in one flag")
		}
		*quotas, err = models.ParseQuotas(text)
		return err
	}
}

func hasLimitBelowQuota(m snapshot.ModelQuota) bool {
	return m.Quota != nil && m.Limit != snapshot.Unlimited && m.Limit < *m.Quota
}

func (o queueOptions) validate() error {
	switch { // The name must fit into the value of a label.
	case len(validation.IsDNS1123Subdomain(o.name)) > 0 || len(o.name) > validation.LabelValueMaxLength:
		return fmt.Errorf("the name of a queue has at most 63 lower case letters, digits, - and .; got %q", o.name)
	case o.parent == o.name:
		return errors.New("--parent: a queue cannot be its own parent")
	case o.gpus < 0:
		return fmt.Errorf("--gpus must be 0 or more; got %d", o.gpus)
	case o.limit < o.gpus && o.limit != queuev2.Unlimited:
		return fmt.Errorf("--gpu-limit must be at least --gpus, or -1 for no limit; got %d", o.limit)
	case slices.ContainsFunc(o.gpuModels, func(m snapshot.ModelQuota) bool { return m.Quota != nil && *m.Quota > 1000*int64(o.gpus) }):
		return fmt.Errorf("--gpu-models: the quota for a model must be at most --gpus, which counts all models and is %d", o.gpus)
	case slices.ContainsFunc(o.gpuModels, hasLimitBelowQuota):
		return errors.New("--gpu-models: the limit for a model must be at least its quota")
	case slices.ContainsFunc(o.users, func(name string) bool { return strings.TrimSpace(name) == "" }):
		return errors.New("--users has an empty name")
	case o.namespaces != nil && len(o.namespaces) == 0,
		slices.ContainsFunc(o.namespaces, func(name string) bool { return len(validation.IsDNS1123Label(name)) > 0 }):
		return fmt.Errorf("--namespaces must list names of namespaces; got %q", o.namespaces)
	case len(o.priorityClasses) > 0 && len(o.users) == 0:
		return errors.New("--priority-classes needs --users, who get the permission")
	case slices.ContainsFunc(o.priorityClasses, func(name string) bool { return len(validation.IsDNS1123Subdomain(name)) > 0 }):
		return fmt.Errorf("--priority-classes must list names of PriorityClasses; got %q", o.priorityClasses)
	}
	return nil
}

func (o queueOptions) queue() *queuev2.Queue {
	q := cli.NewQueue(o.name, float64(o.gpus), float64(o.limit))
	q.Spec.ParentQueue = o.parent
	if len(o.gpuModels) > 0 {
		metav1.SetMetaDataAnnotation(&q.ObjectMeta, v1alpha1.GPUModelsAnnotation, models.FormatQuotas(o.gpuModels))
	}
	if o.hourlyCost != nil {
		metav1.SetMetaDataAnnotation(&q.ObjectMeta, v1alpha1.ScalingAnnotation, fmt.Sprintf("{maxHourlyCost: %s}", o.hourlyCost))
	}
	if o.monthlyCost != nil {
		metav1.SetMetaDataAnnotation(&q.ObjectMeta, v1alpha1.MaxMonthlyCostAnnotation, o.monthlyCost.String())
	}
	if len(o.namespaces) > 0 {
		metav1.SetMetaDataAnnotation(&q.ObjectMeta, v1alpha1.AllowedNamespacesAnnotation, strings.Join(o.namespaces, ","))
		metav1.SetMetaDataAnnotation(&q.ObjectMeta, v1alpha1.NamespaceDefaultAnnotation, "true")
	}
	return q
}

func (o queueOptions) objects() []client.Object {
	if len(o.users) == 0 {
		return []client.Object{o.queue()}
	}
	meta := metav1.ObjectMeta{Name: queueRolePrefix + o.name}
	role := &rbacv1.ClusterRole{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{{
		Verbs:         []string{"use", "get"},
		APIGroups:     []string{queuev2.GroupVersion.Group},
		Resources:     []string{"queues"},
		ResourceNames: []string{o.name},
	}}}
	if len(o.priorityClasses) > 0 {
		role.Rules = append(role.Rules, rbacv1.PolicyRule{
			Verbs:         []string{"use"},
			APIGroups:     []string{"scheduling.k8s.io"},
			Resources:     []string{"priorityclasses"},
			ResourceNames: o.priorityClasses,
		})
	}
	role.SetGroupVersionKind(rbacv1.SchemeGroupVersion.WithKind("ClusterRole"))
	binding := &rbacv1.ClusterRoleBinding{
		ObjectMeta: meta,
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: role.Kind, Name: role.Name},
	}
	binding.SetGroupVersionKind(rbacv1.SchemeGroupVersion.WithKind("ClusterRoleBinding"))
	for _, name := range o.users {
		// Kubernetes has no objects for users and groups, so there is no way to find out which of the two a name is.
		for _, kind := range []string{rbacv1.GroupKind, rbacv1.UserKind} {
			subject := rbacv1.Subject{APIGroup: rbacv1.GroupName, Kind: kind, Name: strings.TrimSpace(name)}
			binding.Subjects = append(binding.Subjects, subject)
		}
	}
	return []client.Object{o.queue(), role, binding}
}

func (o queueOptions) create(cmd *cobra.Command, dryRun bool) error {
	rc, err := cli.ClusterOf(cmd)
	if err != nil {
		return err
	}
	terminal.SetProgress(connecting)
	c, err := apiserver.Connect(cmd.Context(), rc)
	if err != nil {
		return err
	}
	if o.parent != "" {
		parent := &queuev2.Queue{}
		if err := c.Get(cmd.Context(), client.ObjectKey{Name: o.parent}, parent); err != nil {
			return fmt.Errorf("--parent: %w", err)
		}
		if len(parent.Status.ChildQueues) == 0 && len(parent.Status.Requested) > 0 {
			return fmt.Errorf("--parent: queue %s has workloads, which could not start in a queue with children",
				o.parent)
		}
	}
	if all := (&queuev2.QueueList{}); len(o.namespaces) > 0 && c.List(cmd.Context(), all) == nil { // The manager reports a conflict too.
		if err := o.checkClaims(lint.ByName(all)); err != nil {
			return err
		}
	}
	err = createAll(cmd.Context(), c, o.objects(), dryRun)
	if apimeta.IsNoMatchError(err) {
		return fmt.Errorf("%w: install capmgr first", err)
	}
	if err != nil {
		return err
	}
	// The queue already exists at this point, so a failure to list the other queues only means that there is no warning.
	var others map[string]*queuev2.Queue
	if all := (&queuev2.QueueList{}); o.parent != "" && c.List(cmd.Context(), all) == nil {
		others = lint.ByName(all)
		queues := lint.ByName(all)
		queues[o.name] = o.queue() // A dry run has not created it.
		if conflict := lint.QuotasOf(queues).Check(o.name); conflict != nil {
			cli.Warn(cmd, fmt.Sprintf("queue %s: %s", o.name, conflict))
		}
	}
	o.warnAboutPurchases(cmd, others)
	o.warnAboutNamespaces(cmd)
	if config, err := cli.ConfigOf(cmd); err == nil {
		known := groupsOfManager(cmd.Context(), c, rc, config)
		for _, warning := range doctor.CapacityWarnings(cmd.Context(), c, karpenter.New(c), config, known, o.queue()) {
			cli.Warn(cmd, warning)
		}
	}
	return nil
}

// checkClaims returns an error if one of the namespaces already has another default queue.
func (o queueOptions) checkClaims(queues map[string]*queuev2.Queue) error {
	claimants := lint.Claimants(queues)
	for _, namespace := range o.namespaces {
		if others := claimants[namespace]; len(others) > 0 && !slices.Contains(others, o.name) {
			return fmt.Errorf("--namespaces: the queues %s and %s would both be the default queue of namespace %s; "+
				"leave it out, or remove it from the annotation %s of queue %[1]s", others[0], o.name, namespace, v1alpha1.AllowedNamespacesAnnotation)
		}
	}
	return nil
}

// warnAboutNamespaces warns if ray.namespaces lacks a namespace of the queue. It says nothing if the configuration cannot be read.
func (o queueOptions) warnAboutNamespaces(cmd *cobra.Command) {
	if len(o.namespaces) == 0 {
		return
	}
	config, _ := cli.ConfigOf(cmd)
	if namespaces := lint.UnscheduledNamespaces(o.queue(), config); len(namespaces) > 0 {
		effect, remedy := lint.UnscheduledTexts(namespaces)
		cli.Warn(cmd, effect+". "+remedy)
	}
}

// warnAboutPurchases warns if the queue has a budget, but capmgr will buy too few nodes for it. It says nothing if it cannot know, because
// the configuration cannot be read or the parent is not among the other queues.
func (o queueOptions) warnAboutPurchases(cmd *cobra.Command, others map[string]*queuev2.Queue) {
	if o.hourlyCost == nil && o.monthlyCost == nil || o.parent != "" && others[o.parent] == nil {
		return
	}
	config, err := cli.ConfigOf(cmd)
	if err != nil {
		return
	}
	queues := map[string]*queuev2.Queue{}
	maps.Copy(queues, others)
	queues[o.name] = o.queue()
	for _, reason := range cli.WhyNoPurchases(o.name, queues, config) {
		cli.Warn(cmd, fmt.Sprintf("queue %s has a budget, but capmgr will buy no nodes for it: %s", o.name, reason))
	}
	for _, limit := range cli.LimitsBelowQuota(o.name, queues, config) {
		cli.Warn(cmd, fmt.Sprintf("capmgr will buy fewer than the %d GPUs that queue %s is guaranteed: %s", o.gpus, o.name, limit))
	}
}

func (o queueOptions) printCreated(out io.Writer) {
	for _, object := range o.objects() {
		fmt.Fprintf(out, "%s/%s created\n", strings.ToLower(object.GetObjectKind().GroupVersionKind().Kind),
			object.GetName())
	}
	if len(o.namespaces) > 0 {
		fmt.Fprintf(out, "\nWorkloads in %s use it without a label.\n", strings.Join(o.namespaces, " and "))
	} else {
		fmt.Fprintf(out, "\nWorkloads use it with the label %s=%s.\n", v1alpha1.QueueLabel, o.name)
	}
	if o.hourlyCost == nil && o.monthlyCost == nil {
		fmt.Fprintln(out, "It has no budget of its own: "+
			"nodes are bought only if its parent or the configuration allows it.")
	}
	fmt.Fprintf(out, "To see all limits that apply: capmgr explain queue/%s\n", o.name)
}
