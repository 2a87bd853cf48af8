package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/doctor"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/state"
)

// capacityWarnings returns the findings of doctor.CheckCapacity as sentences. It needs no AWS credentials. Instead, known has
// what the caller knows about the Auto Scaling groups, by the name of their node group.
func capacityWarnings(
	ctx context.Context, c client.Client, provider *karpenter.Provider, config *v1alpha1.Config, known map[string]cloud.NodeGroup,
	added ...*queuev2.Queue,
) (warnings []string) {
	expanded, err := state.ExpandNodePools(config, func(entry *v1alpha1.NodeGroup) ([]cloud.Market, error) {
		return provider.Markets(ctx, entry.Karpenter.NodePool, entry.Karpenter.CapacityType)
	})
	if err != nil {
		return nil // The user may not be allowed to read NodePools.
	}
	d := doctor.Doctor{
		Config: expanded, API: c, Karpenter: provider,
		InspectGroups: func(_ context.Context, groups []cloud.GroupConfig) (settings []aws.GroupSettings, _ error) {
			for _, g := range groups {
				settings = append(settings, aws.GroupSettings{NodeGroup: known[g.Name]})
			}
			return settings, nil
		},
	}
	for _, f := range d.CheckCapacity(ctx, added...) {
		warnings = append(warnings, f.Object+" "+f.Message+". "+f.Remedy)
	}
	return warnings
}

// warnAboutBudget is for a queue that is not sent to a cluster. It guesses the instance types as a simulation does.
func (o queueOptions) warnAboutBudget(cmd *cobra.Command) {
	config, err := cli.ConfigOf(cmd)
	if err != nil {
		return
	}
	assumption := "list prices"
	if slices.ContainsFunc(config.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.IsWholeNodePool() }) {
		assumption = "NodePools with g5 instances at list prices"
	}
	if config, err = simulate.ExpandNodePools(config, nil, nil); err != nil {
		return
	}
	groups, err := simulate.GroupsOf(config, nil, nil)
	if err != nil {
		return
	}
	for k := range config.NodeGroups {
		config.NodeGroups[k].InstanceType = groups[config.NodeGroups[k].Name].InstanceType
	}
	for _, f := range doctor.CheckOwnLimits(config, o.queue()) {
		cli.Warn(cmd, fmt.Sprintf("%s %s. This assumes %s, unless hourlyPrice is set. Raise --max-hourly-cost or lower --gpus", f.Object, f.Message, assumption))
	}
}

// warningTimeout limits how long a command waits for facts that it needs only for a warning.
const warningTimeout = 10 * time.Second

// groupsOfManager asks the manager for the instance types and prices of its Auto Scaling groups. It returns nothing if there is no answer.
func groupsOfManager(ctx context.Context, c client.Client, rc *rest.Config, config *v1alpha1.Config) map[string]cloud.NodeGroup {
	if !slices.ContainsFunc(config.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Provider == v1alpha1.ProviderAWS }) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()
	o, err := cli.AskForOverview(ctx, c, rc, config.LeaderElection.Namespace)
	if err != nil {
		return nil
	}
	known := map[string]cloud.NodeGroup{}
	for _, g := range o.NodeGroups {
		listPrice := float64(g.NodePrice) / 1e6 / ptr.Deref(config.Pricing.DiscountFactor, 1)
		known[g.Name] = cloud.NodeGroup{InstanceType: g.InstanceType, PricePerHour: listPrice}
	}
	return known
}

// warnAboutCapacity compares the limits that are proposed for some Auto Scaling groups with the queues and services of the cluster.
func (o eksInit) warnAboutCapacity(ctx context.Context, config *v1alpha1.Config, groups []aws.GroupSettings) {
	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()
	c, err := o.connectToCluster(ctx, config.AWS.Region)
	if err != nil {
		fmt.Fprintf(o.notes, "\nThe limits were not compared with your queues and services: %v.\n", err)
		return
	}
	known := map[string]cloud.NodeGroup{}
	for k := range groups {
		known[config.NodeGroups[k].Name] = groups[k].NodeGroup
	}
	v1alpha1.SetDefaults(config)
	o.printWarnings(capacityWarnings(ctx, c, karpenter.New(c), config, known))
}

func (o eksInit) printWarnings(warnings []string) {
	for _, warning := range warnings {
		fmt.Fprintf(o.notes, "\nWarning: %s.\n", warning)
	}
}

// connectToCluster uses the default kubeconfig only if its current context has the cluster under the name that the AWS CLI or eksctl gives it.
func (o eksInit) connectToCluster(ctx context.Context, region string) (client.Client, error) {
	var current string
	if all, err := clientcmd.NewDefaultClientConfigLoadingRules().Load(); err == nil && all.Contexts[all.CurrentContext] != nil {
		current = all.Contexts[all.CurrentContext].Cluster
	}
	isItsARN := strings.Contains(current, ":eks:"+region+":") && strings.HasSuffix(current, ":cluster/"+o.cluster)
	if o.kubeconfig == "" && !isItsARN && current != o.cluster+"."+region+".eksctl.io" {
		return nil, fmt.Errorf("pass --kubeconfig for the cluster %s", o.cluster)
	}
	rc, err := restConfig(o.kubeconfig)
	if err != nil {
		return nil, err
	}
	return connect(ctx, rc)
}
