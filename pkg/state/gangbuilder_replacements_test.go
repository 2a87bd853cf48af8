package state

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	"sigs.k8s.io/yaml"
)

func TestSurvivesEvictions(t *testing.T) {
	const (
		ignore   = `{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}`
		fail     = `{action: FailJob, onPodConditions: [{type: DisruptionTarget, status: "True"}]}`
		exitCode = `{action: FailJob, onExitCodes: {operator: NotIn, values: [0]}}`
		other    = `{action: FailJob, onPodConditions: [{type: ConfigIssue, status: "True"}]}`
	)
	for text, want := range map[string]bool{
		`spec: {parallelism: 6}`:                          true,
		`spec: {parallelism: 8}`:                          false,
		`spec: {parallelism: 8, completions: 2}`:          true,
		`spec: {backoffLimit: 0}`:                         false,
		`{spec: {}, status: {failed: 5}}`:                 true,
		`{spec: {}, status: {failed: 6}}`:                 false,
		`{spec: {}, status: {succeeded: 1}}`:              false,
		`spec: {parallelism: 8, backoffLimitPerIndex: 1}`: true,
		`spec: {backoffLimitPerIndex: 0}`:                 false,

		`status: {failed: 5, uncountedTerminatedPods: {failed: [a]}}`:                        false,
		`spec: {backoffLimit: 0, podFailurePolicy: {rules: [` + ignore + `]}}`:               true,
		`spec: {backoffLimit: 0, podFailurePolicy: {rules: [` + other + `,` + ignore + `]}}`: true,
		`spec: {podFailurePolicy: {rules: [` + ignore + `,` + exitCode + `]}}`:               true,
		`spec: {podFailurePolicy: {rules: [` + exitCode + `,` + ignore + `]}}`:               false,
		`spec: {podFailurePolicy: {rules: [` + fail + `]}}`:                                  false,
	} {
		j := &batchv1.Job{}
		if err := yaml.UnmarshalStrict([]byte(text), j); err != nil {
			t.Fatal(err)
		}
		if got := survivesEvictions(j); got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}
}
