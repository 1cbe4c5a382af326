{{- $monitor := .Values.monitor }}
{{- if and (include "lso-exporter.runs" .) (ne $monitor.kind "none") }}
apiVersion: monitoring.coreos.com/v1
kind: {{ $monitor.kind }}
metadata:
  name: {{ include "lso-exporter.fullname" . }}
  labels:
    {{- mergeOverwrite (deepCopy .Values.commonLabels) $monitor.labels (include "lso-exporter.ownLabels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "lso-exporter.selectorLabels" . | nindent 6 }}
  {{ ternary "podMetricsEndpoints" "endpoints" (eq $monitor.kind "PodMonitor") }}:
    - port: metrics
      {{- include "lso-exporter.endpoint" (dict "monitor" $monitor "config" .Values.config) | nindent 6 }}
      {{- if .Values.web.https }}
      scheme: https
      {{- end }}
{{- end }}
{{- if and (include "lso-exporter.enabled" .) $monitor.sidecars }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "lso-exporter.fullname" . }}-sidecars
  labels:
    {{- mergeOverwrite (deepCopy .Values.commonLabels) $monitor.labels (include "lso-exporter.ownLabels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  # Sidecars are recognized by the name of their port, so their pods need no label.
  namespaceSelector:
    any: true
  selector: {}
  podMetricsEndpoints:
    - {{ include "lso-exporter.sidecarEndpoint" (dict "monitor" $monitor "config" dict) | indent 6 | trim }}
{{- end }}
