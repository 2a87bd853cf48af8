package fakekarpenter

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// SimpleCloud is a Cloud whose instances register after a minute, and are gone half a minute after their termination.
type SimpleCloud struct {
	// Refuse returns the error of a launch, or nil to let it succeed. Refuse itself may be nil too.
	Refuse func(c *Claim) error
	// BlocksDrains stands for a PodDisruptionBudget, or for a pod that must not be disrupted, on every node.
	BlocksDrains bool

	launched, terminated map[string]time.Time
}

// Launch launches an instance in the zone of the NodeClaim.
func (s *SimpleCloud) Launch(c *Claim) (string, error) {
	if s.Refuse != nil {
		if err := s.Refuse(c); err != nil {
			return "", err
		}
	}
	if s.launched == nil {
		s.launched, s.terminated = map[string]time.Time{}, map[string]time.Time{}
	}
	id := fmt.Sprintf("aws:///%s/i-%04d", c.Required(corev1.LabelTopologyZone), len(s.launched))
	s.launched[id] = time.Now()
	return id, nil
}

// Drain succeeds at once, unless drains are blocked.
func (s *SimpleCloud) Drain(string) bool { return !s.BlocksDrains }

// Terminate terminates an instance, unless that has begun.
func (s *SimpleCloud) Terminate(providerID string) {
	if s.terminated[providerID].IsZero() {
		s.terminated[providerID] = time.Now()
	}
}

// State says whether an instance exists, and whether it has registered.
func (s *SimpleCloud) State(providerID string) (exists, registered bool) {
	end := s.terminated[providerID]
	return end.IsZero() || time.Since(end) < 30*time.Second, time.Since(s.launched[providerID]) >= time.Minute
}

// Launched returns how many instances were ever launched.
func (s *SimpleCloud) Launched() int { return len(s.launched) }
