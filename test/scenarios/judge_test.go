package scenarios

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/test/reference"
)

// settlingTime is longer than every timeout of capmgr, so each wait that has an end is over afterwards.
const settlingTime = "200h"

func startJudging(s *scenario, _ []string) (string, error) {
	s.judge = &reference.Judge{DecideAnew: decideAnew, World: s.world.World, ActivityOf: s.trueActivity, BootTimes: s.bootTimes, Only: s.onlyRule}
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		for document := range bytes.SplitSeq(s.files[name], []byte("\n---\n")) {
			// This leaves out the events and the short forms of objects, which have no kind.
			if u := new(unstructured.Unstructured); yaml.Unmarshal(document, u) == nil {
				s.judge.Manifests = append(s.judge.Manifests, u)
			}
		}
	}
	return "", nil
}

// judgeToTheEnd completes the workloads that run, until none is left that can end.
func judgeToTheEnd(s *scenario, _ []string) (output string, _ error) {
	if s.judge == nil {
		return "", errors.New("the event judge must come first")
	}
	for {
		p := s.nextPlan()
		// A fair share that follows past use keeps moving, so an eviction can begin in the very last moment of the settling time.
		if slices.ContainsFunc(p.Statuses, func(s *plan.Status) bool { return s.Reason == plan.WaitingForPreemption }) ||
			slices.ContainsFunc(s.judge.World.Pods(), func(p *corev1.Pod) bool { return p.DeletionTimestamp != nil }) {
			printed, err := pass(s, []string{"1h"})
			if output += printed; err != nil {
				return output, err
			}
			p = s.nextPlan()
		}
		if err := s.judge.CheckRest(p); err != nil {
			return output, err
		}
		working, err := s.judge.Working()
		if err != nil {
			return output, err
		}
		if len(working) == 0 {
			return output, s.judge.CheckEnd()
		}
		if _, err := complete(s, working[:1]); err != nil {
			return output, err
		}
		printed, err := pass(s, []string{settlingTime})
		if output += working[0] + " is complete\n" + printed; err != nil {
			return output, err
		}
	}
}

// violations returns what the reference has found, if the scenario has asked for its judgment.
func (s *scenario) violations() []reference.Violation {
	if s.judge == nil {
		return nil
	}
	return s.judge.Violations
}

func decideAnew(checker *fit.Checker, s *snapshot.Snapshot) *plan.Plan {
	return scheduler.New(checker).Decide(s)
}
