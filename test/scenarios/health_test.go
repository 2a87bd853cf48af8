package scenarios

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// podEvent shows the manager what Kubernetes reports only in the events of a pod.
func podEvent(s *scenario, args []string) (string, error) {
	pattern, patternErr := regexp.Compile("^" + args[0])
	count, countErr := strconv.ParseInt(args[2], 10, 32)
	if err := errors.Join(patternErr, countErr); err != nil {
		return "", err
	}
	kind := corev1.EventTypeWarning
	if slices.Contains(containers.ProgressReasons(), args[1]) {
		kind = corev1.EventTypeNormal
	}
	for _, p := range s.world.Pods() {
		if p.Spec.NodeName != "" && p.DeletionTimestamp == nil && pattern.MatchString(p.Name) {
			s.world.ObserveEvent(corev1.Event{
				ObjectMeta:     metav1.ObjectMeta{Namespace: p.Namespace},
				InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: p.Namespace, Name: p.Name, UID: p.UID},
				Type:           kind, Reason: args[1], Count: int32(count),
				LastTimestamp: metav1.NewTime(s.world.Now), Message: strings.Join(args[3:], " "),
			})
		}
	}
	return "", nil
}

func expectHeadline(s *scenario, args []string) (string, error) {
	o := overview.Of(s.nextInput())
	if !strings.Contains(o.Headline.String(), strings.Join(args, " ")) {
		return "", fmt.Errorf("the headline is %q", o.Headline)
	}
	return "", nil
}

func expectAlerts(s *scenario, args []string) (string, error) {
	var alerts []health.Verdict
	in := s.nextInput()
	for k, status := range in.Plan.Statuses {
		if v := health.Of(in.Snapshot, in.Snapshot.Gangs[k], status); v.Alerts {
			alerts = append(alerts, v)
		}
	}
	if strconv.Itoa(len(alerts)) != args[0] {
		return "", fmt.Errorf("the alerts are %+v", alerts)
	}
	return "", nil
}

func setNodeClaim(s *scenario, args []string) (string, error) {
	if args[1] == "drifted" {
		s.world.SetNodeClaim(args[0], cloud.NodeClaim{DriftedAt: s.world.Now})
		return "", nil
	}
	period, err := parseDuration(args[1])
	s.world.SetNodeClaim(args[0], cloud.NodeClaim{LimitsDrain: true, GracePeriod: period})
	return "", err
}

func agentLacksLibrary(s *scenario, args []string) (_ string, err error) {
	const problem = "load NVIDIA's driver: ERROR_LIBRARY_NOT_FOUND"
	for _, n := range s.world.Nodes() {
		if strings.HasPrefix(n.Name, args[0]) {
			err = errors.Join(err, s.world.ReportGPUs(n.Name, v1alpha1.GPUNodeReport{
				DriverError: problem, DriverErrorSince: new(n.CreationTimestamp), Problem: problem,
				GPUs: s.gpusOf(n), // The real report has none, but the invariants would then take the node for one without GPUs.
			}))
		}
	}
	return "", err
}

func setWeight(s *scenario, args []string) (string, error) {
	weight, err := strconv.Atoi(args[1])
	if err != nil {
		return "", err
	}
	return "", s.world.ChangeGroup(args[0], func(g *simulate.Group) { g.Weight = weight })
}
