{{- if (include "capmgr.needs" . | fromJson).webhook }}
apiVersion: v1
kind: Service
metadata:
  name: capmgr-webhook
  namespace: {{ .Release.Namespace }}
  labels: {{- include "capmgr.labels" . | nindent 4 }}
spec:
  selector:
    app.kubernetes.io/name: capmgr
  ports:
  - {name: https, port: 443, targetPort: webhook}
{{- end }}
