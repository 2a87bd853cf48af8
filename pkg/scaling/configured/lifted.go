package configured

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// LiftedDefaults returns a warning if the scaling section of a queue sets only preferences, and thereby lifts the default limits. It returns
// "" otherwise. A section that is empty has no other purpose than to lift them.
func LiftedDefaults(config *v1alpha1.Config, queue string) string {
	own, defaults := config.Queues[queue].Scaling, config.Defaults.Scaling
	if own == nil || defaults == nil || len(limitsIn(own)) > 0 || len(limitsIn(defaults)) == 0 {
		return ""
	}
	preferences := fieldsSet(map[string]bool{
		"minGPUs": own.MinGPUs > 0, "nodeGroups": len(own.NodeGroups) > 0, "spotPolicy": own.SpotPolicy != "",
		"preemptionDelay": own.PreemptionDelay != nil,
	})
	if len(preferences) == 0 {
		return ""
	}
	return fmt.Sprintf("queues.%s.scaling sets only %s, but it replaces all of defaults.scaling, which lifts the default %s",
		queue, strings.Join(preferences, " and "), strings.Join(limitsIn(defaults), " and "))
}

// LiftedDefaultsRemedy goes with the warning of LiftedDefaults.
const LiftedDefaultsRemedy = "Repeat the limits in that section"

// AllLiftedDefaults returns the warnings of LiftedDefaults for all queues, each with its remedy.
func AllLiftedDefaults(config *v1alpha1.Config) (warnings []string) {
	for _, queue := range slices.Sorted(maps.Keys(config.Queues)) {
		if warning := LiftedDefaults(config, queue); warning != "" {
			warnings = append(warnings, warning+". "+LiftedDefaultsRemedy)
		}
	}
	return warnings
}

func limitsIn(s *v1alpha1.Scaling) []string { return limits.FieldsOf(new(purchaseLimits(s))) }

func fieldsSet(isSet map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(isSet)), func(field string) bool { return !isSet[field] })
}
