package doctor

import (
	"errors"
	"strings"
	"testing"
)

func TestExplainDenial(t *testing.T) {
	for denied, want := range map[string]string{
		"autoscaling:LaunchInstances on resource: arn:aws:autoscaling::1:autoScalingGroup:a": "launch-policy.json:5 ",
		"iam:PassRole on resource: arn:aws:iam::1:role/node because no policy":               "(PassNodeRoleToEC2)",
		"ec2:RunInstances on resource: arn:aws:ec2:us-east-1::image/ami-1":                   "(FromImagesOfAmazon)",
		"ec2:DescribeInstances because no policy":                                            "read-policy.json:5 ",
		"kms:CreateGrant on resource: arn:aws:kms:us-east-1:1:key/a": "for the key, which " +
			"no policy",
	} {
		got := ExplainDenial(errors.New("User: arn:aws:sts::1:assumed-role/a is not authorized to perform: " + denied))
		if !strings.Contains(got, want) || strings.Contains(got, "WithWhatInstancesNeed") {
			t.Errorf("%s: got %q, want %q", denied, got, want)
		}
	}
}
