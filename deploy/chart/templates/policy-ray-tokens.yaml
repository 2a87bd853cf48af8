{{- if and (not .Values.observeOnly) (semverCompare ">=1.36-0" .Capabilities.KubeVersion.Version) }}
# The head of a RayCluster with token authentication responds only to clients that have its token, which KubeRay keeps
# in a Secret. capmgr has no permission to read Secrets. Instead, it sends an empty patch for the RayCluster as a dry
# run, and this policy makes the API server add the token to the response.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: capmgr-ray-tokens
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  failurePolicy: Ignore # Without the token, capmgr does not query the head. Nothing else is affected.
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - {apiGroups: [ray.io], apiVersions: [v1], resources: [rayclusters], operations: [UPDATE]}
  paramKind: {apiVersion: v1, kind: Secret}
  matchConditions:
  - name: dry-run-of-capmgr
    expression: >-
      request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:capmgr' && request.?dryRun.orValue(false)
  - name: in-a-queue-of-capmgr
    expression: "'capmgr.io/scheduling-status' in oldObject.metadata.?annotations.orValue({})"
  - name: secret-of-kuberay
    expression: >-
      'auth_token' in params.?data.orValue({}) &&
      params.metadata.?ownerReferences.orValue([]).exists(o, o.?controller.orValue(false) && o.uid == oldObject.metadata.uid)
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: >-
        [JSONPatch{op: 'add', path: '/metadata/annotations/' + jsonpatch.escapeKey('capmgr.io/ray-token'), value: params.data.auth_token}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: capmgr-ray-tokens
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  policyName: capmgr-ray-tokens
  paramRef: # The parameter is looked up in the namespace of the RayCluster.
    selector:
      matchExpressions:
      - {key: ray.io/cluster, operator: Exists}
    parameterNotFoundAction: Allow
{{- end }}
