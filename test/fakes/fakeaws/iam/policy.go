// Package iam evaluates the IAM policies of capmgr as AWS does, for the fake AWS and for tests of the policies. It
// knows only statements that allow something, and the condition operators that the policies use.
package iam

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/deploy"
)

// Statement is one statement of an IAM policy.
type Statement struct {
	Sid       string                          `json:"Sid"`
	Effect    string                          `json:"Effect"`
	Principal map[string]string               `json:"Principal"`
	Action    OneOrMore                       `json:"Action"`
	Resource  OneOrMore                       `json:"Resource"`
	Condition map[string]map[string]OneOrMore `json:"Condition"`
}

// OneOrMore is a string or a list of strings in an IAM policy.
type OneOrMore []string

// UnmarshalJSON decodes a string or a list of strings.
func (o *OneOrMore) UnmarshalJSON(data []byte) error {
	var one string
	if json.Unmarshal(data, &one) == nil {
		*o = OneOrMore{one}
		return nil
	}
	return json.Unmarshal(data, (*[]string)(o))
}

// Role has the statements of all policies of a role.
type Role []Statement

// Account is the AWS account of all resources.
const Account = "000000000000"

// NodeRole is the IAM role of the GPU nodes.
const NodeRole = "ray-node"

// ShippedRole returns the role that deploy/eks/role.sh creates.
func ShippedRole(region, cluster string) (role Role, err error) {
	values := strings.NewReplacer("REGION", region, "ACCOUNT_ID", Account, "CLUSTER_NAME", cluster,
		"NODE_ROLE_NAME", NodeRole)
	for _, name := range []string{"read", "scale", "launch", "interruption"} {
		var policy struct {
			Statement Role `json:"Statement"`
		}
		data, err := deploy.Policies.ReadFile("eks/iam/" + name + "-policy.json")
		if err == nil {
			err = json.Unmarshal([]byte(values.Replace(string(data))), &policy)
		}
		if err != nil {
			return nil, fmt.Errorf("read the %s policy: %w", name, err)
		}
		role = append(role, policy.Statement...)
	}
	return role, nil
}

// Request asks whether a role may use one resource for an action.
type Request struct {
	Action, Kind, ARN string
	Keys              map[string][]string // condition keys that AWS sets
}

// Denied returns the requests that no statement allows.
func (r Role) Denied(requests ...Request) []Request {
	return slices.DeleteFunc(slices.Clone(requests), func(a Request) bool {
		return slices.ContainsFunc(r, a.allowedBy)
	})
}

func (a Request) allowedBy(s Statement) bool {
	return s.Effect == "Allow" && slices.Contains(s.Action, a.Action) && a.meets(s.Condition) &&
		slices.ContainsFunc(s.Resource, func(pattern string) bool { return like(pattern, a.ARN) })
}

// meets evaluates all conditions of a statement.
func (a Request) meets(conditions map[string]map[string]OneOrMore) bool {
	for operator, wanted := range conditions {
		operator, ifExists := strings.CutSuffix(operator, "IfExists")
		operator, all := strings.CutPrefix(operator, "ForAllValues:")
		equal := like
		switch operator {
		case "StringEquals":
			equal = func(pattern, value string) bool { return pattern == value }
		case "StringLike", "ArnLike":
		default:
			return false // so that tests notice an operator that is missing here
		}
		for key, patterns := range wanted {
			values, exists := a.Keys[key]
			if !exists && (ifExists || all) {
				continue
			}
			matches := func(value string) bool {
				return slices.ContainsFunc(patterns, func(pattern string) bool { return equal(pattern, value) })
			}
			if !exists || slices.ContainsFunc(values, func(value string) bool { return !matches(value) }) {
				return false
			}
		}
	}
	return true
}

// like reports whether a value matches a pattern, in which * stands for any text.
func like(pattern, value string) bool {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*") + "$").MatchString(value)
}
