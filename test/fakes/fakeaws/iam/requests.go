package iam

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

//go:embed reference.json
var referenceJSON []byte

// reference is an excerpt of AWS's Service Authorization Reference: the resources of each action, by type, with the
// condition keys that AWS sets for them. The keys of an action itself have the type "".
type reference struct {
	ARNs    map[string]string `json:"arns"`
	Actions map[string]map[string]struct {
		Required bool     `json:"required"`
		Keys     []string `json:"keys"`
	} `json:"actions"`
}

// LaunchActions are LaunchInstances, and what Auto Scaling and EC2 call for it with the permissions of the caller.
var LaunchActions = []string{
	"autoscaling:LaunchInstances", "ec2:CreateFleet", "ec2:RunInstances", "ec2:CreateTags", "iam:PassRole",
}

// Resources are what a call uses and creates.
type Resources struct {
	Region       string
	Existing     map[string]map[string]string // Existing has the tags for each resource type that the call uses.
	Requested    map[string]map[string]string // Requested has the tags that the call sets.
	Shared       []string                     // Shared lists the resource types that another account owns.
	Owner        string                       // Owner is the owner of the image, such as amazon.
	InstanceType string
	NodeRole     string
}

// NewLaunch returns the resources of a launch in an Auto Scaling group that propagates its tags. Auto Scaling does not
// tag the fleet, and tags volumes and network interfaces only as the launch template specifies.
func NewLaunch(groupTags, templateTags, specifiedTags map[string]string) Resources {
	instance := map[string]string{}
	maps.Copy(instance, groupTags)
	maps.Copy(instance, specifiedTags)
	return Resources{
		Existing: map[string]map[string]string{"autoScalingGroup": groupTags, "launch-template": templateTags,
			"image": nil, "subnet": nil, "security-group": nil, "role": nil},
		Requested: map[string]map[string]string{"fleet": nil, "instance": instance, "volume": specifiedTags,
			"network-interface": specifiedTags},
		Region: "us-east-1", Owner: "amazon", InstanceType: "g5.xlarge", NodeRole: NodeRole,
	}
}

// With adds existing resources that the launch template names.
func (l Resources) With(kinds ...string) Resources {
	l.Existing = maps.Clone(l.Existing)
	for _, kind := range kinds {
		l.Existing[kind] = nil
	}
	return l
}

// Requests returns what AWS authorizes for some actions of the reference.
func (l Resources) Requests(actions ...string) (all []Request, err error) {
	var r reference
	if err := json.Unmarshal(referenceJSON, &r); err != nil {
		return nil, fmt.Errorf("read the authorization reference: %w", err)
	}
	for _, action := range actions {
		resources := r.Actions[action]
		for _, kind := range slices.Sorted(maps.Keys(resources)) {
			_, exists := l.Existing[kind]
			requested, created := l.Requested[kind]
			if resources[kind].Required && !exists && !created {
				return nil, fmt.Errorf("%s needs a resource of the type %s", action, kind)
			}
			if !exists && !created || action == "ec2:CreateTags" && len(requested) == 0 {
				continue
			}
			a := Request{Action: action, Kind: kind, ARN: l.arn(r, action, kind), Keys: map[string][]string{}}
			for _, key := range slices.Concat(resources[kind].Keys, resources[""].Keys) {
				l.setKey(a, key)
			}
			all = append(all, a)
		}
	}
	return all, nil
}

func (l Resources) arn(r reference, action, kind string) string {
	service, _, _ := strings.Cut(action, ":")
	values := map[string]string{
		"Partition":        "aws",
		"Region":           l.Region,
		"Account":          Account,
		"RoleNameWithPath": l.NodeRole,
	}
	if slices.Contains(l.Shared, kind) {
		values["Account"] = "444455556666"
	}
	return os.Expand(r.ARNs[service+":"+kind], func(name string) string { return cmp.Or(values[name], "x") })
}

// setKey sets a condition key if its value is certain. What a launch template specifies is not part of a
// request to create a fleet.
func (l Resources) setKey(a Request, key string) {
	name, isTag := strings.CutSuffix(key, "${TagKey}")
	switch {
	case isTag && strings.HasSuffix(name, "RequestTag/"):
		for tag, value := range l.Requested[a.Kind] {
			a.Keys[name+tag] = []string{value}
		}
	case isTag:
		for tag, value := range l.Existing[a.Kind] {
			a.Keys[name+tag] = []string{value}
		}
	case key == "aws:TagKeys":
		a.Keys[key] = slices.Collect(maps.Keys(l.Requested[a.Kind]))
	case key == "ec2:Owner":
		a.Keys[key] = []string{l.Owner}
	case key == "ec2:InstanceType" && a.Action == "ec2:RunInstances":
		a.Keys[key] = []string{l.InstanceType}
	case key == "ec2:CreateAction" && l.Existing[a.Kind] == nil:
		a.Keys[key] = []string{"RunInstances"}
	case key == "iam:PassedToService":
		a.Keys[key] = []string{"ec2.amazonaws.com"}
	}
}
