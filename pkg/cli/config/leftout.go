package config

import (
	"regexp"

	"sigs.k8s.io/yaml"
)

// bareWebhook matches a key without a value. That is null too, but is usually what remains when the fields below it are deleted.
var bareWebhook = regexp.MustCompile(`(?m)^["']?webhook["']?\s*:\s*(#.*)?$`)

// LeftOut returns a warning for each setting that the chart wants to be turned on or off explicitly, as its template capmgr.leftOut does.
// data is a valid configuration, or values of the chart. These are not errors, because observers and simulations need neither setting.
func LeftOut(data []byte) (warnings []string) {
	var values struct {
		ObserveOnly bool `json:"observeOnly"`
	}
	var fields map[string]any
	text, err := configurationIn(data)
	if err != nil || yaml.Unmarshal(text, &fields) != nil || yaml.Unmarshal(data, &values) != nil || values.ObserveOnly {
		return nil
	}
	if webhook, isSet := fields["webhook"]; !isSet || webhook == nil && bareWebhook.Match(text) {
		warnings = append(warnings, "the chart refuses a configuration without webhook. Add `webhook: {}`, or `webhook: null` to turn it off")
	}
	if fields["defaultQueue"] == nil {
		warnings = append(warnings, "the chart refuses a configuration without defaultQueue. "+
			"Add `defaultQueue: default`, or `defaultQueue: \"\"` to turn it off")
	}
	return warnings
}
