{{- if and (include "lso-exporter.enabled" .) .Values.dashboard.enabled }}
{{- /* One ConfigMap each: together they exceed the size that kubectl apply can record. */}}
{{- range $file, $_ := .Files.Glob "files/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lso-exporter.fullname" $ }}-dashboard{{ $file | trimPrefix "files/lso-exporter" | trimSuffix ".json" }}
  labels:
    {{- mergeOverwrite (deepCopy $.Values.commonLabels) $.Values.dashboard.labels (include "lso-exporter.ownLabels" $ | fromYaml) | toYaml | nindent 4 }}
  {{- with $.Values.dashboard.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{ base $file }}: |
    {{- $.Files.Get $file | trimSuffix "\n" | nindent 4 }}
{{- end }}
{{- end }}
