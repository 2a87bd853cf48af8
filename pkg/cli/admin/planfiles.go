package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cli/eks"
	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/manifest"
)

// missingCluster returns an error if the user has named no cluster, and has no default one either.
func missingCluster(cmd *cobra.Command) error {
	isNamed := cmd.Flags().Changed("manager-address")
	cmd.Flags().Visit(func(f *pflag.Flag) { isNamed = isNamed || cli.IsClusterFlag(f) })
	if isNamed {
		return nil
	}
	_, err := cli.ClusterOf(cmd)
	return err
}

func isQueue(u *unstructured.Unstructured) bool {
	return u.GroupVersionKind() == queuev2.GroupVersion.WithKind("Queue")
}

// tryFiles prints what would happen to the workloads in the files, in a cluster that has only the NodePools and Queues beside them.
func (o localPlan) tryFiles(cmd *cobra.Command, withoutNodePools error) error {
	if o.snapshot != "" {
		return errors.New("--no-cluster cannot be combined with --snapshot or --playground")
	}
	logging.Set(logging.ErrorsOnly)
	all, err := cli.ReadFiles(cmd)
	if err != nil {
		return err
	}
	claims, err := assumeClaims(all, cmp.Or(o.namespace, "default"))
	if err != nil {
		return err
	}
	rest := slices.DeleteFunc(slices.Clone(all), func(u *unstructured.Unstructured) bool {
		return karpenter.DescribesNodes(u) || isQueue(u) || isClaim(u)
	})
	if len(rest) == 0 && slices.ContainsFunc(all, karpenter.DescribesNodes) {
		return errors.New("there is nothing to run on these nodes: pass a workload with another --filename, such as examples/gang-job.yaml")
	}
	if len(rest) == 0 { // The error for files without a workload names what they have instead.
		rest = all
	}
	workloads, err := cli.WorkloadsAmong(cmd, rest)
	if err != nil {
		return err
	}
	objects, err := o.decode(workloads)
	if err != nil {
		return err
	}
	files, err := readNodePools(cmd.Context(), all)
	if err != nil || len(files.NodePools) == 0 {
		return cmp.Or(err, withoutNodePools)
	}
	c := &assumedCluster{ClusterSnapshot: simulate.ClusterSnapshot{Time: time.Now().UTC().Truncate(time.Second), Autoscaler: "Karpenter"}}
	if err := c.addNodeGroups(cmd.Context(), files, o.config); err != nil {
		return err
	}
	if err := c.addQueues(all); err != nil {
		return err
	}
	c.Objects, c.assumptions = append(c.Objects, claims.objects...), append(c.assumptions, claims.assumptions()...)
	warnAboutQueues(cmd.ErrOrStderr(), c.Queues())
	t, err := runTrial(cmd.Context(), &c.ClusterSnapshot, c.Config, objects)
	if err != nil {
		return err
	}
	t.LeftOut, t.Assumptions = append(t.LeftOut, workloads.LeftOut...), c.assumptions
	return cli.PrintTrial(cmd.OutOrStdout(), t, o.output, o.verbose)
}

// hugeQuantity matches a value such as 1e999999999, with which Kubernetes' quantities would compute for hours.
var hugeQuantity = regexp.MustCompile(`" *[+-]?[0-9.]+[eE][+-]?[0-9]{6,} *"`)

func checkQuantities(u *unstructured.Unstructured) error {
	if spec, err := json.Marshal(u.Object["spec"]); err == nil && hugeQuantity.Match(spec) {
		return fmt.Errorf("%s: the quantity %.40s is out of range", manifest.NameOf(u), hugeQuantity.Find(spec))
	}
	return nil
}

func readNodePools(ctx context.Context, all []*unstructured.Unstructured) (*karpenter.Files, error) {
	for _, u := range all {
		if err := checkQuantities(u); err != nil && karpenter.DescribesNodes(u) {
			return nil, err
		}
	}
	return karpenter.ReadFiles(ctx, all)
}

// assumedCluster is a cluster that is made from files, with a list of what they did not say.
type assumedCluster struct {
	simulate.ClusterSnapshot

	assumptions []string
}

func (c *assumedCluster) addNodeGroups(ctx context.Context, files *karpenter.Files, configFile string) (err error) {
	c.assumptions = append([]string{
		"the cluster has no nodes, no other workloads and no DaemonSets",
		"AWS has capacity, and charges its on-demand prices of " + catalog.PriceRegion + ", also for Spot nodes, unless the configuration has others",
	}, files.Assumptions...)
	if configFile == "" {
		c.Config, err = configWithoutLimits(ctx, files)
		c.assumptions = append(c.assumptions, "capmgr may buy from each NodePool with GPUs, and its configuration has no limits (see --config)")
	} else {
		c.Config, err = config.Load(configFile)
	}
	if err != nil {
		return err
	}
	provider := karpenter.New(files)
	c.Config, err = state.ExpandNodePools(c.Config, func(entry *v1alpha1.NodeGroup) ([]cloud.Market, error) {
		return provider.Markets(ctx, entry.Karpenter.NodePool, entry.Karpenter.CapacityType)
	})
	if err != nil {
		return err
	}
	var groups []cloud.GroupConfig
	for _, g := range c.Config.NodeGroups {
		if g.Karpenter != nil {
			groups = append(groups, state.GroupConfig(g))
		}
	}
	c.NodeGroups, err = provider.Observe(ctx, groups)
	return err
}

// configWithoutLimits returns the configuration that capmgr eks init would write, without its cautious limits.
func configWithoutLimits(ctx context.Context, files *karpenter.Files) (*v1alpha1.Config, error) {
	var pools []eks.GPUPool
	var obstacles []string
	for _, name := range files.NodePools {
		switch pool, err := eks.ReadGPUPool(ctx, karpenter.New(files), name); {
		case err != nil:
			return nil, err
		case pool.Obstacle != "":
			obstacles = append(obstacles, name+" "+pool.Obstacle)
		default:
			pools = append(pools, pool)
		}
	}
	if len(pools) == 0 {
		return nil, fmt.Errorf("no NodePool can launch nodes with GPUs: %s", strings.Join(obstacles, "; "))
	}
	proposed, err := config.Decode([]byte(eks.NodePoolConfig(pools)))
	if err != nil {
		return nil, err
	}
	proposed.Limits.MaxHourlyCost, proposed.Defaults.Scaling.MaxGPUs = nil, nil
	return proposed, nil
}

// addQueues adds the Queues among some objects, and one without limits for each other name that a workload may use.
func (c *assumedCluster) addQueues(all []*unstructured.Unstructured) (err error) {
	var given []*unstructured.Unstructured
	missing := map[string]bool{c.Config.DefaultQueue: true}
	for _, u := range all {
		visitFields(u.Object, func(labels map[string]any) {
			if name, isSet := labels[v1alpha1.QueueLabel].(string); isSet {
				missing[name] = true
			}
		})
		if isQueue(u) {
			given = append(given, u)
		}
	}
	if c.Objects, err = manifest.Typed(given, manager.Scheme()); err != nil {
		return err
	}
	delete(missing, "")
	for _, q := range given {
		delete(missing, q.GetName())
	}
	names := slices.Sorted(maps.Keys(missing))
	for _, name := range names {
		c.Objects = append(c.Objects, queueOptions{name: name, gpus: queuev2.Unlimited, limit: queuev2.Unlimited}.queue())
	}
	for _, q := range c.Queues() {
		q.UID = types.UID("queue-" + q.Name)
	}
	if len(names) > 0 {
		c.assumptions = append(c.assumptions, "these queues exist, and have unlimited quotas: "+strings.Join(names, ", "))
	}
	return nil
}

// visitFields calls a function for every object within a manifest, because each kind has its pod templates in other places.
func visitFields(field any, visit func(map[string]any)) {
	switch field := field.(type) {
	case []any:
		for _, item := range field {
			visitFields(item, visit)
		}
	case map[string]any:
		visit(field)
		visitFields(slices.Collect(maps.Values(field)), visit)
	}
}
