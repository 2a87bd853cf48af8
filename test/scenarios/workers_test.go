package scenarios

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// refusePods sets the condition with which KubeRay reports that the API server refuses its pods.
func refusePods(s *scenario, args []string) (string, error) {
	_, ns, name := parseObject(args[0])
	s.world.KubeRayStopped = true
	return "", s.world.ChangeRayCluster(ns, name, func(rc *rayv1.RayCluster) {
		rc.Status.Conditions = []metav1.Condition{{
			Type: string(rayv1.RayClusterReplicaFailure), Status: metav1.ConditionTrue,
			Reason: "FailedCreateWorkerPod", Message: "FailedCreateWorkerPod\n" + strings.Join(args[1:], " "),
		}}
	})
}

func expectReplicas(s *scenario, args []string) (string, error) {
	kind, ns, name := parseObject(args[0])
	for _, g := range s.world.Snapshot().Gangs {
		if strings.ToLower(g.Kind) != kind || g.Namespace != ns || g.Name != name || g.Group(args[1]) == nil {
			continue
		}
		if w := g.Group(args[1]).Workers; strconv.Itoa(w.AskedReplicas()) != args[2] {
			return "", fmt.Errorf("replicas is %d, and maxReplicas is %d", w.Replicas, w.MaxReplicas)
		}
		return "", nil
	}
	return "", fmt.Errorf("%s has no worker group %s", args[0], args[1])
}

func expectRequests(s *scenario, args []string) (string, error) {
	var sizes []string
	for _, r := range s.world.Requests() {
		sizes = append(sizes, fmt.Sprint(r.Spec.TotalNodes()))
	}
	slices.Sort(sizes)
	if !slices.Equal(sizes, args) {
		return "", fmt.Errorf("the CapacityRequests are for %v nodes", sizes)
	}
	return "", nil
}
