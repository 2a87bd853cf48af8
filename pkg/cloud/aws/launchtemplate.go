package aws

import (
	"cmp"
	"context"
	"strconv"
	"time"

	astypes "github.com/aws/aws-sdk-go-v2/service/autoscaling/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
)

// template is a version of a launch template.
type template struct {
	userData

	// version is always a number, even if the template was requested by an alias.
	version      string
	instanceType string
	capacityType string
	// volumeGiB is the size of the volume with the kubelet's data. It is 0 if the image decides the size.
	volumeGiB int64
	// efas is the number of Elastic Fabric Adapters.
	efas   int64
	target reservationTarget

	hasInterfaces bool
	// placementGroup is a name or an ID.
	placementGroup string
}

// A numbered version never changes, so it can be cached for longer than an alias such as $Latest.
const (
	numberedTemplateTTL = time.Hour
	aliasedTemplateTTL  = time.Minute
)

// fromTemplate completes r from the launch template.
func (p *Provider) fromTemplate(
	ctx context.Context, group string, spec *astypes.LaunchTemplateSpecification, r launchSpec,
) (launchSpec, error) {
	id, version := value(spec.LaunchTemplateId), value(spec.Version)
	if id == "" {
		id = value(spec.LaunchTemplateName)
	}
	if version == "" {
		version = "$Default"
	}
	t, err := p.template(ctx, spec, id, version)
	if err != nil {
		return launchSpec{}, err
	}
	version, r.template = t.version, t
	r.instanceType, r.capacityType = cmp.Or(r.instanceType, t.instanceType), cmp.Or(r.capacityType, t.capacityType)
	if r.instanceType == "" {
		return launchSpec{}, reject("auto scaling group %q: launch template %s:%s names no instance type: set one",
			group, id, version)
	}
	r.version = id + ":" + version
	return r, nil
}

func (p *Provider) template(
	ctx context.Context, spec *astypes.LaunchTemplateSpecification, id, version string,
) (template, error) {
	ttl := numberedTemplateTTL
	if _, err := strconv.Atoi(version); err != nil {
		ttl = aliasedTemplateTTL
	}
	return p.templates.get(id+":"+version, ttl, func() (template, error) {
		in := &ec2.DescribeLaunchTemplateVersionsInput{
			LaunchTemplateId: spec.LaunchTemplateId,
			Versions:         []string{version},
		}
		if spec.LaunchTemplateId == nil { // AWS accepts the ID or the name, but not both.
			in.LaunchTemplateName = spec.LaunchTemplateName
		}
		out, err := call(ctx, p.describes, describeTimeout, func(
			ctx context.Context,
		) (*ec2.DescribeLaunchTemplateVersionsOutput, error) {
			return p.api.templates.DescribeLaunchTemplateVersions(ctx, in)
		})
		if err != nil {
			return template{}, err
		}
		if len(out.LaunchTemplateVersions) == 0 {
			return template{}, reject("launch template %s has no version %s: correct the auto scaling group",
				id, version)
		}
		return readTemplate(out.LaunchTemplateVersions[0]), nil
	})
}

func readTemplate(v ec2types.LaunchTemplateVersion) template {
	t := template{version: strconv.FormatInt(value(v.VersionNumber), 10), capacityType: onDemand}
	if data := v.LaunchTemplateData; data != nil {
		t.hasInterfaces = len(data.NetworkInterfaces) > 0
		t.instanceType = string(data.InstanceType)
		t.target = targetOfTemplate(data)
		t.userData, t.volumeGiB, t.efas = readUserData(value(data.UserData)), kubeletVolume(data), efasOf(data)
		if p := data.Placement; p != nil {
			t.placementGroup = cmp.Or(value(p.GroupName), value(p.GroupId))
		}
		if m := data.InstanceMarketOptions; m != nil && m.MarketType == ec2types.MarketTypeSpot {
			t.capacityType = spot
		}
	}
	return t
}
