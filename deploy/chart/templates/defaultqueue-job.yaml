{{- if and (not .Values.observeOnly) .Values.defaultQueue .Values.defaultQueueJob }}
# This Job creates the Queue `default`, without limits, unless it has done so before. A Job is needed because kubectl cannot
# create a custom resource in the same command as its definition.
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so each version gets a Job with a different name.
  name: capmgr-default-queue-{{ include "capmgr.jobSettings" . | sha256sum | trunc 8 }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  backoffLimit: 10
  {{- with .Values.jobTTLSeconds }}
  ttlSecondsAfterFinished: {{ int . }}
  {{- end }}
  template:
    metadata: {{- include "capmgr.podMetadata" (dict "root" $ "name" "capmgr-default-queue") | nindent 6 }}
    spec:
      serviceAccountName: capmgr-default-queue
      restartPolicy: OnFailure
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 6 }}
      {{- end }}
      securityContext: {{- include "capmgr.podSecurityContext" . | nindent 8 }}
      containers:
      - name: create
        image: {{ include "capmgr.image" . }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args: ["default-queue", "--manager-namespace={{ .Release.Namespace }}"]
        resources:
          requests: {cpu: 50m, memory: 64Mi}
          limits: {memory: 256Mi}
        securityContext: {{- include "capmgr.securityContext" . | nindent 10 }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 6 }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: capmgr-default-queue
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: [capmgr-default-queue]
  verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: capmgr-default-queue
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: capmgr-default-queue
subjects:
- kind: ServiceAccount
  name: capmgr-default-queue
  namespace: {{ .Release.Namespace }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: capmgr-default-queue
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: capmgr-default-queue
  labels: {{- include "capmgr.labels" . | nindent 4 }}
rules:
- apiGroups: [scheduling.run.ai]
  resources: [queues]
  verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: capmgr-default-queue
  labels: {{- include "capmgr.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: capmgr-default-queue
subjects:
- kind: ServiceAccount
  name: capmgr-default-queue
  namespace: {{ .Release.Namespace }}
{{- end }}
{{- if and .Values.defaultQueue .Values.defaultQueueJob }}
---
# The Job records here that it has run, so that a later one does not bring back a Queue that was deleted on purpose.
apiVersion: v1
kind: ConfigMap
metadata:
  name: capmgr-default-queue
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
{{- end }}
