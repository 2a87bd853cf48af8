package state

import (
	"encoding/json"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// ParseFormerState parses a SavedState in its original format. An invalid text gives an empty state.
func ParseFormerState(text string) SavedState {
	var in struct {
		Bought []PurchaseRecord `json:"bought"`
		Shapes map[string]struct {
			Version     string               `json:"version"`
			Allocatable corev1.ResourceList  `json:"allocatable"`
			Daemons     []snapshot.Resources `json:"daemons"`
			At          time.Time            `json:"at"`
		} `json:"shapes"`
		Evictions map[string]struct {
			At    time.Time `json:"at"`
			Tries int       `json:"tries"`
		} `json:"evictions"`
	}
	if err := json.Unmarshal([]byte(text), &in); err != nil {
		return SavedState{}
	}
	saved := SavedState{
		Purchases:     in.Bought,
		NodeTemplates: map[string]ObservedNodeTemplate{},
		Preemptions:   map[string]Preemption{},
	}
	for group, s := range in.Shapes {
		saved.NodeTemplates[group] = ObservedNodeTemplate{
			LaunchVersion: s.Version,
			Allocatable:   s.Allocatable,
			DaemonPods:    s.Daemons,
			ObservedAt:    s.At,
		}
	}
	for gang, e := range in.Evictions {
		saved.Preemptions[gang] = Preemption{At: e.At, Attempts: e.Tries}
	}
	return saved
}
