{{- if and (include "lso-exporter.enabled" .) .Values.rules.enabled }}
{{- $spec := or .Values.rules.file (include "lso-exporter.rules" .) | fromYaml }}
{{- if not (hasKey $spec "groups") }}
  {{- fail "rules.file is not a Prometheus rule file: pass its content with --set-file" }}
{{- end }}
{{- range $spec.groups }}
  {{- range .rules }}
    {{- if .alert }}
      {{- $_ := set . "labels" (mergeOverwrite (.labels | default dict) ($.Values.rules.alertLabels | default dict)) }}
    {{- end }}
  {{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "lso-exporter.fullname" . }}
  labels:
    {{- mergeOverwrite (deepCopy .Values.commonLabels) .Values.rules.labels (include "lso-exporter.ownLabels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
