{{- $needs := include "capmgr.needs" . | fromJson }}
{{- if $needs.webhook }}
{{- $others := list .Release.Namespace "kube-system" "kube-node-lease" "kube-public" }}
# The Job capmgr-certificate adds the caBundle. If the webhook is not available, objects are created without its
# changes, except for pods that only capmgr can schedule.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: capmgr
  labels: {{- include "capmgr.labels" . | nindent 4 }}
webhooks:
- name: pods.capmgr.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 2
  reinvocationPolicy: Never
  clientConfig:
    service: {namespace: {{ .Release.Namespace }}, name: capmgr-webhook, path: /pods}
  namespaceSelector: &ray
    matchExpressions:
    - {key: kubernetes.io/metadata.name, operator: NotIn, values: {{ toJson $others }}}
    {{- if not $needs.allNamespaces }}
    - {key: kubernetes.io/metadata.name, operator: In, values: {{ toJson $needs.rayNamespaces }}}
    {{- end }}
  objectSelector:
    matchLabels: {ray.io/is-ray-node: "yes"}
  rules:
  - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
{{- if $needs.queueLabel }}
# This comes before the webhooks for shared GPUs, which select pods by the scheduler name that it sets.
- name: queue-label.capmgr.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 5
  reinvocationPolicy: Never
  clientConfig:
    service: {namespace: {{ .Release.Namespace }}, name: capmgr-webhook, path: /queue-label}
  namespaceSelector:
    matchExpressions:
    - {key: kubernetes.io/metadata.name, operator: NotIn, values: {{ toJson $others }}}
  matchConditions:
  - name: names-no-scheduler
    expression: "object.spec.?schedulerName.orValue('') in ['', 'default-scheduler']"
  rules:
  - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
{{- end }}
# A pod that uses a fraction of a GPU could access all GPUs on its node unless this webhook changes it, so capmgr does
# not schedule it without these changes. Its controller creates it again once the webhook is available.
- name: shared-gpus.capmgr.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Fail
  timeoutSeconds: 2
  reinvocationPolicy: Never
  clientConfig: &shared-gpus
    service: {namespace: {{ .Release.Namespace }}, name: capmgr-webhook, path: /shared-gpus}
  namespaceSelector: &namespaces
    matchExpressions:
    - {key: kubernetes.io/metadata.name, operator: NotIn, values: {{ toJson $others }}}
  matchConditions:
  - &uses-a-part-of-a-gpu
    name: uses-a-part-of-a-gpu
    expression: >-
      object.metadata.?annotations.orValue({}).exists(key, key in ['gpu-fraction', 'gpu-memory', 'gpu-fraction-num-devices'] ||
      key.startsWith('nvidia.com/container.') && (key.endsWith('.gpu-memory.request') || key.endsWith('.gpu-memory.limit')))
  - name: for-capmgr
    expression: >-
      object.spec.?schedulerName.orValue('') in {{ toJson (without $needs.schedulers "kai-scheduler") }}
  rules: &pods
  - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
# If KAI Scheduler also runs in the cluster, these pods belong to it.
- name: kai-shared-gpus.capmgr.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: {{ include "capmgr.failurePolicy" . }}
  timeoutSeconds: 2
  reinvocationPolicy: Never
  clientConfig: *shared-gpus
  namespaceSelector: *namespaces
  matchConditions:
  - *uses-a-part-of-a-gpu
  - name: for-kai-scheduler
    expression: "object.spec.?schedulerName.orValue('') == 'kai-scheduler'"
  rules: *pods
- name: jobs.capmgr.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 2
  reinvocationPolicy: Never
  clientConfig:
    service: {namespace: {{ .Release.Namespace }}, name: capmgr-webhook, path: /jobs}
  namespaceSelector: *ray
  objectSelector:
    matchLabels: {app.kubernetes.io/created-by: kuberay-operator, ray.io/originated-from-crd: RayJob}
  rules:
  - {apiGroups: [batch], apiVersions: [v1], resources: [jobs], operations: [CREATE], scope: Namespaced}
- name: rayjobs.capmgr.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 2
  reinvocationPolicy: Never
  clientConfig:
    service: {namespace: {{ .Release.Namespace }}, name: capmgr-webhook, path: /rayjobs}
  namespaceSelector: *ray
  rules:
  - {apiGroups: [ray.io], apiVersions: [v1], resources: [rayjobs], operations: [CREATE], scope: Namespaced}
# Applying the same manifest again leaves the worker groups at the sizes that capmgr has given them.
- name: rayclusters.capmgr.io
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 2
  reinvocationPolicy: Never
  clientConfig:
    service: {namespace: {{ .Release.Namespace }}, name: capmgr-webhook, path: /rayclusters}
  namespaceSelector: *namespaces
  matchConditions:
  - name: has-desired-sizes
    expression: >-
      object.metadata.?annotations.orValue({}).exists(key, key in ['capmgr.io/desired-replicas', 'capmgr.io/desired-max-replicas'])
  - name: not-by-capmgr
    expression: "request.userInfo.username != 'system:serviceaccount:{{ .Release.Namespace }}:capmgr'"
  rules:
  - {apiGroups: [ray.io], apiVersions: [v1], resources: [rayclusters], operations: [UPDATE], scope: Namespaced}
{{- end }}
