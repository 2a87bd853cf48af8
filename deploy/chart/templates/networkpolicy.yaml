{{- if .Values.networkPolicy.enabled }}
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
  {{- range (include "capmgr.needs" . | fromJson).webhookPorts }}
  - ports:
    - {protocol: TCP, port: {{ . }}}
  {{- end }}
  - from:
    - namespaceSelector:
        matchLabels: {{- toYaml .Values.networkPolicy.metricsFrom | nindent 10 }}
    ports:
    - {protocol: TCP, port: 8443}
{{- end }}
