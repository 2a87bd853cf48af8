package karpenteraws

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/test/docs"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
	"github.com/capmgr/capmgr/test/framework/localcluster"
)

const (
	onDemand = "karpenter.sh/capacity-type: on-demand, "
	spot     = "karpenter.sh/capacity-type: spot, "
	ofType   = "node.kubernetes.io/instance-type: "
	inZone   = "topology.kubernetes.io/zone: "

	failure = "{.status.nodes[*].launchFailure.reason}"
	// testLaunch stands for the command in capmgr's pod, because simulated nodes have no kubectl exec.
	testLaunch = "echo y | capmgr eks test-launch --config config.yaml"
)

// TestProvider follows the guide, and then allows more in its NodePool. Each case can also run alone. The workloads stay, so that no
// case finds an empty node.
func TestProvider(t *testing.T) {
	e := newEnv(t)
	e.awaitPrices(t)
	t.Run("other installations", func(t *testing.T) {
		e.install(t, docs.InstallationGuide)
		e.install(t, "README.md")
		e.uninstall(t)
	})
	e.followGuide(t)
	// doctor would warn about a reservation that the NodePool of the guide rules out, so it is selected only now.
	e.Run(t, `kubectl delete nodeclaims -l karpenter.sh/nodepool=gpu --timeout 4m
		kubectl patch ec2nodeclass default --type merge -p '{"spec":{"capacityReservationSelectorTerms":[{"tags":{"karpenter.sh/discovery":"test"}}]}}'
		sed 's/\[g5\]/[g5, g6]/; s/\[on-demand\]/[on-demand, spot, reserved]/; s/gpu: 8/gpu: 99/' deploy/karpenter/nodepool.yaml | kubectl apply -f -
		sed -i 's/maxHourlyCost: [^}]*/maxHourlyCost: 99/; s/maxGPUs: 4/maxGPUs: 99/' config.yaml
		helm upgrade capmgr deploy/chart --namespace capmgr-system --reset-then-reuse-values --wait --set-file config=config.yaml \
		  --set 'configOverrides.ray.namespaces={default,vision}'`)
	e.Await(t, "capmgr doctor", "ok +prices")

	t.Run("not sold", e.testNotSold)
	t.Run("shortage", e.testShortage)
	t.Run("reservation", e.testReservation)
	t.Run("spot", e.testSpot)
	// These come last, because they pause many node groups.
	t.Run("missing role", func(t *testing.T) {
		e.testFault(t, "role", spot, "AuthFailure.ServiceLinkedRoleCreationNotPermitted", "create-service-linked-role")
	})
	t.Run("full subnet", func(t *testing.T) {
		e.testFault(t, "subnet", onDemand+inZone+"us-east-1c", "InsufficientFreeAddressesInSubnet", "add a subnet in us-east-1c")
	})
	t.Run("quota of one size", e.testQuotaOfOneSize)
	t.Run("quota", e.testQuota)
}

// followGuide runs the guide's commands for Karpenter, except for those that need the Internet or a real Ray head. doctor must find
// nothing after each of them.
func (e env) followGuide(t *testing.T) {
	pages, err := docs.ReadPages(e.Root)
	check(t, err)
	isOtherStep := func(c docs.Command) bool {
		return !c.NeedsKarpenter() && (c.Page != docs.InstallationGuide || c.Section != "Install the chart")
	}
	for _, p := range pages {
		for _, c := range slices.DeleteFunc(p.Commands(), isOtherStep) {
			t.Log(c.Text)
			e.follow(t, c)
			e.awaitCleanDoctor(t, "capmgr doctor", "manager")
		}
	}
	e.Expect(t, "kubectl get events -o name --field-selector reason=InsufficientCapacityError", "")
}

func (e env) follow(t *testing.T, c docs.Command) {
	switch place, _ := c.Place(); {
	case strings.HasSuffix(c.Text, "eks test-launch"):
		e.expectLaunch(t, `g5.xlarge .* in us-east-1b costs \$1.2`)
	case strings.HasPrefix(c.Text, "helm install nvdp "):
		check(t, e.Apply(t.Context(), "testdata/deviceplugin.yaml"))
	case place == docs.Nowhere, c.Text == "capmgr doctor": // followGuide asks doctor after each command.
	case strings.HasSuffix(c.Text, "nodepool.yaml"):
		e.Run(t, c.Text+"; kubectl wait nodepool/gpu --for condition=Ready --timeout 4m")
	case strings.HasPrefix(c.Text, "helm upgrade "):
		e.Run(t, c.Text)
		e.awaitCleanDoctor(t, "capmgr doctor --config config.yaml", "prices") // The file lacks the namespaces that the guide has set.
	case strings.Contains(c.Text, "rayjob.yaml"): // The guide shows the job while its node boots.
		_, err := e.AWS.Inject(t.Context(), fakeaws.Fault{Kind: fakeaws.StalledBoot})
		check(t, err)
		e.Run(t, c.Text)
	case c.Output != "":
		e.Await(t, c.Text, strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(c.Output)), "…", "(?s:.*)"))
		check(t, e.AWS.Clear(t.Context(), ""))
	default:
		e.Run(t, c.Text)
	}
}

// awaitCleanDoctor waits until doctor has passed a check and exits with 0, which any warning or error prevents. Before Kubernetes 1.36,
// doctor rightly warns that capmgr cannot get the tokens of Ray heads, so that one warning is allowed there.
func (e env) awaitCleanDoctor(t *testing.T, doctor, passed string) {
	t.Helper()
	minor, err := localcluster.KubernetesMinor(t.Context())
	check(t, err)
	if minor < 36 {
		doctor = "{ " + doctor + " || true; } | awk '{ print } /^(warning|error) / && !/tokens of Ray heads/ { bad = 1 } END { exit bad }'"
	}
	e.Await(t, doctor+" && echo clean", "(?s)ok +"+passed+".*clean$")
}

func (e env) expectLaunch(t *testing.T, offer string) {
	if out := e.Run(t, testLaunch); !regexp.MustCompile(offer).MatchString(out) {
		t.Errorf("test-launch does not offer %s:\n%s", offer, out)
	}
}

// testNotSold would get a g6.xlarge in the first zone if capmgr went by its catalog.
func (e env) testNotSold(t *testing.T) {
	e.createCluster(t, "any", 1, onDemand)
	e.AwaitPods(t, workersOf("any"), 1, 0)
	e.Expect(t, requestsOf("any", "{.spec..nodeGroup} {.spec..zone}"), "gpu-g5-xlarge us-east-1b")
	e.expectLaunch(t, `g5-xlarge-spot in us-east-1c costs \$0.40`)

	e.createCluster(t, "picky", 1, ofType+"g6.xlarge")
	e.Await(t, explain("picky"), "does not sell")
	e.Expect(t, requestsOf("picky", "exists"), "")
}

// testShortage needs two instances, of which each zone has one.
func (e env) testShortage(t *testing.T) {
	for _, zone := range []string{"us-east-1a", "us-east-1b", "us-east-1c"} {
		e.inject(t, fakeaws.Fault{Kind: fakeaws.InsufficientCapacity, Zone: zone, Allow: 1})
	}
	e.createCluster(t, "short", 2, onDemand+ofType+"g5.2xlarge")
	e.AwaitPods(t, workersOf("short"), 2, 0)
	e.Await(t, requestsOf("short", failure), "InsufficientCapacity")
	e.Expect(t, "kubectl get nodeclaims -l node.kubernetes.io/instance-type=g5.2xlarge -o name | wc -l", "2")
}

func (e env) testReservation(t *testing.T) {
	e.createCluster(t, "reserved", 3, ofType+"g5.4xlarge")
	e.AwaitPods(t, workersOf("reserved"), 3, 0)
	e.Expect(t, nodesOf("reserved", `.metadata.labels.karpenter\.sh/capacity-type`), "on-demand reserved reserved")
}

// testSpot gives a notice that outlasts the test, so that only the notice can have moved the worker.
func (e env) testSpot(t *testing.T) {
	e.createCluster(t, "spot", 1, spot+ofType+"g5.xlarge")
	instance := e.Await(t, nodesOf("spot", ".spec.providerID"), "^aws:")
	e.Expect(t, requestsOf("spot", "{.spec..zone} {.spec.hourlyCost}"), "us-east-1c 0.4024")
	check(t, e.AWS.Interrupt(t.Context(), path.Base(instance), time.Hour))
	e.Await(t, nodesOf("spot", `.metadata.labels.capmgr\.io/launched,:.spec.providerID`), `^true aws:///us-east-1b/\S+$`)
}

// testFault expects a remedy after one refusal, for an error that Karpenter reports as a shortage.
func (e env) testFault(t *testing.T, name, selector, code, remedy string) {
	e.inject(t, fakeaws.Fault{Kind: fakeaws.InsufficientCapacity, Code: code, Message: "EC2 cannot launch the instance."})
	e.createCluster(t, name, 1, selector)
	if status := e.Await(t, explain(name), remedy); strings.Contains(status, "insufficient capacity") {
		t.Errorf("the status speaks of a shortage: %s", status)
	}
	e.Expect(t, requestsOf(name, failure), "ProviderRefused")
	e.Run(t, "kubectl delete raycluster "+name)
}

// testQuotaOfOneSize expects that neither capmgr nor Karpenter concludes from the refusal that smaller instances exceed the quota too.
func (e env) testQuotaOfOneSize(t *testing.T) {
	e.inject(t, fakeaws.Fault{Kind: fakeaws.QuotaExceeded, InstanceType: "g5.12xlarge"})
	e.createCluster(t, "large", 1, onDemand+ofType+"g5.12xlarge, "+inZone+"us-east-1b")
	e.Await(t, explain("large"), `need 48 vCPUs of the EC2 quota "Running On-Demand G and VT instances"`)
	e.createCluster(t, "small", 1, onDemand+ofType+"g5.xlarge, "+inZone+"us-east-1b")
	e.AwaitPods(t, workersOf("small"), 1, 0)
	e.Expect(t, requestsOf("small", failure), "")
	e.Run(t, "kubectl delete raycluster large")
}

func (e env) testQuota(t *testing.T) {
	e.inject(t, fakeaws.Fault{Kind: fakeaws.QuotaExceeded, Allow: 2})
	e.createCluster(t, "quota", 3, onDemand+inZone+"us-east-1b")
	e.Await(t, explain("quota"), `vCPUs of the EC2 quota "Running On-Demand G and VT instances"`)
	e.Expect(t, requestsOf("quota", failure)+" | sort -u", "QuotaExceeded") // Each size is refused separately.
	e.AwaitPods(t, workersOf("quota"), 0, 3)
}
