package kinds

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file says which operators bring a workload back after it has lost its pods.

// ObstacleToReplacement returns why the operator of a kind is not known to replace a pod that it controls, or 0 if it does.
//
// The Training Operator copies the restartPolicy of a role to its pods, and replaces those with OnFailure or Always. With ExitCode, the
// pods get Never, and a pod that has lost its peers usually exits with a code that ends the job. An MPIJob depends on its launcher, which
// uses up its retries while the workers wait for nodes.
func ObstacleToReplacement(owner schema.GroupKind, p *corev1.Pod) snapshot.RestartObstacle {
	switch kind := BuiltIn()[owner]; {
	case owner.Group != "kubeflow.org" || kind == nil || len(kind.Roles) == 0 || owner.Kind == "MPIJob":
		return snapshot.UnknownController
	case p.Spec.RestartPolicy == corev1.RestartPolicyOnFailure || p.Spec.RestartPolicy == corev1.RestartPolicyAlways:
		return 0
	}
	return snapshot.OperatorWouldFail
}

// These are the fields that restarts reads.
const (
	jobSetMaxRestarts = ".spec.failurePolicy.maxRestarts"
	jobSetActions     = ".spec.failurePolicy.rules.*.action"
	jobSetRestarts    = ".status.restartsCountTowardsMax"
	sparkRestartType  = ".spec.restartPolicy.type"
	sparkRetries      = ".spec.restartPolicy.onFailureRetries"
	sparkAttempts     = ".status.executionAttempts"
)

var restartFields = map[string][]string{
	"JobSet":           {jobSetMaxRestarts, jobSetActions, jobSetRestarts},
	"SparkApplication": {sparkRestartType, sparkRetries, sparkAttempts},
}

// restarts reports whether the operator starts a whole workload again after a failure.
func restarts(kind string, top field) bool {
	count := func(path string) int {
		n, _ := top.at(path).count(0) // The operator rejects an invalid number.
		return n
	}
	switch kind {
	case "LeaderWorkerSet":
		return true
	case "JobSet":
		ignoresMaximum := top.holds(jobSetActions + "=RestartJobSetAndIgnoreMaxRestarts")
		return (ignoresMaximum || count(jobSetRestarts) < count(jobSetMaxRestarts)) && !top.holds(jobSetActions+"=FailJobSet")
	case "SparkApplication":
		hasRetries := max(1, count(sparkAttempts)) <= count(sparkRetries)
		return top.holds(sparkRestartType+"=Always") || (top.holds(sparkRestartType+"=OnFailure") && hasRetries)
	}
	return false
}
