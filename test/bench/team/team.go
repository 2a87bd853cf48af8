// Package team simulates an ordinary team, to measure what its waiting jobs cost a cycle. The team has several queues with scaling limits
// and budgets, runs RayJobs of eight shapes, and buys Spot and on-demand nodes of 23 instance types in three zones from one NodePool.
package team

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/test/bench/usage"
)

var (
	zones    = []string{"us-east-1a", "us-east-1b", "us-east-1c"}
	families = []string{"g4dn", "g5", "g6"}
)

// unlimited is how a Queue says that a resource has no quota or no limit.
const unlimited = -1

// Team is the cluster of the example team.
type Team struct {
	world *simulate.World
	clock *simulate.Clock
	// gpus is the sum of the queues' maxGPUs.
	gpus, queues int
	random       *rand.Rand
	jobs, users  int
	// randomUser is apart from random, so that teams with and without users have the same jobs.
	randomUser *rand.Rand
	bootTime   time.Duration
	prices     map[string]cloud.TypePrices
}

// Cycle is what one cycle has cost and found.
type Cycle struct {
	Processor time.Duration
	// Allocations and Evaluated do not depend on the processor. See plan.Plan.Evaluated.
	Allocations, Evaluated int64
	// Reasons counts the workloads with each reason.
	Reasons map[plan.Reason]int
}

// New returns a team whose queues may have some GPUs together. It has no GPU nodes yet, and has just submitted jobs for all of these GPUs.
func New(gpus int) (*Team, error) { return newFor(gpus, Backlog{}) }

// newFor returns a team with the users and the queues for a backlog.
func newFor(gpus int, b Backlog) (*Team, error) {
	t := &Team{gpus: gpus, queues: max(4, gpus/50), random: rand.New(rand.NewPCG(1, 1)), bootTime: 2 * time.Minute} //nolint:gosec // repeatable
	t.users, t.randomUser = b.Users, rand.New(rand.NewPCG(2, 2))                                                    //nolint:gosec // repeatable
	if err := t.newWorld(); err != nil {
		return nil, fmt.Errorf("set up the example team: %w", err)
	}
	t.clock = &simulate.Clock{World: t.world, BootTime: func(*simulate.Group, *simulate.Instance) time.Duration { return t.bootTime }}
	for queue := range t.queues {
		t.addQueue(queue, b.NamesModels)
		for left := t.share(); left > 0; {
			used, err := t.submit(queue)
			if err != nil {
				return nil, err
			}
			left -= used
		}
	}
	t.world.Reconcile()
	return t, nil
}

// share returns the GPUs of each queue.
func (t *Team) share() int { return t.gpus / t.queues }

func queueName(queue int) string { return fmt.Sprint("team-", queue) }

func (t *Team) newWorld() error {
	text := fmt.Sprintf(`apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: team-0
webhook: {}
externalAutoscaler: Enabled
nodeGroups:
- {name: gpu, provider: karpenter, karpenter: {nodePool: gpu}}
limits: {maxHourlyCost: %d}
queues:
`, 3*t.gpus)
	var queues []string
	for queue := range t.queues {
		const format = "  %s: {scaling: {maxGPUs: %d, maxHourlyCost: %d, maxMonthlyCost: %d}}\n"
		queues = append(queues, fmt.Sprintf(format, queueName(queue), t.share(), 2*t.share(), 2*t.share()*744))
	}
	c, err := config.Decode([]byte(text + strings.Join(queues, "")))
	if err != nil {
		return err
	}
	if c, err = state.ExpandNodePools(c, t.markets); err != nil {
		return err
	}
	groups, err := simulate.GroupsOf(c, nil, nil)
	if err != nil {
		return err
	}
	for _, g := range groups {
		describeNodes(g)
	}
	if t.world, err = simulate.New(c, groups, time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC)); err != nil {
		return err
	}
	t.world.LimitPods(1e6, nil)
	for k := range t.gpus/16 + 1 { // These nodes are for the heads and the submitters.
		n := fit.Template(fmt.Sprint("cpu-", k), fit.NodeTemplate{
			InstanceType: "m5.8xlarge", Zone: zones[k%len(zones)], MaxPods: 234,
			Allocatable: snapshot.Resources{MilliCPU: 31_850, Memory: 120 << 30},
		})
		n.UID = ""
		t.world.PutNode(n)
	}
	return nil
}

// markets returns what the NodePool allows, and draws the Spot prices.
func (t *Team) markets(*v1alpha1.NodeGroup) (markets []cloud.Market, _ error) {
	r := rand.New(rand.NewPCG(7, 7)) //nolint:gosec // repeatable
	t.prices = map[string]cloud.TypePrices{}
	for _, it := range catalog.All() {
		if it.PricePerHour == 0 || !slices.Contains(families, catalog.Family(it.Name)) {
			continue
		}
		prices := cloud.TypePrices{OnDemand: map[string]float64{}, Spot: map[string]float64{}}
		for _, zone := range zones {
			prices.OnDemand[zone], prices.Spot[zone] = it.PricePerHour, it.PricePerHour*(0.35+0.2*r.Float64())
		}
		t.prices[it.Name] = prices
		markets = append(markets,
			cloud.Market{InstanceType: it.Name, CapacityType: "on-demand"}, cloud.Market{InstanceType: it.Name, CapacityType: "spot"})
	}
	return markets, nil
}

// describeNodes gives the nodes of a group the taint, the DaemonSet and as many labels as Karpenter's nodes have.
func describeNodes(g *simulate.Group) {
	g.Zone, g.Zones = "", zones
	g.Shape.Taints = []cloud.Taint{{Key: string(v1alpha1.GPUResource), Effect: "NoSchedule"}}
	labels := map[string]string{"karpenter.sh/nodepool": "gpu", "karpenter.sh/capacity-type": g.CapacityType, "nvidia.com/gpu.present": "true"}
	for key := range strings.FieldsSeq("family category generation size gpu-manufacturer gpu-name cpu-manufacturer hypervisor " +
		"encryption-in-transit-supported capability-flex cpu memory gpu-count gpu-memory local-nvme network-bandwidth ebs-bandwidth") {
		labels["karpenter.k8s.aws/instance-"+key] = g.InstanceType
	}
	maps.Copy(labels, g.Shape.Labels)
	g.Shape.Labels = labels
	g.Daemons = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("200m"), corev1.ResourceMemory: resource.MustParse("256Mi")}
}

// addQueue creates a Queue that has a quota only for GPUs.
func (t *Team) addQueue(queue int, namesModels bool) {
	free := queuev2.QueueResource{Quota: unlimited, Limit: unlimited, OverQuotaWeight: 1}
	gpu := queuev2.QueueResource{Quota: float64(t.share()), Limit: unlimited, OverQuotaWeight: 1}
	metadata := metav1.ObjectMeta{Name: queueName(queue)}
	if namesModels {
		const format = "{T4: {quota: %[1]d}, A10G: {quota: %[1]d, limit: %[2]d}, L4: {quota: %[1]d, limit: %[2]d}}"
		metav1.SetMetaDataAnnotation(&metadata, v1alpha1.GPUModelsAnnotation, fmt.Sprintf(format, t.share()/3, t.share()))
	}
	t.world.PutQueue(&queuev2.Queue{
		ObjectMeta: metadata,
		Spec:       queuev2.QueueSpec{Resources: &queuev2.QueueResources{GPU: gpu, CPU: free, Memory: free}},
	})
}

func (t *Team) submit(queue int) (gpus int, _ error) {
	t.jobs++
	j, gpus := drawJob(t.random, fmt.Sprint("job-", t.jobs), queueName(queue))
	if t.users > 0 {
		j.Labels[v1alpha1.UserLabel] = fmt.Sprint("user-", t.randomUser.IntN(t.users))
	}
	return gpus, t.world.Create(j)
}

// run lets some time pass.
func (t *Team) run(d time.Duration) error {
	t.world.PublishPrices(t.prices)
	return t.clock.RunUntil(t.world.Now.Add(d))
}

// Measure runs one cycle, and does not carry out its plan.
func (t *Team) Measure() Cycle {
	var before, after runtime.MemStats
	var p *plan.Plan
	t.world.Now = t.world.Now.Add(time.Millisecond)
	t.world.PublishPrices(t.prices)
	runtime.ReadMemStats(&before)
	c := Cycle{Processor: usage.Processor(func() { p = t.world.Decide() }), Reasons: map[plan.Reason]int{}}
	runtime.ReadMemStats(&after)
	c.Allocations, c.Evaluated = int64(after.Mallocs-before.Mallocs), p.Evaluated //nolint:gosec // far below the limit
	for _, s := range p.Statuses {
		c.Reasons[s.Reason]++
	}
	return c
}
