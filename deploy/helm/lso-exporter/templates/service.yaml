{{- if and (include "lso-exporter.runs" .) (or .Values.service.enabled (include "lso-exporter.shards" .) (eq .Values.monitor.kind "ServiceMonitor")) }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "lso-exporter.fullname" . }}
  labels:
    {{- include "lso-exporter.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # Prometheus scrapes each pod, including unready ones, whose metrics give the reason.
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "lso-exporter.selectorLabels" . | nindent 4 }}
  ports:
    - name: metrics
      port: {{ .Values.port }}
      targetPort: metrics
{{- end }}
