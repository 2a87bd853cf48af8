package scenarios

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

const spotInterruption = "spot-is-interrupted"

// mishaps has the ways to lose a running pod.
var mishaps = map[string]func(*scenario, *corev1.Pod) error{
	"node-vanishes": func(s *scenario, p *corev1.Pod) error { return s.world.DeleteNode(p.Spec.NodeName) },
	"node-hangs": func(s *scenario, p *corev1.Pod) error {
		s.deleteNodeAfter(p.Spec.NodeName, 6*time.Hour) // An administrator steps in if capmgr does not.
		s.world.CutPower(p.Spec.NodeName)
		return nil
	},
	"node-is-drained": func(s *scenario, p *corev1.Pod) error {
		_, err := cordon(true)(s, []string{p.Spec.NodeName})
		for _, other := range s.world.PodsOn(p.Spec.NodeName) {
			err = errors.Join(err, s.world.DeletePod(other.Namespace, other.Name))
		}
		return err
	},
	spotInterruption: func(s *scenario, p *corev1.Pod) error {
		s.deleteNodeAfter(p.Spec.NodeName, 2*time.Minute)
		_, err := interrupt(s, []string{p.Spec.NodeName})
		return err
	},
	"pod-is-deleted": func(s *scenario, p *corev1.Pod) error { return s.world.DeletePod(p.Namespace, p.Name) },
	"pod-is-evicted": func(s *scenario, p *corev1.Pod) error {
		p = p.DeepCopy()
		// Unlike a pod that the kubelet has rejected, an evicted pod keeps the status of its containers.
		ended := corev1.ContainerStatus{Name: p.Spec.Containers[0].Name, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}}}
		p.Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted", ContainerStatuses: []corev1.ContainerStatus{ended}}
		s.world.PutPod(p)
		return s.world.DeletePod(p.Namespace, p.Name)
	},
	"job-fails": (*scenario).failJobOf,
	"head-is-lost": func(s *scenario, p *corev1.Pod) (err error) {
		for _, head := range s.world.Pods() {
			if head.Labels[ray.GroupLabel] == ray.HeadGroup && head.Labels[ray.ClusterLabel] == p.Labels[ray.ClusterLabel] {
				err = s.world.DeletePod(head.Namespace, head.Name)
			}
		}
		return errors.Join(err, s.failJobOf(p)) // The driver of a job runs on its head.
	},
}

func (s *scenario) failJobOf(p *corev1.Pod) error {
	for _, j := range s.jobs {
		if j.cluster != "" && j.cluster == p.Labels[ray.ClusterLabel] {
			err := s.failJob(j)
			j.cluster = "" // Its pods are still there, but a program that has ended cannot fail again.
			return err
		}
	}
	return nil
}

// mishap strikes one of the running pods. A drawn history cannot know which will exist, so it gives a pattern and any number. Only bought
// nodes fail, because nobody would replace the others.
func mishap(s *scenario, args []string) (string, error) {
	pattern, patternErr := regexp.Compile("^(" + args[1] + ")")
	n, numberErr := strconv.ParseUint(args[2], 10, 16)
	if err := errors.Join(patternErr, numberErr); err != nil {
		return "", err
	}
	if mishaps[args[0]] == nil {
		return "", fmt.Errorf("unknown mishap %q", args[0])
	}
	pods := slices.DeleteFunc(s.world.Pods(), func(p *corev1.Pod) bool {
		g := s.world.GroupOf(p.Spec.NodeName)
		isExposed := g != nil || p.Spec.NodeName != "" && strings.HasPrefix(args[0], "pod-")
		return !isExposed || p.DeletionTimestamp != nil || !pattern.MatchString(p.Name) ||
			args[0] == spotInterruption && g.CapacityType != v1alpha1.CapacityTypeSpot
	})
	if len(pods) == 0 {
		return "no such pod runs", nil
	}
	p := pods[int(n)%len(pods)]
	return fmt.Sprintf("%s on %s", p.Name, p.Spec.NodeName), mishaps[args[0]](s, p)
}

func (s *scenario) deleteNodeAfter(name string, d time.Duration) {
	s.agenda.Add(s.world.Now.Add(d), func() error {
		if s.world.Node(name) == nil {
			return nil
		}
		return s.world.DeleteNode(name)
	})
}
