package moto

import (
	"context"
	"errors"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	awssdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/eks"
	ekstypes "github.com/aws/aws-sdk-go-v2/service/eks/types"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	sqstypes "github.com/aws/aws-sdk-go-v2/service/sqs/types"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/tags"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// supported has the operations that capmgr uses and moto implements.
var supported = []string{
	"CreateFleet", "DeleteMessage", "DescribeAutoScalingGroups", "DescribeInstanceTypes", "DescribeInstances",
	"DescribeLaunchTemplateVersions", "DescribeLaunchTemplates", "DescribeNodegroup", "DescribeSpotPriceHistory",
	"GetQueueUrl", "ReceiveMessage", "RunInstances", "SetDesiredCapacity", "TerminateInstanceInAutoScalingGroup",
}

// unsupported lists the other operations that capmgr uses, each with what is missing in moto 5.2.7. test/fakes/fakeaws
// implements them. In addition, moto's TerminateInstanceInAutoScalingGroup takes only one instance (see
// withBatchTermination).
var unsupported = map[string]string{
	"LaunchInstances":                 "Auto Scaling has no such action",
	"CreateTags":                      "capmgr uses it only after LaunchInstances",
	"DescribeCapacityReservations":    "EC2 has no such action",
	"GetGroupsForCapacityReservation": "EC2 has no such action",
	"GetProducts":                     "there is no price list",
}

const queue = "capmgr-ray"

// account is an AWS account in moto, and the provider that is tested with it.
type account struct {
	provider *aws.Provider
	asg      *autoscaling.Client
	ec2      *ec2.Client
	eks      *eks.Client
	sqs      *sqs.Client

	spotPrice float64
	hasGroups bool // The groups already exist, because test/fakes/fakeaws creates them from its configuration.

	mu     sync.Mutex
	errors map[string]error // errors has the error of the last request to each operation.
}

func newAccount(t *testing.T) *account {
	t.Helper()
	return connect(t, withBatchTermination(t, startServer(t)))
}

func connect(t *testing.T, endpoint string) *account {
	t.Helper()
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	cfg := awssdk.Config{
		Region: "us-east-1", BaseEndpoint: &endpoint,
		Credentials: credentials.NewStaticCredentialsProvider("test", "test", ""),
	}
	cfg.APIOptions = append(cfg.APIOptions, aws.PlainRequestBodies)
	a := &account{
		errors: map[string]error{}, asg: autoscaling.NewFromConfig(cfg),
		ec2: ec2.NewFromConfig(cfg), eks: eks.NewFromConfig(cfg), sqs: sqs.NewFromConfig(cfg),
	}
	var err error
	a.provider, err = aws.New(t.Context(), aws.Options{
		Region: "us-east-1", Endpoint: endpoint, ClusterName: "ray", InterruptionQueue: queue,
		OnRequest: func(operation string, err error) {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.errors[operation] = err
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// createGroup creates an Auto Scaling group of g5.xlarge with a launch template.
func (a *account) createGroup(
	t *testing.T, name string, size int32,
	market *ec2types.LaunchTemplateInstanceMarketOptionsRequest, groupTags ...astypes.Tag,
) cloud.GroupConfig {
	t.Helper()
	if a.hasGroups {
		return cloud.GroupConfig{Name: name, CloudName: name}
	}
	images, err := a.ec2.DescribeImages(t.Context(), &ec2.DescribeImagesInput{Owners: []string{"amazon"}})
	if err != nil || len(images.Images) == 0 {
		t.Fatal("no image: ", err)
	}
	template, err := a.ec2.CreateLaunchTemplate(t.Context(), &ec2.CreateLaunchTemplateInput{
		LaunchTemplateName: &name, LaunchTemplateData: &ec2types.RequestLaunchTemplateData{
			InstanceType: "g5.xlarge", ImageId: images.Images[0].ImageId, InstanceMarketOptions: market},
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = a.asg.CreateAutoScalingGroup(t.Context(), &autoscaling.CreateAutoScalingGroupInput{
		AutoScalingGroupName: &name, MinSize: awssdk.Int32(0), MaxSize: awssdk.Int32(8),
		DesiredCapacity: &size, AvailabilityZones: []string{"us-east-1a"},
		LaunchTemplate: &astypes.LaunchTemplateSpecification{
			LaunchTemplateId: template.LaunchTemplate.LaunchTemplateId, Version: awssdk.String("$Latest"),
		},
		Tags: groupTags})
	if err != nil {
		t.Fatal(err)
	}
	return cloud.GroupConfig{Name: name, CloudName: name}
}

func (a *account) observe(t *testing.T, g cloud.GroupConfig) cloud.NodeGroup {
	t.Helper()
	groups, err := a.provider.Observe(t.Context(), []cloud.GroupConfig{g})
	if err != nil {
		t.Fatal(err)
	}
	if groups[0].Err != nil {
		t.Fatal(groups[0].Err)
	}
	return groups[0]
}

func TestProvider(t *testing.T) {
	a := newAccount(t)
	a.spotPrice = 0.00001 // moto has the same price for all instance types.
	a.run(t)
	t.Run("Unsupported", a.checkOperations)
}

func (a *account) run(t *testing.T) {
	t.Run("Observe", a.observes)
	t.Run("SpotPrice", a.readsSpotPrice)
	t.Run("ManagedNodeGroup", a.observesManagedNodeGroup)
	t.Run("Terminate", a.terminates)
	t.Run("FindLaunched", a.findsLaunched)
	t.Run("Interruptions", a.receivesInterruptions)
	t.Run("Inspect", a.inspects)
	t.Run("DesiredSize", a.matchesDesiredSize)
}

// TestFakeAgrees runs the same tests with test/fakes/fakeaws instead of moto.
func TestFakeAgrees(t *testing.T) {
	config, clock := fakeaws.Config{Region: "us-east-1", ClusterName: "ray"}, fakeaws.NewManualClock(time.Now())
	for name, size := range map[string]int{
		"on-demand": 2, "shrinking": 3, "launched": 2, "inspected": 1, "protected": 1,
	} {
		config.Groups = append(config.Groups,
			fakeaws.GroupConfig{Name: name, InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 8, Desired: size})
	}
	config.InterruptionQueue = queue
	config.Groups = append(config.Groups,
		fakeaws.GroupConfig{
			Name: "spot", InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 8, CapacityType: fakeaws.Spot,
		},
		fakeaws.GroupConfig{
			Name: "managed", InstanceType: "g5.xlarge", Zone: "us-east-1a", Max: 8, EKSNodegroup: "gpus",
			Labels: map[string]string{"pool": "gpu"},
			Taints: []corev1.Taint{{Key: "nvidia.com/gpu", Effect: "NoSchedule"}},
		})
	fake, err := fakeaws.New(config, fakeaws.Options{Clock: clock})
	if err != nil {
		t.Fatal(err)
	}
	defer fake.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		clock.Advance(time.Second) // in moto, instances start and end at once
		fake.ServeHTTP(w, r)
	}))
	defer server.Close()
	a := connect(t, server.URL)
	shape, _ := fakeaws.ShapeOf("g5.xlarge")
	a.hasGroups, a.spotPrice = true, shape.Price(fakeaws.Spot)
	a.run(t)
}

func (a *account) inspects(t *testing.T) {
	got, err := a.provider.Inspect(t.Context(), []cloud.GroupConfig{a.createGroup(t, "inspected", 1, nil)})
	if err != nil || got[0].TemplateTags == nil || len(got[0].Unprotected) != 1 || got[0].LaunchError != nil {
		t.Errorf("got %+v, %v", got, err)
	}
}

func (a *account) observes(t *testing.T) {
	got := a.observe(t, a.createGroup(t, "on-demand", 2, nil))
	if len(got.Instances) != 2 {
		t.Fatalf("%d instances, want 2", len(got.Instances))
	}
	for _, i := range got.Instances {
		if !i.InService || i.Terminating || i.Zone != "us-east-1a" ||
			i.ProviderID != "aws:///us-east-1a/"+i.ID || time.Since(i.Launched) > time.Hour {
			t.Errorf("instance %+v", i)
		}
	}
	// Without a price list, the price is the built-in one.
	want := cloud.NodeGroup{
		Name: "on-demand", InstanceType: "g5.xlarge", Zone: "us-east-1a",
		CapacityType: "on-demand", Quota: "G and VT", Max: 8, Desired: 2, PricePerHour: 1.006,
	}
	template := got.Template
	got.Instances, got.Template, got.LaunchVersion = nil, cloud.NodeTemplate{}, ""
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("group (-want +got):\n%s", diff)
	}
	if template.GPUs != 1 || template.GPUModel != "A10G" || template.MilliCPU != 3920 ||
		template.Pods != 58 || template.Labels["kubernetes.io/arch"] != "amd64" {
		t.Errorf("template %+v", template)
	}
}

func (a *account) readsSpotPrice(t *testing.T) {
	spot := &ec2types.LaunchTemplateInstanceMarketOptionsRequest{MarketType: ec2types.MarketTypeSpot}
	got := a.observe(t, a.createGroup(t, "spot", 0, spot))
	if got.CapacityType != "spot" || math.Abs(got.PricePerHour-a.spotPrice) > 1e-6 {
		t.Errorf("capacity type %s, price %v", got.CapacityType, got.PricePerHour)
	}
}

func (a *account) createNodegroup(t *testing.T, cluster, group *string) {
	t.Helper()
	role := awssdk.String("arn:aws:iam::123456789012:role/eks")
	if _, err := a.eks.CreateCluster(t.Context(), &eks.CreateClusterInput{
		Name: cluster, RoleArn: role, ResourcesVpcConfig: &ekstypes.VpcConfigRequest{},
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := a.eks.CreateNodegroup(t.Context(), &eks.CreateNodegroupInput{
		ClusterName: cluster, NodegroupName: group, NodeRole: role, Subnets: []string{},
		Labels: map[string]string{"pool": "gpu"},
		Taints: []ekstypes.Taint{{Key: awssdk.String("nvidia.com/gpu"), Effect: ekstypes.TaintEffectNoSchedule}},
	}); err != nil {
		t.Fatal(err)
	}
}

func (a *account) observesManagedNodeGroup(t *testing.T) {
	cluster, group := awssdk.String("ray"), awssdk.String("gpus")
	if !a.hasGroups {
		a.createNodegroup(t, cluster, group)
	}
	tag := func(key string, value *string) astypes.Tag {
		return astypes.Tag{Key: &key, Value: value, PropagateAtLaunch: awssdk.Bool(true)}
	}
	got := a.observe(t, a.createGroup(t, "managed", 0, nil,
		tag("eks:cluster-name", cluster), tag("eks:nodegroup-name", group)))
	if got.Template.Labels["pool"] != "gpu" ||
		!slices.Equal(got.Template.Taints, []cloud.Taint{{Key: "nvidia.com/gpu", Effect: "NoSchedule"}}) {
		t.Errorf("template %+v", got.Template)
	}
}

func (a *account) terminates(t *testing.T) {
	g := a.createGroup(t, "shrinking", 3, nil)
	id := a.observe(t, g).Instances[1].ID
	for range 2 { // the second time, the instance is gone, and the desired size stays
		if err := a.provider.Terminate(t.Context(), g, []string{id}); err != nil {
			t.Fatal(err)
		}
		got := a.observe(t, g)
		if got.Desired != 2 || len(got.Instances) != 2 ||
			slices.ContainsFunc(got.Instances, func(i cloud.Instance) bool { return i.ID == id }) {
			t.Errorf("desired %d, instances %+v", got.Desired, got.Instances)
		}
	}
}

// matchesDesiredSize corrects a size that another client has set below the number of protected instances.
func (a *account) matchesDesiredSize(t *testing.T) {
	g := a.createGroup(t, "protected", 1, nil)
	_, protectErr := a.asg.SetInstanceProtection(t.Context(), &autoscaling.SetInstanceProtectionInput{
		AutoScalingGroupName: &g.Name, InstanceIds: []string{a.observe(t, g).Instances[0].ID},
		ProtectedFromScaleIn: new(true)})
	_, sizeErr := a.asg.SetDesiredCapacity(t.Context(),
		&autoscaling.SetDesiredCapacityInput{AutoScalingGroupName: &g.Name, DesiredCapacity: new(int32(0))})
	err := errors.Join(protectErr, sizeErr, a.provider.MatchDesiredSize(t.Context(), g))
	if got := a.observe(t, g); err != nil || got.Desired != 1 || len(got.Instances) != 1 {
		t.Errorf("got %+v, %v", got, err)
	}
}

// findsLaunched repeats an old launch whose instances exist.
func (a *account) findsLaunched(t *testing.T) {
	g := a.createGroup(t, "launched", 2, nil)
	var ids []string
	for _, i := range a.observe(t, g).Instances {
		ids = append(ids, i.ID)
	}
	if _, err := a.ec2.CreateTags(t.Context(), &ec2.CreateTagsInput{
		Resources: ids, Tags: []ec2types.Tag{
			{Key: awssdk.String(tags.CapacityRequest), Value: awssdk.String("ml/train-1")},
		},
	}); err != nil {
		t.Fatal(err)
	}
	got, err := a.provider.Launch(t.Context(), cloud.LaunchRequest{
		Group: g, Count: 2, Token: "token", CapacityRequest: "ml/train-1", Created: time.Now().Add(-time.Hour),
	})
	if err != nil || !slices.Equal(got, ids) {
		t.Errorf("got %v, %v; want %v", got, err, ids)
	}
	for _, i := range a.observe(t, g).Instances {
		if i.CapacityRequest != "ml/train-1" {
			t.Errorf("instance %+v", i)
		}
	}
}

func (a *account) receivesInterruptions(t *testing.T) {
	if !a.hasGroups {
		_, err := a.sqs.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: awssdk.String(queue)})
		if err != nil {
			t.Fatal(err)
		}
	}
	created, err := a.sqs.GetQueueUrl(t.Context(), &sqs.GetQueueUrlInput{QueueName: awssdk.String(queue)})
	if err != nil {
		t.Fatal(err)
	}
	const notice = `{"detail-type":"EC2 Spot Instance Interruption Warning","source":"aws.ec2","detail":{"instance-id":"i-1","instance-action":"terminate"}}`
	if _, err := a.sqs.SendMessage(t.Context(),
		&sqs.SendMessageInput{QueueUrl: created.QueueUrl, MessageBody: awssdk.String(notice)}); err != nil {
		t.Fatal(err)
	}
	var got []cloud.Interruption
	err = a.provider.ReceiveInterruptions(t.Context(), func(_ context.Context, i cloud.Interruption) error {
		got = append(got, i)
		return nil
	})
	diff := cmp.Diff([]cloud.Interruption{{Kind: cloud.SpotInterruption, Instances: []string{"i-1"}}}, got)
	if diff != "" || err != nil {
		t.Errorf("%v, interruptions (-want +got):\n%s", err, diff)
	}
	if a.hasGroups {
		return // test/fakes/fakeaws does not count messages
	}
	left, err := a.sqs.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{
		QueueUrl: created.QueueUrl, AttributeNames: []sqstypes.QueueAttributeName{"All"},
	})
	if err != nil || left.Attributes["ApproximateNumberOfMessages"] != "0" ||
		left.Attributes["ApproximateNumberOfMessagesNotVisible"] != "0" {
		t.Errorf("%v, messages left: %v", err, left)
	}
}

// checkOperations fails once moto implements an operation that is listed in unsupported, as a reminder to test that
// operation.
func (a *account) checkOperations(t *testing.T) {
	g := a.createGroup(t, "empty", 0, nil)
	if ids, err := a.provider.Launch(t.Context(), cloud.LaunchRequest{Group: g, Count: 1, Token: "token"}); err == nil {
		t.Errorf("launched %v", ids)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for operation, err := range a.errors {
		reason, isUnsupported := unsupported[operation]
		switch {
		case isUnsupported && err == nil:
			t.Errorf("moto implements %s now: %q is not true any more", operation, reason)
		case !isUnsupported && err != nil && !strings.Contains(err.Error(), "DryRunOperation"):
			t.Errorf("%s: %v", operation, err)
		}
	}
	maps.DeleteFunc(a.errors, func(operation string, _ error) bool { return unsupported[operation] != "" })
	if diff := cmp.Diff(supported, slices.Sorted(maps.Keys(a.errors))); diff != "" {
		t.Errorf("supported operations (-want +used):\n%s", diff)
	}
}
