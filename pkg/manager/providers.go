package manager

import (
	"context"
	"fmt"

	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/aws"
	"github.com/capmgr/capmgr/pkg/cloud/external"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/metrics"
)

// newProviders returns the providers that the configured node groups need. If beforeChange is not nil, it is called before each
// change in AWS, and can refuse the change by returning an error.
func newProviders(
	ctx context.Context, config *v1alpha1.Config, rc *rest.Config, beforeChange func() error,
) (map[v1alpha1.Provider]cloud.Provider, error) {
	providers := map[v1alpha1.Provider]cloud.Provider{}
	for _, g := range config.NodeGroups {
		if providers[g.Provider] != nil {
			continue
		}
		var err error
		providers[g.Provider], err = newProvider(ctx, g.Provider, config, rc, beforeChange)
		if err != nil {
			return nil, fmt.Errorf("node group %s: %w", g.Name, err)
		}
	}
	return providers, nil
}

func newProvider(
	ctx context.Context, name v1alpha1.Provider, config *v1alpha1.Config, rc *rest.Config, beforeChange func() error,
) (cloud.Provider, error) {
	switch name {
	case v1alpha1.ProviderAWS:
		options := AWSOptions(config)
		options.OnRequest, options.BeforeChange = metrics.RecordCloudRequest, beforeChange
		options.OnPriceFailure = func(err error) {
			ctrl.Log.WithName("aws").Error(err, "Failed to read prices; using the last known ones")
		}
		options.OnTagFailure = func(group string, instances []string, err error) {
			ctrl.Log.WithName("aws").Error(err, "Failed to tag instances; check the permission ec2:CreateTags",
				"nodeGroup", group, "instances", instances)
		}
		return aws.New(ctx, options)
	case v1alpha1.ProviderKarpenter:
		return NewKarpenterProvider(rc)
	case v1alpha1.ProviderUnschedulablePods:
		return external.UnschedulablePods{}, nil
	case v1alpha1.ProviderProvisioningRequest:
		c, err := NewClient(rc)
		if err != nil {
			return nil, err
		}
		return external.NewProvisioningRequests(c), nil
	}
	return nil, fmt.Errorf("unknown provider %q", name)
}

// NewKarpenterProvider returns the provider that launches nodes through the Karpenter of a cluster.
func NewKarpenterProvider(rc *rest.Config) (*karpenter.Provider, error) {
	c, err := NewClient(rc)
	if err != nil {
		return nil, err
	}
	return karpenter.New(c), nil
}

// AWSOptions returns the part of the configuration that the AWS provider needs.
func AWSOptions(config *v1alpha1.Config) aws.Options {
	return aws.Options{
		Region:            config.AWS.Region,
		Endpoint:          config.AWS.Endpoint,
		ClusterName:       config.AWS.ClusterName,
		InterruptionQueue: config.AWS.InterruptionQueue,
	}
}
