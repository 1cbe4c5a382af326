{{- if and (include "lso-exporter.enabled" .) .Values.dashboard.enabled }}
{{- $label := .Values.config.cluster_label | default "cluster" }}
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
    {{- range $.Files.Get $file | trimSuffix "\n" | splitList "\n" }}
      {{- /* As dashboards.WithClusterLabel does. */}}
      {{- if and (contains "cluster" .) (not (regexMatch `^ *"(title|description)":` .)) }}
        {{- regexReplaceAllLiteral `\bcluster\b` . $label | nindent 4 }}
      {{- else }}
        {{- nindent 4 . }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
