{{- if and (include "lso-exporter.enabled" .) .Values.dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lso-exporter.fullname" . }}-dashboard
  labels:
    {{- mergeOverwrite (deepCopy .Values.commonLabels) .Values.dashboard.labels (include "lso-exporter.ownLabels" . | fromYaml) | toYaml | nindent 4 }}
  {{- with .Values.dashboard.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  lso-exporter.json: |
    {{- .Files.Get "files/lso-exporter.json" | trimSuffix "\n" | nindent 4 }}
{{- end }}
