package v1alpha1

import (
	"cmp"
	"slices"
)

// formerKeys maps each renamed annotation to the key that it had in earlier versions.
var formerKeys = map[string]string{
	AddedAnnotationsAnnotation: HoldsAnnotation,
	AdmissionAnnotation:        HoldAnnotation,
	CapacityRequestAnnotation:  IntentAnnotation,
	FieldConflictAnnotation:    ContentionAnnotation,
	IdleTimeoutAnnotation:      IdleAfterAnnotation,
	MinimumWhenBoundAnnotation: BoundMinimumAnnotation,
	StatusAnnotation:           VerdictAnnotation,
}

// renamedValues maps the former values of each annotation to the current ones.
var renamedValues = map[string]map[string]string{
	HoldAnnotation:       {HoldSuspend: AdmissionSuspendUntilAdmitted, HoldNever: AdmissionImmediate},
	SuspensionAnnotation: {"until-granted": "until-admitted"},
}

// FormerKey returns the key that an annotation had in earlier versions, or "" if it was never renamed.
func FormerKey(key string) string { return formerKeys[key] }

// KeyIn returns the key under which an object has an annotation. This is the current key, unless only the former key is
// set.
func KeyIn(annotations map[string]string, key string) string {
	if former := formerKeys[key]; annotations[key] == "" && annotations[former] != "" {
		return former
	}
	return key
}

// Annotation returns the value of an annotation in its current form, even if it was written for an earlier version.
func Annotation(annotations map[string]string, key string) string {
	key = KeyIn(annotations, key)
	return cmp.Or(renamedValues[key][annotations[key]], annotations[key])
}

// SetLaunchFailure sets the launch failure under both its current and its former field name.
func (s *NodeStatus) SetLaunchFailure(f *LaunchFailure) { s.LaunchFailure, s.Refusal = f, f }

// WithCurrentFields returns the request itself, unless an earlier version wrote its status. In that case, it returns a
// copy in which the current fields are filled in.
func (r *CapacityRequest) WithCurrentFields() *CapacityRequest {
	isFormer := func(s NodeStatus) bool { return s.LaunchFailure == nil && s.Refusal != nil }
	if !slices.ContainsFunc(r.Status.Nodes, isFormer) {
		return r
	}
	current := r.DeepCopy()
	for k, s := range current.Status.Nodes {
		current.Status.Nodes[k].LaunchFailure = cmp.Or(s.LaunchFailure, s.Refusal)
	}
	return current
}

// moveFormerFields moves values from deprecated fields to their replacements, so that no other code has to know the
// former names.
func moveFormerFields(c *Config) {
	move(&c.ObserveInterval, &c.CloudPollInterval)
	move(&c.Ray.AskHeads, &c.Ray.QueryHeads)
	s := &c.Scheduling
	move(&s.MaxVictims, &s.MaxEvictionsPerCycle)
	move(&s.DecisionBudget, &s.CycleTimeout)
	if s.ConsolidateAbove != nil {
		s.Consolidation, s.ConsolidateAbove = &Consolidation{MinNodeHourlyCost: *s.ConsolidateAbove}, nil
	}
	for k := range c.NodeGroups {
		g := &c.NodeGroups[k]
		move(&g.IdleAfter, &g.ScaleDownAfterIdle)
		move(&g.Signal, &g.UnschedulablePods)
		if g.Provider == ProviderSignal {
			g.Provider = ProviderUnschedulablePods
		}
	}
	for name, q := range c.Queues {
		if q.Hold != "" {
			q.Admission, q.Hold = cmp.Or(renamedValues[HoldAnnotation][q.Hold], q.Hold), ""
			c.Queues[name] = q
		}
	}
	for _, s := range allScalings(c) {
		move(&s.PreferScaleUpFor, &s.PreemptionDelay)
		if s.Ladder != nil {
			s.NodeGroups, s.Ladder = s.Ladder, nil
		}
	}
}

func move[T any](from, to **T) {
	if *from != nil {
		*to, *from = *from, nil
	}
}

// setFormerFields copies values back to the deprecated fields, for programs that still read them.
func setFormerFields(c *Config) {
	c.ObserveInterval, c.Ray.AskHeads = c.CloudPollInterval, c.Ray.QueryHeads
	s := &c.Scheduling
	s.MaxVictims, s.DecisionBudget = s.MaxEvictionsPerCycle, s.CycleTimeout
	if s.Consolidation != nil {
		s.ConsolidateAbove = &s.Consolidation.MinNodeHourlyCost
	}
	for k := range c.NodeGroups {
		g := &c.NodeGroups[k]
		g.IdleAfter, g.Signal = g.ScaleDownAfterIdle, g.UnschedulablePods
	}
	for name, q := range c.Queues {
		for former, current := range renamedValues[HoldAnnotation] {
			if q.Admission == current {
				q.Hold = former
			}
		}
		c.Queues[name] = q
	}
	for _, s := range allScalings(c) {
		s.Ladder, s.PreferScaleUpFor = s.NodeGroups, s.PreemptionDelay
	}
}

func allScalings(c *Config) []*Scaling {
	all := []*Scaling{c.Defaults.Scaling}
	for _, q := range c.Queues {
		all = append(all, q.Scaling)
	}
	return slices.DeleteFunc(all, func(s *Scaling) bool { return s == nil })
}
