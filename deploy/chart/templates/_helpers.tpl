{{- define "capmgr.labels" -}}
app.kubernetes.io/name: capmgr
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}

{{- define "capmgr.agentLabels" -}}
app.kubernetes.io/name: capmgr-agent
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}

{{- define "capmgr.image" -}}
{{ .Values.image.repository }}{{ with .Values.image.digest }}@{{ . }}{{ else }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ end }}
{{- end }}

{{- /*
The configuration file. It keeps its text unless it has overrides, needs the namespace of the release, or is for an observer.
An observer has no webhook, so the templates that ask for this field make nothing for it.
*/}}
{{- define "capmgr.config" -}}
{{- $file := fromYaml .Values.config }}
{{- with $file.Error }}{{ fail (printf "config is not valid YAML: %s" .) }}{{ end }}
{{- $config := mergeOverwrite (deepCopy $file) (deepCopy (.Values.configOverrides | default dict)) }}
{{- $election := $config.leaderElection | default dict }}
{{- if ne ($election.namespace | default .Release.Namespace) .Release.Namespace }}
{{- fail (printf "leaderElection.namespace in config is %s, and the release is in %s: remove the field"
    $election.namespace .Release.Namespace) }}
{{- end }}
{{- if ne .Release.Namespace "capmgr-system" }}
{{- $_ := set $config "leaderElection" (set $election "namespace" .Release.Namespace) }}
{{- end }}
{{- if .Values.observeOnly }}{{ $_ := unset $config "webhook" }}{{ end }}
{{- if deepEqual $config $file }}{{ .Values.config }}{{ else }}{{ toYaml $config }}{{ end }}
{{- end }}

{{- /* Not empty unless policies.enabled is false, or capmgr only observes. */}}
{{- define "capmgr.hasPolicies" -}}
{{- if and (not .Values.observeOnly) (ne (toString .Values.policies.enabled) "false") }}true{{ end }}
{{- end }}

{{- /*
Not empty if the rules for teams are enforced only because the cluster enforces them already. Earlier charts enforced
them by default, so the values of such a release do not say that they are. `lookup` finds nothing in `helm template`.
*/}}
{{- define "capmgr.keepsEnforcing" -}}
{{- if and (kindIs "invalid" .Values.policies.enforce) (kindIs "invalid" .Values.policies.enabled) }}
{{- range list "capmgr-queues" "capmgr-gpu-pods" }}
{{- $binding := lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" . }}
{{- if has "Deny" (dig "spec" "validationActions" list $binding) }}true{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Not empty if the rules for teams are enforced. `policies.enabled: true` is the former way to ask for that. */}}
{{- define "capmgr.enforces" -}}
{{- if or .Values.policies.enforce .Values.policies.enabled (include "capmgr.keepsEnforcing" .) }}true{{ end }}
{{- end }}

{{- /*
What follows from a violation of the rules for teams. deploy/upgrade.sh reads the comments that this template and the
next one write, to enforce the rules in deploy/capmgr.yaml without Helm.
*/}}
{{- define "capmgr.violations" -}}
{{- if include "capmgr.enforces" . }}[Deny]{{ else }}[Warn, Audit] # [Deny] if the rules are enforced{{ end }}
{{- end }}

{{- /* An expression that fails denies nothing either if violations do not. */}}
{{- define "capmgr.failurePolicy" -}}
{{- if include "capmgr.enforces" . }}Fail{{ else }}Ignore # Fail if the rules are enforced{{ end }}
{{- end }}

{{- define "capmgr.securityContext" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities:
  drop: [ALL]
{{- end }}

{{- define "capmgr.podSecurityContext" -}}
runAsNonRoot: true
runAsUser: 65532
runAsGroup: 65532
fsGroup: 65532
seccompProfile:
  type: RuntimeDefault
{{- end }}
