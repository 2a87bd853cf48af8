package controlplane

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// This file says in which order each operator creates its pods, and how it replaces them. It reads the operators' own
// fields rather than startsLater in capmgr's table of kinds, so that a simulation shows where that table is wrong.

// applyOperatorRules sets up the stages of a new gang from the complete manifest of its workload. The pods of a kind that
// is not listed here are created together, and replaced at once.
func applyOperatorRules(g *gang, u *unstructured.Unstructured) {
	switch kind := u.GroupVersionKind(); {
	case kind.Group == "jobset.x-k8s.io" && kind.Kind == "JobSet":
		applyJobSetRules(g, u.Object)
	case kind.Group == "leaderworkerset.x-k8s.io" && g.leader != nil:
		applyLeaderWorkerSetRules(g, u.Object)
	case kind.Group == "kubeflow.org":
		applyKubeflowRules(g, u.Object)
	case kind.Group == "sparkoperator.k8s.io":
		applySparkRules(g)
	}
}

// applyJobSetRules follows reconcileReplicatedJobs and the pod webhook of kubernetes-sigs/jobset.
func applyJobSetRules(g *gang, jobSet map[string]any) {
	for _, job := range items(jobSet, "spec", "replicatedJobs") {
		st := g.stage(strings.ToLower(text(job, "name")))
		if st == nil {
			continue
		}
		if text(jobSet, "spec", "startupPolicy", "startupPolicyOrder") == "InOrder" {
			for _, earlier := range g.stages[:slices.Index(g.stages, st)] {
				st.waitFor(earlier, hasStarted)
			}
		}
		for _, d := range items(job, "dependsOn") {
			other, reached := g.stage(strings.ToLower(text(d, "name"))), hasStarted
			if other != nil && text(d, "status") == "Complete" {
				other.awaited, reached = true, hasSucceeded
			}
			st.waitFor(other, reached)
		}
		annotation := func(key string) string {
			key = "alpha.jobset.sigs.k8s.io/" + key
			return cmp.Or(text(job, "template", "metadata", "annotations", key), text(jobSet, "metadata", "annotations", key))
		}
		template, _ := job["template"].(map[string]any)
		blueprint, jobs := readJobTemplate(template), slotsByJob(st)
		st.slots = nil
		for index, slots := range jobs {
			slots = addChildJob(blueprint, fmt.Sprintf("%s-%s-%d", g.workload.GetName(), st.set.Name, index), slots)
			st.slots = append(st.slots, slots...)
			if key := annotation("exclusive-topology"); key != "" && annotation("node-selector") == "" && len(slots) > 0 {
				makeExclusive(slots, key, jobSetJobLabel)
			}
		}
	}
}

// slotsByJob divides the slots of a replicated job among its Jobs.
func slotsByJob(st *stage) (jobs [][]*slot) {
	for _, s := range st.slots {
		if st.set.Index(st.set.Pod(s.number).Labels) >= len(jobs) {
			jobs = append(jobs, nil)
		}
		jobs[len(jobs)-1] = append(jobs[len(jobs)-1], s)
	}
	return jobs
}

// applyLeaderWorkerSetRules follows the pod controller of kubernetes-sigs/lws. The pods belong to StatefulSets.
func applyLeaderWorkerSetRules(g *gang, set map[string]any) {
	leader, workers := g.stages[0], g.stages[1]
	policy := text(set, "spec", "leaderWorkerTemplate", "restartPolicy")
	leader.keepsNames, workers.keepsNames = true, true
	leader.vital, workers.vital = true, policy != "None" && policy != "Default"
	if text(set, "spec", "startupPolicy") == "LeaderReady" {
		workers.waitFor(leader, hasStarted)
	}
	if key := text(set, "metadata", "annotations", "leaderworkerset.sigs.k8s.io/exclusive-topology"); key != "" {
		makeExclusive(g.slots(), key, lwsGroupLabel)
	}
}

// applyKubeflowRules follows kubeflow/mpi-operator and the Training Operator. Both give their pods fixed names, except
// for the launcher of an MPIJob, which belongs to a Job.
func applyKubeflowRules(g *gang, job map[string]any) {
	launcher := g.stage("launcher")
	for _, st := range g.stages {
		st.keepsNames = st != launcher
	}
	spec, _ := job["spec"].(map[string]any)
	for key, value := range spec {
		roles, _ := value.(map[string]any)
		for role := range roles {
			if st := g.stage(strings.ToLower(role)); st != nil && strings.HasSuffix(key, "ReplicaSpecs") {
				st.restartPolicy = kubeflowRestartPolicy(g.workload.GetKind(), text(roles, role, "restartPolicy"))
			}
		}
	}
	if text(job, "spec", "launcherCreationPolicy") == "WaitForWorkersReady" {
		launcher.waitFor(g.stage("worker"), hasStarted)
	}
}

// kubeflowRestartPolicy returns the policy that the pods of a role get. Only a PyTorchJob restarts its pods by default.
func kubeflowRestartPolicy(kind, ofRole string) corev1.RestartPolicy {
	switch {
	case ofRole == "" && kind == "PyTorchJob":
		return corev1.RestartPolicyOnFailure
	case ofRole == "" || ofRole == "ExitCode":
		return corev1.RestartPolicyNever
	}
	return corev1.RestartPolicy(ofRole)
}

// applySparkRules lets the driver create the executors. An application that loses its driver is submitted again, as with
// the restart policy OnFailure.
func applySparkRules(g *gang) {
	if driver := g.stage("driver"); driver != nil {
		driver.keepsNames, driver.vital = true, true
		g.stage("executor").waitFor(driver, hasStarted)
	}
}

// text returns a string field, or "" if there is none.
func text(object map[string]any, path ...string) string {
	value, _, _ := unstructured.NestedString(object, path...)
	return value
}

// items returns the objects in a list field.
func items(object map[string]any, path ...string) (all []map[string]any) {
	value, _, _ := unstructured.NestedFieldNoCopy(object, path...)
	list, _ := value.([]any)
	for _, item := range list {
		if fields, is := item.(map[string]any); is {
			all = append(all, fields)
		}
	}
	return all
}
