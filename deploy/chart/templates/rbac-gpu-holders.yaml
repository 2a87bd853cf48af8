{{- if not .Values.observeOnly }}
# capmgr creates holder pods, which obtain the shared GPUs from the kubelets. Anyone who can create pods can use every
# ServiceAccount and Secret in their namespace, so an admission policy restricts capmgr to these pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: capmgr-gpu-holders
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [pods]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: capmgr-gpu-holders
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: capmgr-gpu-holders
subjects:
- kind: ServiceAccount
  name: capmgr
  namespace: {{ .Release.Namespace }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: capmgr-gpu-holders
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE]}
  matchConditions:
  - name: by-capmgr
    expression: "request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:capmgr'"
  # The old pods keep their image during a rollout, so any tag or digest from the same repository is allowed.
  variables:
  - name: repository
    expression: "'^([^@]*/)?[^/:@]+'"
  - name: repositories
    expression: >-
      {{ append (include "capmgr.running" . | fromJson).images (include "capmgr.image" .) | uniq | sortAlpha | toJson }}.map(image, image.find(variables.repository))
  validations:
  - expression: >-
      object.spec.?serviceAccountName.orValue('default') == 'default' && !object.spec.?automountServiceAccountToken.orValue(true) &&
      !has(object.spec.volumes) && !object.spec.?hostNetwork.orValue(false) && !object.spec.?hostPID.orValue(false) &&
      (object.spec.containers + object.spec.?initContainers.orValue([])).all(c,
        c.image.find(variables.repository) in variables.repositories && !has(c.command) && c.?args[?0].orValue('') == 'gpu-holder' &&
        !has(c.env) && !has(c.envFrom) && !c.?securityContext.?privileged.orValue(false))
    reason: Forbidden
    message: capmgr creates only pods that hold shared GPUs
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: capmgr-gpu-holders
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-gpu-holders
  validationActions: [Deny]
{{- end }}
