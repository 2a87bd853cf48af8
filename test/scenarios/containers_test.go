package scenarios

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/test/fakes/fakekubelet"
)

// runContainers sets what happens from now on to the containers of the pods whose names match.
func runContainers(s *scenario, args []string) (string, error) {
	pattern, err := regexp.Compile("^" + args[0])
	if err != nil {
		return "", err
	}
	var c fakekubelet.Container
	lacksAddress, hasFailedSubmitter := false, false
	for _, arg := range args[1:] {
		switch key, value, _ := strings.Cut(arg, "="); key {
		case "work":
		case "no-image":
			c.LacksImage = true
		case "no-secret":
			c.LacksSecret = true
		case "no-address": // The pod has the same status as during a long image pull.
			c.Pull, lacksAddress = 1000*time.Hour, true
		case "pull":
			c.Pull, err = parseDuration(value)
		case "load":
			c.Load, err = parseDuration(value)
		case "crash", "oom":
			c.Crashes, c.OutOfMemory = math.MaxInt, key == "oom"
			c.CrashAfter, err = parseDuration(value)
		case "submitter-fails":
			hasFailedSubmitter = true
		case "times":
			c.Crashes, err = strconv.Atoi(value)
		default:
			err = fmt.Errorf("unknown behavior %s", arg)
		}
		if err != nil {
			return "", err
		}
	}
	others, since := s.world.Containers(), s.world.Now
	s.world.RunContainers(func(p *corev1.Pod, now time.Time) time.Time {
		switch {
		case pattern.MatchString(p.Name):
			bound := state.PodScheduledCondition(p).LastTransitionTime.Time
			next := c.SetStatus(p, since.Add(max(0, bound.Sub(since))), now)
			if hasFailedSubmitter {
				failSubmitter(p)
			}
			if lacksAddress {
				next = s.reportMissingAddress(p, bound)
			}
			return next
		case others != nil:
			return others(p, now)
		}
		return time.Time{}
	})
	return "", nil
}

// failSubmitter gives a Ray head the status that it has when the submitter of SidecarMode has failed. KubeRay never restarts such a head.
func failSubmitter(p *corev1.Pod) {
	ended := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}
	p.Spec.RestartPolicy = corev1.RestartPolicyNever
	p.Status.ContainerStatuses = append(p.Status.ContainerStatuses[:1:1], corev1.ContainerStatus{Name: ray.SubmitterContainer, State: ended})
	for k := range p.Status.Conditions {
		if c := &p.Status.Conditions[k]; c.Type == corev1.PodReady {
			c.Status = corev1.ConditionFalse
		}
	}
}

// reportMissingAddress returns the time of the next event. The kubelet tries about every 15 seconds, but its event recorder soon lets
// only one event pass every five minutes.
func (s *scenario) reportMissingAddress(p *corev1.Pod, bound time.Time) time.Time {
	const interval = 5 * time.Minute
	age := s.world.Now.Sub(bound).Truncate(interval)
	s.world.ObserveEvent(corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Namespace: p.Namespace},
		InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: p.Namespace, Name: p.Name, UID: p.UID},
		Type:           corev1.EventTypeWarning, Reason: "FailedCreatePodSandBox", Count: 1 + int32(age.Seconds()/15),
		LastTimestamp: metav1.NewTime(bound.Add(age)), Message: "failed to assign an IP address to container",
	})
	return bound.Add(age + interval)
}

func expectHealth(s *scenario, args []string) (string, error) {
	status, err := s.nextStatus(args[0])
	if err == nil && string(status.Health) != args[1] {
		err = fmt.Errorf("the health is %s, and the status is %q", cmp.Or(status.Health, "empty"), statusText(status))
	}
	return "", err
}

func expectTotalCost(s *scenario, args []string) (string, error) {
	most, err := strconv.ParseFloat(args[0], 64)
	var total snapshot.Dollars
	for _, r := range s.world.Ledger().Rows(ledger.Query{}, ledger.ByQueue) {
		total += r.Usage.Total().Cost
	}
	if err == nil && float64(total)/1e6 > most {
		err = fmt.Errorf("the ledger has %s", total)
	}
	return fmt.Sprintf("$%.0f", float64(total)/1e6), err
}

func hasImage(s *scenario, args []string) (string, error) {
	return "", s.world.ChangeNode(args[0], func(n *corev1.Node) {
		n.Status.Images = append(n.Status.Images, corev1.ContainerImage{Names: args[1:], SizeBytes: 9e9})
	})
}

func createSubmitter(s *scenario, args []string) (string, error) {
	_, namespace, name := parseObject(args[0])
	owner, err := controlplane.Lookup[*rayv1.RayJob](s.world.APIServer, namespace, name)
	if err != nil {
		return "", err
	}
	template := ray.SubmitterTemplate(owner)
	if template == nil {
		return "", fmt.Errorf("%s has no submitter in %s", args[0], owner.Spec.SubmissionMode)
	}
	j := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name + "-submitter"}}
	j.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(owner, rayv1.GroupVersion.WithKind("RayJob"))}
	j.Spec.Template.Labels, j.Spec.Template.Spec = owner.Labels, template.Spec
	j.Spec.Template.Spec.SchedulerName = "capmgr"
	s.world.Put(j)
	return "", nil
}

func karpenterRefuses(s *scenario, args []string) (string, error) {
	_, namespace, name := parseObject(args[0])
	p, err := controlplane.Lookup[*corev1.Pod](s.world.APIServer, namespace, name)
	if err == nil {
		s.world.ObserveEvent(corev1.Event{
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace}, InvolvedObject: corev1.ObjectReference{UID: p.UID},
			Source: corev1.EventSource{Component: "karpenter"}, Reason: "FailedScheduling", Message: strings.Join(args[1:], " "),
		})
	}
	return "", err
}
