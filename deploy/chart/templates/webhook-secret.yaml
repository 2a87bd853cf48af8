{{- if (include "capmgr.needs" . | fromJson).webhook }}
# The Job capmgr-certificate writes the certificate to this Secret. It has no permission to create Secrets.
apiVersion: v1
kind: Secret
metadata:
  name: capmgr-webhook
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
type: Opaque
{{- end }}
