{{- /*
A file replaces the whole default configuration, and a configuration without `webhook` or `defaultQueue` lets Ray workloads bypass all
queues. The chart therefore turns these settings off only for an explicit value. pkg/cli/config/leftout.go has the same rule.
*/}}

{{- /* Returns a JSON list of the settings about which neither `config` nor `configOverrides` says anything. */}}
{{- define "capmgr.leftOut" -}}
{{- $config := include "capmgr.config" . | fromYaml }}
{{- $leftOut := list }}
{{- /* A key without a value is null too, but is usually what remains when the fields below it are deleted. */}}
{{- $isBare := and (regexMatch `(?m)^["']?webhook["']?\s*:\s*(#.*)?$` .Values.config) (not (hasKey (.Values.configOverrides | default dict) "webhook")) }}
{{- if or (not (hasKey $config "webhook")) (and $isBare (kindIs "invalid" $config.webhook)) }}{{ $leftOut = append $leftOut "webhook" }}{{ end }}
{{- if kindIs "invalid" $config.defaultQueue }}{{ $leftOut = append $leftOut "defaultQueue" }}{{ end }}
{{- toJson (ternary list $leftOut .Values.observeOnly) }}
{{- end }}

{{- /* Fails if a setting is left out, unless capmgr already schedules without it. `helm template` cannot see that. */}}
{{- define "capmgr.refuseLeftOut" -}}
{{- $choices := dict
  "webhook" "config has no webhook, so Ray pods would bypass all queues: add `webhook: {}`, or `webhook: null` to turn it off"
  "defaultQueue" "config has no defaultQueue, so Ray pods without a queue label would bypass all queues: add `defaultQueue: default`, or `defaultQueue: \"\"` to turn it off" }}
{{- $errors := list }}
{{- range include "capmgr.leftOut" . | fromJsonArray }}
{{- $installed := dig "data" "config.yaml" "" (lookup "v1" "ConfigMap" $.Release.Namespace "capmgr-config") }}
{{- $deployment := lookup "apps/v1" "Deployment" $.Release.Namespace "capmgr" }}
{{- $schedules := and $installed $deployment (not (contains "--observe-only" (toJson $deployment.spec))) }}
{{- $value := get (fromYaml $installed) . }}
{{- if or (not $schedules) $value (kindIs "map" $value) }}{{ $errors = append $errors (get $choices .) }}{{ end }}
{{- end }}
{{- with $errors }}{{ fail (join "\n" .) }}{{ end }}
{{- end }}
