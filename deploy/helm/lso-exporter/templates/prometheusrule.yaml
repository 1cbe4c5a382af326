{{- include "lso-exporter.checkSidecarThresholds" . }}
{{- if and .Values.rules.test (not .Values.rules.enabled) }}
  {{- fail "rules.test needs rules.enabled, because it tests the way that those rules take" }}
{{- end }}
{{- if and (include "lso-exporter.enabled" .) .Values.rules.enabled }}
{{- $spec := or .Values.rules.file (include "lso-exporter.rules" .) | fromYaml }}
{{- if not (hasKey $spec "groups") }}
  {{- fail "rules.file is not a Prometheus rule file: pass its content with --set-file" }}
{{- end }}
{{- if .Values.rules.test }}
  {{- $test := first (.Files.Get "files/test.rules.yml" | fromYaml).groups }}
  {{- range $test.rules }}
    {{- /* Long enough for the Operator, the first scrape and group_wait. */}}
    {{- $_ := set . "expr" (printf "(%s) and on () vector(time()) < %s" .expr (now | dateModify "15m" | unixEpoch)) }}
  {{- end }}
  {{- $_ := set $spec "groups" (append $spec.groups $test) }}
{{- end }}
{{- $labels := deepCopy (.Values.rules.alertLabels | default dict) }}
{{- /* These labels tell alerts apart or route them, so an alert's own value wins. */}}
{{- range $name, $value := pick $labels "application" "team" "group" "topic" "partition" "broker" "objective" "job" "instance" "shard" }}
  {{- $_ := set $labels $name (printf "{{if $labels.%s}}{{$labels.%s}}{{else}}%v{{end}}" $name $name $value) }}
{{- end }}
{{- if and (.Values.alertmanager).enabled (not (.Values.alertmanager).keepNamespace) }}
  {{- $_ := set $labels "namespace" .Release.Namespace }}
{{- end }}
{{- range $spec.groups }}
  {{- range .rules }}
    {{- if .alert }}
      {{- $_ := set . "labels" (mergeOverwrite (.labels | default dict) $labels) }}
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
