package fakeaws

import (
	"cmp"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/test/fakes/fakeaws/iam"
)

// authorize refuses calls with Config.ManagerKey that the policies of capmgr do not allow.
func (w *state) authorize(req request) error {
	if req.accessKey != w.cfg.ManagerKey {
		return nil
	}
	role, err := iam.ShippedRole(w.cfg.Region, w.cfg.ClusterName)
	if err != nil {
		return err
	}
	requests, err := w.iamRequests(req.service+":"+req.operation, req.params)
	denied := role.Denied(requests...)
	if len(denied) == 0 {
		return err
	}
	code := map[string]string{serviceEC2: "UnauthorizedOperation", serviceAutoScaling: "AccessDenied"}[req.service]
	return &apiError{http.StatusForbidden, cmp.Or(code, "AccessDeniedException"), fmt.Sprintf(
		"User: arn:aws:sts::%s:assumed-role/capmgr/session is not authorized to perform: %s on resource: %s",
		iam.Account, denied[0].Action, denied[0].ARN)}
}

// iamRequests returns what AWS authorizes for a call.
func (w *state) iamRequests(action string, p params) ([]iam.Request, error) {
	template := cmp.Or(p["LaunchTemplate.LaunchTemplateId"],
		p["LaunchTemplateConfigs.1.LaunchTemplateSpecification.LaunchTemplateId"])
	g := w.groups[cmp.Or(p["AutoScalingGroupName"], strings.TrimPrefix(template, "lt-"))]
	arn, here := "*", w.cfg.Region+":"+iam.Account+":"
	switch {
	case g != nil && action == "autoscaling:LaunchInstances":
		return w.resourcesOf(g).Requests(iam.LaunchActions...)
	case g != nil && template != "":
		launch := w.resourcesOf(g)
		for _, spec := range p.each("TagSpecification") {
			launch.Requested[spec["ResourceType"]] = spec.tags()
		}
		return launch.Requests(action, "ec2:CreateTags", "iam:PassRole")
	case g != nil:
		if requests, err := w.resourcesOf(g).Requests(action); err != nil || len(requests) > 0 {
			return requests, err
		}
	case action == "ec2:CreateTags":
		return w.tagRequests(p)
	case strings.HasPrefix(action, "sqs:"):
		arn = "arn:aws:sqs:" + here + path.Base(cmp.Or(p["QueueName"], p["QueueUrl"]))
	case action == "eks:DescribeNodegroup":
		arn = "arn:aws:eks:" + here + path.Join("nodegroup", p["clusterName"], p["nodegroupName"], "id")
	}
	return []iam.Request{{Action: action, ARN: arn}}, nil
}

// resourcesOf returns what a launch in a group uses and creates.
func (w *state) resourcesOf(g *group) iam.Resources {
	all, propagated := map[string]string{}, map[string]string{}
	for key, t := range g.tags {
		all[key] = t.value
		if t.propagate {
			propagated[key] = t.value
		}
	}
	launch := iam.NewLaunch(propagated, w.templateTags(g), nil)
	launch.Region, launch.InstanceType, launch.Existing["autoScalingGroup"] = w.cfg.Region, g.cfg.InstanceType, all
	switch {
	case g.cfg.Reservation != "":
		return launch.With("capacity-reservation")
	case g.cfg.ResourceGroup != "":
		return launch.With("group")
	}
	return launch
}

func (w *state) tagRequests(p params) (all []iam.Request, err error) {
	for _, i := range w.history {
		if !slices.Contains(p.list("ResourceId"), i.ID) {
			continue
		}
		requests, err := iam.Resources{Region: w.cfg.Region, Existing: map[string]map[string]string{"instance": i.tags},
			Requested: map[string]map[string]string{"instance": p.tags()}}.Requests("ec2:CreateTags")
		if err != nil {
			return nil, err
		}
		all = append(all, requests...)
	}
	return all, nil
}
