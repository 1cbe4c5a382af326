{{- if and (include "lso-exporter.enabled" .) .Values.dashboard.enabled }}
{{- $label := .Values.config.cluster_label | default "cluster" }}
{{- $published := (get (include "lso-exporter.settings" . | fromYaml) "alerts.runbooks").default }}
{{- $runbooks := (.Values.config.alerts).runbooks | default $published | toRawJson | trimAll `"` }}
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
      {{- $line := . }}
      {{- /* As dashboards.WithClusterLabel does, but never in a link to the manual. */}}
      {{- if and (contains "cluster" .) (not (regexMatch `^ *"(title|description)":|https://` .)) }}
        {{- $line = regexReplaceAllLiteral `\bcluster\b` . $label }}
      {{- end }}
      {{- replace $published $runbooks $line | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
