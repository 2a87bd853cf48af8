package karpenter

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/test/fakes/fakekarpenter"
)

// The cases that apply to all providers are in test/conformance/providers.

const manifests = `
apiVersion: karpenter.sh/v1
kind: NodePool
metadata:
  name: gpu
  annotations: {karpenter.sh/nodepool-hash: "1", karpenter.sh/nodepool-hash-version: v3}
spec:
  limits: {nvidia.com/gpu: 16}
  template:
    metadata: {labels: {team: ml}, annotations: {owner: platform}}
    spec:
      nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
      expireAfter: 24h
      terminationGracePeriod: 1h
      taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
      startupTaints: [{key: cilium, effect: NoExecute}]
      requirements:
      - {key: karpenter.k8s.aws/instance-family, operator: In, values: [g5, g6], minValues: 2}
      - {key: example.com/tier, operator: In, values: [gold, silver]}
---
apiVersion: karpenter.k8s.aws/v1
kind: EC2NodeClass
metadata: {name: default}
spec: {blockDeviceMappings: [{ebs: {volumeSize: 4Gi}}, {ebs: {volumeSize: 200Gi}}]}
status:
  conditions: [{type: Ready, status: "True"}]
  subnets: [{zone: us-east-1b, zoneID: use1-az2}, {zone: us-east-1a, zoneID: use1-az1}, {zone: us-east-1a, zoneID: use1-az1}]
`

// cluster has a NodePool and a Karpenter that takes a second for each step.
type cluster struct {
	*testing.T
	karpenter *fakekarpenter.Karpenter
	cloud     *fakekarpenter.SimpleCloud
	provider  *Provider
	delay     time.Duration
}

func inCluster(t *testing.T, name string, test func(c *cluster)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := &cluster{T: t, cloud: &fakekarpenter.SimpleCloud{}, delay: time.Second}
			c.karpenter = fakekarpenter.New(c.cloud, func(string) time.Duration { return c.delay })
			c.provider = New(c.karpenter)
			c.change()
			test(c)
		})
	})
}

// change applies the manifests after replacing text in them. The arguments are pairs of old and new text.
func (c *cluster) change(oldNew ...string) {
	c.karpenter.Apply(strings.NewReplacer(oldNew...).Replace(manifests))
}

// require adds a requirement to the NodePool.
func (c *cluster) require(requirement string) {
	c.change("requirements:", "requirements:\n      - "+requirement)
}

func group(instanceType string) cloud.GroupConfig {
	listed, _ := catalog.Lookup(instanceType)
	return cloud.GroupConfig{Name: instanceType, Pool: &cloud.PoolGroup{
		NodePool: "gpu", Market: cloud.Market{InstanceType: instanceType, CapacityType: "on-demand"}, Template: listed.Template(),
	}}
}

func (c *cluster) launch(instanceType string, count int) ([]string, error) {
	return c.provider.Launch(c.Context(), cloud.LaunchRequest{
		Group: group(instanceType), Count: count, Zone: "us-east-1b", Token: instanceType, CapacityRequest: "ml/train",
	})
}

func (c *cluster) mustLaunch(instanceType string, count int) {
	if _, err := c.launch(instanceType, count); err != nil {
		c.Fatal(err)
	}
}

func (c *cluster) observe(groups ...cloud.GroupConfig) []cloud.NodeGroup {
	observed, err := c.provider.Observe(c.Context(), groups)
	if err != nil {
		c.Fatal(err)
	}
	return observed
}

func TestNodeClaim(t *testing.T) {
	const want = `
metadata:
  labels:
    capmgr.io/launched: "true"
    example.com/tier: gold
    karpenter.k8s.aws/ec2nodeclass: default
    karpenter.sh/nodepool: gpu
    team: ml
  annotations:
    capmgr.io/launched-for: ml/train
    karpenter.sh/do-not-disrupt: "true"
    karpenter.sh/nodepool-hash: "1"
    karpenter.sh/nodepool-hash-version: v3
    owner: platform
spec:
  nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
  expireAfter: Never
  terminationGracePeriod: 1h
  taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
  startupTaints: [{key: cilium, effect: NoExecute}]
  requirements:
  - {key: karpenter.k8s.aws/instance-family, operator: In, values: [g5, g6]}
  - {key: example.com/tier, operator: In, values: [gold, silver]}
  - {key: team, operator: In, values: [ml]}
  - {key: node.kubernetes.io/instance-type, operator: In, values: [g5.xlarge]}
  - {key: karpenter.sh/capacity-type, operator: In, values: [on-demand]}
  - {key: topology.kubernetes.io/zone, operator: In, values: [us-east-1b]}
`
	inCluster(t, "follows the NodePool", func(c *cluster) {
		c.mustLaunch("g5.xlarge", 1)
		got, wanted := c.karpenter.Claims()[0], map[string]any{}
		if err := yaml.Unmarshal([]byte(want), &wanted); err != nil {
			c.Fatal(err)
		}
		for _, path := range []string{
			"apiVersion", "kind", "status",
			"metadata.name", "metadata.finalizers", "metadata.creationTimestamp", "metadata.resourceVersion",
		} {
			unstructured.RemoveNestedField(got.Object, strings.Split(path, ".")...)
		}
		if diff := cmp.Diff(wanted, got.Object); diff != "" {
			c.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// Karpenter considers a node drifted from the start if it lacks a label that its NodePool requires, or has a value that
// the NodePool forbids.
func TestNodeClaimHasTheRequiredLabels(t *testing.T) {
	for key, tc := range map[string]struct{ requirement, want string }{
		"node.kubernetes.io/lifecycle":  {"operator: In, values: [normal]", "normal"},
		"example.com/any":               {"operator: Exists", "true"},
		"example.com/rank":              {"operator: Gt, values: ['3']", "4"},
		"example.com/size":              {"operator: Lte, values: ['3']", "3"},
		"example.com/none":              {"operator: NotIn, values: [a]", ""},
		"topology.ebs.csi.aws.com/zone": {"operator: In, values: [us-east-1a, us-east-1b]", ""},
	} {
		inCluster(t, key, func(c *cluster) {
			c.require("{key: " + key + ", " + tc.requirement + "}")
			c.mustLaunch("g5.xlarge", 1)
			if got := c.karpenter.Claims()[0].GetLabels()[key]; got != tc.want {
				c.Errorf("the label is %q, want %q", got, tc.want)
			}
		})
	}
}

func TestNewNodesAreDescribed(t *testing.T) {
	inCluster(t, "by NodePool, node class and catalog", func(c *cluster) {
		g := c.observe(group("g5.xlarge"))[0]
		got := fmt.Sprint(g.Zones, g.Template.Taints, g.Template.StartupTaints, g.Template.Resources, g.Template.GPUs)
		if want := "[us-east-1a us-east-1b] [{nvidia.com/gpu  NoSchedule}] [cilium] map[ephemeral-storage:177Gi] 1"; got != want {
			c.Errorf("got %s, want %s", got, want)
		}
		for key, want := range map[string]string{
			"team": "ml", "karpenter.sh/nodepool": "gpu", "karpenter.sh/capacity-type": "on-demand",
			"karpenter.k8s.aws/instance-gpu-name": "a10g", "kubernetes.io/arch": "amd64",
		} {
			if got := g.Template.Labels[key]; got != want {
				c.Errorf("label %s is %q, want %q", key, got, want)
			}
		}
	})
	for _, requirement := range []string{
		"{key: topology.kubernetes.io/zone, operator: In, values: [us-east-1b, us-east-1c]}",
		"{key: topology.kubernetes.io/zone, operator: NotIn, values: [us-east-1a]}",
		"{key: topology.k8s.aws/zone-id, operator: In, values: [use1-az2]}",
		"{key: topology.ebs.csi.aws.com/zone, operator: In, values: [us-east-1b]}",
		"{key: failure-domain.beta.kubernetes.io/zone, operator: NotIn, values: [us-east-1a]}",
	} {
		inCluster(t, requirement, func(c *cluster) {
			c.require(requirement)
			if g := c.observe(group("g5.xlarge"))[0]; g.Zone != "us-east-1b" || g.Zones != nil {
				c.Errorf("zone %q and zones %v, want only us-east-1b", g.Zone, g.Zones)
			}
		})
	}
}

func TestMarkets(t *testing.T) {
	const prefix, small = "{key: karpenter.k8s.aws/instance-", "{key: karpenter.k8s.aws/instance-cpu, operator: Lt, values: ['8']}"
	for requirement, want := range map[string]string{
		small: "[{g5.xlarge on-demand} {g6.xlarge on-demand}]",
		"{key: beta.kubernetes.io/instance-type, operator: In, values: [g6.xlarge]}":        "[{g6.xlarge on-demand}]",
		prefix + "accelerator-manufacturer, operator: In, values: [aws]}":                   "[]",
		"{key: karpenter.k8s.aws/capacity-reservation-id, operator: Exists}":                "[]",
		small + "\n      - " + prefix + "accelerator-count, operator: DoesNotExist}":        "[{g5.xlarge on-demand} {g6.xlarge on-demand}]",
		prefix + "gpu-count, operator: Gte, values: ['8']}":                                 "[{g5.48xlarge on-demand} {g6.48xlarge on-demand}]",
		prefix + "gpu-count, operator: DoesNotExist}":                                       "[]",
		prefix + "category, operator: In, values: [c, m, r]}":                               "[]",
		"{key: nvidia.com/gpu.present, operator: DoesNotExist}":                             "[]",
		small + "\n      - {key: nvidia.com/gpu.present, operator: Exists}":                 "[{g5.xlarge on-demand} {g6.xlarge on-demand}]",
		"{key: kubernetes.io/arch, operator: In, values: [arm64]}":                          "[]",
		small + "\n      - " + prefix + "gpu-name, operator: NotIn, values: [l4]}":          "[{g5.xlarge on-demand}]",
		small + "\n      - {key: karpenter.sh/capacity-type, operator: In, values: [spot]}": "[{g5.xlarge spot} {g6.xlarge spot}]",
	} {
		inCluster(t, requirement, func(c *cluster) {
			c.require(requirement)
			if got, err := c.provider.Markets(c.Context(), "gpu", ""); err != nil || fmt.Sprint(got) != want {
				c.Errorf("got %v, %v; want %s", got, err, want)
			}
		})
	}
	inCluster(t, "nodes outlive their NodePool", func(c *cluster) {
		c.mustLaunch("g6.2xlarge", 2)
		c.karpenter.Remove("NodePool", "gpu")
		if got, err := c.provider.Markets(c.Context(), "gpu", ""); err != nil || fmt.Sprint(got) != "[{g6.2xlarge on-demand}]" {
			c.Errorf("got %v, %v", got, err)
		}
	})
}

func TestObstacles(t *testing.T) {
	for want, obstruct := range map[string]func(*cluster){
		"does not exist":                     func(c *cluster) { c.karpenter.Remove("NodePool", "gpu") },
		"refers to the missing EC2NodeClass": func(c *cluster) { c.karpenter.Remove("EC2NodeClass", "default") },
		"waits for its EC2NodeClass":         func(c *cluster) { c.change(`status: "True"`, `status: "False"`) },
		"has a fixed number of replicas":     func(c *cluster) { c.change("limits:", "replicas: 2\n  limits:") },
		"is being deleted":                   func(c *cluster) { c.change("name: gpu", "name: gpu\n  deletionTimestamp: 2000-01-01T00:00:00Z") },
	} {
		inCluster(t, want, func(c *cluster) {
			c.mustLaunch("g5.xlarge", 1)
			obstruct(c)
			groups := c.observe(group("g5.xlarge"), group("g6.xlarge"))
			// The node must stay listed, so that it is terminated when it is idle.
			if g := groups[0]; g.Err != nil || len(g.Instances) != 1 || g.Limits[0].Max != 0 || !strings.Contains(g.Limits[0].Name, want) {
				c.Errorf("the group with a node is %+v", g)
			}
			// Without its labels, a waiting gang would be told that its node selector is wrong.
			if n := groups[0].Template; n.Labels["team"] != "ml" || len(n.Taints) != 1 {
				c.Errorf("its nodes are described as %+v", n)
			}
			_, err := c.launch("g6.xlarge", 1)
			for _, err := range []error{groups[1].Err, err} {
				if !errors.Is(err, cloud.ErrRejected) || !strings.Contains(err.Error(), "NodePool gpu "+want) {
					c.Errorf("error %v", err)
				}
			}
		})
	}
}

func TestNodePoolThatNoLongerAllowsAnInstanceType(t *testing.T) {
	inCluster(t, "with and without nodes", func(c *cluster) {
		c.mustLaunch("g5.xlarge", 1)
		c.change("[g5, g6]", "[g6]")
		for _, g := range c.observe(group("g5.xlarge"), group("g5.2xlarge")) {
			// The existing node still uses one GPU of the limit, so that GPU must not also be offered to the node
			// groups for g6.
			want := []cloud.Limit{
				{Name: "NodePool gpu, which does not allow on-demand instances of type " + g.Name, PerNode: 1, IsFault: true},
				{Name: "limits.nvidia.com/gpu of NodePool gpu", Max: 16, PerNode: 1},
			}
			if diff := cmp.Diff(want, g.Limits); diff != "" || g.Err != nil {
				c.Errorf("%s has the error %v and the limits (-want +got):\n%s", g.Name, g.Err, diff)
			}
		}
		if _, err := c.launch("g5.2xlarge", 1); !errors.Is(err, cloud.ErrRejected) {
			c.Errorf("error %v, want a rejection", err)
		}
	})
}

func TestLimitsLeaveRoomForOtherNodesOfThePool(t *testing.T) {
	inCluster(t, "nodes of no node group", func(c *cluster) {
		c.change("{nvidia.com/gpu: 16}", "{nvidia.com/gpu: 16, cpu: 100, nodes: 5, example.com/other: 1}")
		c.mustLaunch("g5.12xlarge", 1)
		c.mustLaunch("g5.xlarge", 2)
		want := []cloud.Limit{
			{Name: "limits.cpu of NodePool gpu", Max: 52_000, PerNode: 4000},
			{Name: "limits.nodes of NodePool gpu", Max: 4, PerNode: 1},
			{Name: "limits.nvidia.com/gpu of NodePool gpu", Max: 12, PerNode: 1},
		}
		if diff := cmp.Diff(want, c.observe(group("g5.xlarge"))[0].Limits); diff != "" {
			c.Errorf("(-want +got):\n%s", diff)
		}
	})
}

func TestOutdatedNodes(t *testing.T) {
	inCluster(t, "expiry and drift", func(c *cluster) {
		began := time.Now()
		outdatedAt := func() time.Time { return c.observe(group("g5.xlarge"))[0].Instances[0].OutdatedAt }
		c.mustLaunch("g5.xlarge", 1)
		time.Sleep(1000 * time.Hour)
		if at := outdatedAt(); !at.Equal(began.Add(24 * time.Hour)) {
			c.Errorf("outdated at %s, want after the NodePool's expireAfter", at)
		}
		if c.change("24h", "Never"); !outdatedAt().IsZero() {
			c.Error("outdated, although the NodePool's nodes never expire")
		}
		c.change("24h", "Never", `hash: "1"`, `hash: "2"`)
		time.Sleep(time.Minute)
		if outdatedAt().IsZero() {
			c.Error("not outdated, although the NodePool has changed")
		}
	})
}

func TestNodesFollowTheirRequirementsToANodeGroup(t *testing.T) {
	inCluster(t, "renamed and split by zone", func(c *cluster) {
		c.mustLaunch("g5.xlarge", 1)
		a, b := group("g5.xlarge"), group("g5.xlarge")
		a.Name, a.Zone, b.Name, b.Zone = "a", "us-east-1a", "b", "us-east-1b"
		if groups := c.observe(a, b); len(groups[0].Instances) != 0 || len(groups[1].Instances) != 1 {
			c.Errorf("the node is not in the group of its zone: %+v", groups)
		}
		if len(c.observe(a)[0].Instances) != 1 {
			c.Error("the node is in no group, so nobody would terminate it")
		}
	})
}

type forbidsCreation struct{ Client }

func (forbidsCreation) Create(context.Context, client.Object, ...client.CreateOption) error {
	return apierrors.NewForbidden(schema.GroupResource{Resource: "nodeclaims"}, "", errors.New("denied by a policy"))
}

func TestFailedLaunches(t *testing.T) {
	refuse := func(err error) func(*cluster) {
		return func(c *cluster) { c.cloud.Refuse = func(*fakekarpenter.Claim) error { return err } }
	}
	noCapacity := func(code string) error { return fmt.Errorf("%w, %s", fakekarpenter.ErrInsufficientCapacity, code) }
	for detail, test := range map[string]struct {
		prepare func(*cluster)
		want    error
		within  time.Duration
	}{
		"InsufficientInstanceCapacity": {refuse(noCapacity("InsufficientInstanceCapacity")), cloud.ErrInsufficientCapacity, 2 * time.Second},
		"VcpuLimitExceeded":            {refuse(noCapacity("VcpuLimitExceeded")), cloud.ErrQuota, 2 * time.Second},
		"RequestLimitExceeded":         {refuse(errors.New("RequestLimitExceeded")), cloud.ErrThrottled, retryTimeout},
		"Unauthorized":                 {refuse(errors.New("Unauthorized")), cloud.ErrRejected, retryTimeout},
		"check that it runs":           {func(c *cluster) { c.delay = time.Hour }, cloud.ErrThrottled, answerTimeout},
		"denied by a policy":           {func(c *cluster) { c.provider = New(forbidsCreation{c.karpenter}) }, cloud.ErrRejected, 0},
	} {
		inCluster(t, detail, func(c *cluster) {
			test.prepare(c)
			began := time.Now()
			_, err := c.launch("g5.xlarge", 2)
			var partial *cloud.PartialLaunchError
			if !errors.Is(err, test.want) || !errors.As(err, &partial) || !partial.Final || !strings.Contains(err.Error(), detail) {
				c.Errorf("error %v, want a final %v", err, test.want)
			}
			if took := time.Since(began); took > test.within {
				c.Errorf("the launch took %s, want at most %s", took, test.within)
			}
			for _, claim := range c.karpenter.Claims() {
				if claim.GetDeletionTimestamp() == nil {
					c.Errorf("%s is left, and keeps Karpenter from adding nodes for others", claim.GetName())
				}
			}
		})
	}
}

func TestInterruptedLaunch(t *testing.T) {
	inCluster(t, "counts at once, and is continued", func(c *cluster) {
		ctx, cancel := context.WithTimeout(c.Context(), pollInterval/2)
		defer cancel()
		request := cloud.LaunchRequest{Group: group("g5.xlarge"), Count: 2, Zone: "us-east-1b", Token: "g5.xlarge"}
		if _, err := c.provider.Launch(ctx, request); !errors.Is(err, cloud.ErrUnknownOutcome) {
			c.Fatalf("error %v, want an unknown outcome", err)
		}
		waiting := c.observe(request.Group)[0].Instances
		if c.mustLaunch("g5.xlarge", 2); len(waiting) != 2 || c.cloud.Launched() != 2 {
			c.Fatalf("%d instances were listed and %d launched, want 2", len(waiting), c.cloud.Launched())
		}
		if err := c.provider.Terminate(c.Context(), request.Group, []string{waiting[0].ID}); err != nil {
			c.Fatal(err)
		}
		if c.observe(request.Group)[0].Desired != 2 {
			c.Error("an instance was terminated by a name from before its launch")
		}
	})
}
