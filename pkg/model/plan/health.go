package plan

import (
	"strings"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// PodsFailing is the reason of the event about failing pods.
const PodsFailing = "PodsFailing"

// PodsDelayed is the reason of the event about pods that stay missing or not ready without a known error.
const PodsDelayed = "PodsDelayed"

// State returns the one word that describes a workload to people. The reason Running only says that the minimum is scheduled, and programs
// rely on that, so the health takes its place.
func (s Status) State() string {
	if s.Reason == Running && s.Health != "" {
		return string(s.Health)
	}
	return string(s.Reason)
}

// InspectionAdvice names the command that shows more about an error.
func InspectionAdvice(namespace string, e *snapshot.PodError) message.Text {
	return message.Private(namespace, message.Format("Run kubectl %s -n %s to see more", strings.Join(e.KubectlArgs(), " "), namespace))
}
