{{- if .Values.networkPolicy.enabled }}
{{- $config := include "capmgr.config" . | fromYaml }}
# The webhook is open to all pods, because the API server has no address that a policy could name. The metrics are open
# only to the namespaces in networkPolicy.metricsFrom. Kubelets can always reach the health checks.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: capmgr
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: capmgr
  policyTypes: [Ingress]
  ingress:
  {{- if hasKey $config "webhook" }}
  - ports:
    - {protocol: TCP, port: {{ dig "webhook" "port" 9443 $config }}}
  {{- end }}
  - from:
    - namespaceSelector:
        matchLabels: {{- toYaml .Values.networkPolicy.metricsFrom | nindent 10 }}
    ports:
    - {protocol: TCP, port: 8443}
{{- end }}
