package eks

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/cli/apiserver"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cli/doctor"
	"github.com/capmgr/capmgr/pkg/cli/eks/testlaunch"
	"github.com/capmgr/capmgr/pkg/cli/logging"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/state"
)

func newTestLaunchCommand() *cobra.Command {
	var configPath, kubeconfig string
	var o testLaunch
	cmd := &cobra.Command{
		Use:   "test-launch",
		Short: "Launch one instance, wait until its node is usable, and terminate it",
		Long: `Launches one instance of the cheapest node group with GPUs, waits until its node is usable, and terminates it.
It says what that costs, and asks first. It prints each step with its time, and what to change after a failure.

It works with the providers aws and karpenter, and uses the credentials that it runs with. Run it in a pod of capmgr to test the
permissions of capmgr.

Exit status: 0 all steps succeeded, 1 one failed or you declined, 255 error.`,
		Example: "  kubectl -n capmgr-system exec -it deploy/capmgr -- /capmgr eks test-launch",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			logging.Set(logging.ErrorsOnly)
			loaded, err := config.Load(configPath)
			if err != nil {
				return err
			}
			rc, err := apiserver.Config(kubeconfig)
			if err != nil {
				return err
			}
			kube, err := kubernetes.NewForConfig(rc)
			if err != nil {
				return fmt.Errorf("create a client: %w", err)
			}
			if o.karpenter, err = manager.NewKarpenterProvider(rc); err != nil {
				return err
			}
			o.in, o.out, o.questions = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
			return o.run(cmd.Context(), loaded, kube)
		},
	}
	f := cmd.Flags()
	f.StringVar(&configPath, "config", "/etc/capmgr/config.yaml", "configuration file")
	f.StringVar(&kubeconfig, "kubeconfig", "", "kubeconfig file (default: KUBECONFIG, or the pod's service account)")
	f.StringVar(&o.group, "node-group", "", "node group to test (default: the cheapest one with GPUs)")
	f.StringVar(&o.zone, "zone", "", "zone in which to launch (default: the cheapest one of the node group)")
	f.BoolVar(&o.yes, "yes", false, "launch without asking")
	return cmd
}

// testLaunch has the flags and the progress of `capmgr eks test-launch`.
type testLaunch struct {
	group, zone    string
	yes            bool
	in             io.Reader
	out, questions io.Writer
	karpenter      *karpenter.Provider

	stepBegan time.Time
	failed    bool
}

func (o *testLaunch) run(ctx context.Context, c *v1alpha1.Config, kube kubernetes.Interface) error {
	if _, err := kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{Limit: 1}); err != nil {
		return fmt.Errorf("list nodes: %w", err)
	}
	c, err := o.candidates(ctx, c)
	if err != nil {
		return err
	}
	providers := map[v1alpha1.Provider]testlaunch.Provider{v1alpha1.ProviderKarpenter: testlaunch.Karpenter{Provider: o.karpenter}}
	if slices.ContainsFunc(c.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Provider == v1alpha1.ProviderAWS }) {
		options := manager.AWSOptions(c)
		options.OnTagFailure = func(_ string, _ []string, err error) { o.report("tag the instance", err) }
		provider, err := aws.New(ctx, options)
		if err != nil {
			return err
		}
		providers[v1alpha1.ProviderAWS] = testlaunch.AWS{Provider: provider}
	}
	o.stepBegan = time.Now()
	cache := state.New(c)
	usesKarpenter := slices.ContainsFunc(c.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Provider == v1alpha1.ProviderKarpenter })
	if namespace := *c.Pricing.KarpenterNamespace; usesKarpenter && namespace != "" {
		prices, err := o.karpenter.ReadPrices(ctx, namespace)
		if err != nil {
			fmt.Fprintf(o.questions, "Karpenter's prices cannot be read, so the region may not sell the chosen instance type: %v\n", err)
		}
		cache.SetPrices(prices)
	}
	offer, err := o.chooseGroup(ctx, c, cache, providers)
	o.report("read the node groups", err)
	if o.failed || !o.confirm(ctx, offer) {
		fmt.Fprintln(o.out, "Nothing was launched.")
		return cli.ExitCode(1)
	}
	o.stepBegan = time.Now()
	testlaunch.Test{
		Config:   c,
		Group:    cache.NodeGroup(offer.Name),
		Zone:     offer.Zone,
		Provider: providers[cache.NodeGroup(offer.Name).Provider],
		Kube:     kube,
		Report:   o.report,
	}.Run(ctx, rand.Text())
	if o.failed {
		return cli.ExitCode(1)
	}
	return nil
}

// candidates returns a configuration with only the node groups that may be tested. --node-group may name an entry for a whole
// NodePool, or one of the groups that it stands for.
func (o *testLaunch) candidates(ctx context.Context, file *v1alpha1.Config) (*v1alpha1.Config, error) {
	c, err := state.ExpandNodePools(file, func(entry *v1alpha1.NodeGroup) ([]cloud.Market, error) {
		return o.karpenter.Markets(ctx, entry.Karpenter.NodePool, entry.Karpenter.CapacityType)
	})
	if err != nil {
		return nil, err
	}
	c.NodeGroups = slices.DeleteFunc(c.NodeGroups, func(g v1alpha1.NodeGroup) bool {
		standsFor := func(entry v1alpha1.NodeGroup) bool { return entry.Name == o.group && state.StandsFor(&entry, &g) }
		return g.External() || o.group != "" && g.Name != o.group && !slices.ContainsFunc(file.NodeGroups, standsFor)
	})
	return c, nil
}

// chooseGroup returns the node group to test, in one of its zones.
func (o *testLaunch) chooseGroup(
	ctx context.Context, c *v1alpha1.Config, cache *state.Cache, providers map[v1alpha1.Provider]testlaunch.Provider,
) (_ *snapshot.NodeGroup, err error) {
	if len(c.NodeGroups) == 0 {
		return nil, errors.New("no such node group has the provider aws or karpenter: check --config and --node-group")
	}
	configs := map[v1alpha1.Provider][]cloud.GroupConfig{}
	for _, g := range c.NodeGroups {
		configs[g.Provider] = append(configs[g.Provider], state.GroupConfig(g))
	}
	for name, groups := range configs {
		observed, err := providers[name].Observe(ctx, groups)
		if err != nil {
			return nil, err
		}
		for k, g := range observed {
			if obstacle := karpenter.Obstacle(g); obstacle != "" {
				observed[k] = cloud.NodeGroup{Name: g.Name, Err: errors.New("its NodePool " + obstacle)}
			}
		}
		cache.SetGroups(observed)
	}
	cache.Advance(time.Now())
	s := cache.Snapshot()
	var groups []*snapshot.NodeGroup
	for _, offer := range scaling.Offers(s) {
		switch g := s.NodeGroup(offer.Group.Name); {
		case o.zone != "" && offer.Group.Zone != o.zone && g.ObservationError == "":
		case offer.Unavailable != scaling.Available:
			err = errors.Join(err, fmt.Errorf("node group %s: %s", g.Name, explain.Unavailability(&offer)))
		case g.PriceUnknown:
			err = errors.Join(err, fmt.Errorf("node group %s: its price is unknown: set hourlyPrice", g.Name))
		case g.Desired >= g.Max:
			err = errors.Join(err, fmt.Errorf("node group %s: it has its maximum of nodes: raise maxNodes", g.Name))
		case usedUpLimit(s, g) != "":
			err = errors.Join(err, fmt.Errorf("node group %s: another node would exceed %s", g.Name, usedUpLimit(s, g)))
		default:
			groups = append(groups, g.In(offer.Group.Zone))
		}
	}
	if len(groups) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("no node group can launch in zone %s: check --zone", o.zone))
	}
	return slices.MinFunc(groups, func(a, b *snapshot.NodeGroup) int {
		withGPUsFirst := cmp.Compare(min(b.Template.Allocatable.MilliGPU, 1), min(a.Template.Allocatable.MilliGPU, 1))
		return cmp.Or(withGPUsFirst, cmp.Compare(a.Price, b.Price))
	}), nil
}

// usedUpLimit returns the name of a provider limit that leaves no room for another node in a group, or "" if there is no such limit.
func usedUpLimit(s *snapshot.Snapshot, g *snapshot.NodeGroup) string {
	used := map[string]int64{}
	for _, other := range s.NodeGroups {
		for _, limit := range other.ProviderLimits {
			used[limit.Name] += limit.PerNode * int64(other.Desired)
		}
	}
	for _, limit := range g.ProviderLimits {
		if used[limit.Name]+limit.PerNode > limit.Max {
			return limit.Name
		}
	}
	return ""
}

// confirm says what the test costs, and reports whether the user agrees.
func (o *testLaunch) confirm(ctx context.Context, g *snapshot.NodeGroup) bool {
	cost := func(d time.Duration) float64 { return math.Ceil(float64(g.Price)/1e4*d.Hours()) / 100 }
	fmt.Fprintf(o.questions, "One %s of node group %s in %s costs %s/h: about $%.2f for this test, "+
		"and $%.2f if its node does not become usable.\n",
		g.InstanceType, g.Name, g.Zone, g.Price, cost(g.ExpectedBootTime), cost(g.ProvisionTimeout))
	if g.PriceAssumed {
		fmt.Fprintln(o.questions, "This price is assumed, and may differ in your region.")
	}
	if o.yes {
		return ctx.Err() == nil
	}
	return cli.Agrees(ctx, o.questions, bufio.NewScanner(o.in), "Launch it?")
}

func (o *testLaunch) report(step string, err error) {
	took := time.Since(o.stepBegan).Round(time.Second)
	o.stepBegan = time.Now()
	if err == nil {
		fmt.Fprintf(o.out, "ok      %6s  %s\n", took, step)
		return
	}
	o.failed = true
	if karpenter.IsRememberedRefusal(err) {
		err = errors.New("the cause is unknown, because Karpenter only repeats a recent refusal of EC2; " +
			"see capmgr status, or try again in three minutes")
	}
	fmt.Fprintf(o.out, "failed  %6s  %s: %v\n", took, step, err)
	if errors.Is(err, cloud.ErrInsufficientCapacity) {
		fmt.Fprintf(o.out, "%16s%s\n", "", "The manager would try other zones and instance types. Choose one with --zone or --node-group.")
	}
	if remedy := doctor.ExplainDenial(err); remedy != "" {
		fmt.Fprintf(o.out, "%16s%s\n", "", remedy)
	}
}
