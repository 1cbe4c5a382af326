{{/*
The rules that `lso-exporter rules` prints for config.alerts, as JSON. Package alerting
generates files/rules.template.yml, and this template only fills in names and numbers.
The placeholders are described in test/deploy/rules_test.go.
*/}}
{{- define "lso-exporter.rules" -}}
{{- $c := include "lso-exporter.ruleSettings" . | fromJson -}}
{{- /* See staleMargin in package alerting. */ -}}
{{- $staleMargin := "0" -}}
{{- if eq (include "lso-exporter.millis" (get $c "alerts.exporter_stale")) "0" -}}
  {{- $staleMargin = "120" -}}
  {{- $_ := set $c "alerts.exporter_stale" (print $staleMargin "s") -}}
{{- end -}}
{{- $rules := .Files.Get "files/rules.template.yml" | fromYaml -}}
{{- $grafana := get $c "alerts.grafana_url" | default "" | trimSuffix "/" -}}
{{- /* The address may be a dashboard's; see grafanaBase in package alerting. */ -}}
{{- $grafana = regexReplaceAll `^([^/]+//[^/]+(?:/.*)?)/d/[^/]+(?:/[^/]+)?$` $grafana "$1" -}}
{{- range $rules.groups -}}
  {{- range .rules -}}
    {{- if and .annotations (not $grafana) -}}
      {{- $_ := unset .annotations "dashboard_url" -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $text := include "lso-exporter.fillDurations" (list (toJson $rules) $c) -}}
{{- $text = replace "__stale_margin__" $staleMargin $text -}}
{{- $text = replace "__cluster__" (get $c "cluster_label") $text -}}
{{- $text = regexReplaceAll `,"(for|keep_firing_for)":"0s"` $text "" -}}
{{- $text = replace "__grafana__" (toJson $grafana | trimPrefix `"` | trimSuffix `"`) $text -}}
{{- replace "__runbooks__" (get $c "alerts.runbooks" | toJson | trimPrefix `"` | trimSuffix `"`) $text -}}
{{- end -}}

{{/* The effective settings. Fails if the rules cannot follow one of their own. */}}
{{- define "lso-exporter.ruleSettings" -}}
{{- $c := include "lso-exporter.effective" .Values.config | fromJson -}}
{{- with regexFind `\S.*` (include "lso-exporter.valueFaults" $c) }}{{ fail (print "config: " .) }}{{ end -}}
{{- range $key := list "exporter_down" "exporter_incomplete" "exporter_reload" "exporter_stale" "keep_firing" "runbooks" "grafana_url" -}}
  {{- range $name, $instance := $.Values.instances -}}
    {{- if hasKey ((($instance).config).alerts | default dict) $key -}}
      {{- fail (printf "instances.%s.config.alerts.%s: the rules apply to all instances: move it to config.alerts" $name $key) -}}
    {{- end -}}
  {{- end -}}
  {{- range $.Values.config.clusters -}}
    {{- if hasKey (.alerts | default dict) $key -}}
      {{- fail (printf "config.clusters: the rules apply to all clusters: move alerts.%s to config.alerts, or use rules.file" $key) -}}
    {{- end -}}
  {{- end -}}
  {{- if contains "${" (get $c (print "alerts." $key) | toString) -}}
    {{- fail (printf "rules.enabled: Helm cannot expand ${NAME} in config.alerts.%s: write the value" $key) -}}
  {{- end -}}
{{- end -}}
{{- toJson $c -}}
{{- end -}}

{{/*
Fails if config has a threshold on Kafka, and the release serves sidecars. Neither the rules nor
the sidecars get that threshold, so it would be lost unnoticed.
*/}}
{{- define "lso-exporter.checkSidecarThresholds" -}}
{{- $servesSidecars := or (not (include "lso-exporter.runs" .)) .Values.monitor.sidecars -}}
{{- if and (include "lso-exporter.enabled" .) $servesSidecars (not .Values.sidecarsHaveThresholds) -}}
  {{- $c := include "lso-exporter.effective" .Values.config | fromJson -}}
  {{- $changed := list -}}
  {{- range $key, $setting := include "lso-exporter.settings" . | fromYaml -}}
    {{- $values := list (get $c $key) $setting.default -}}
    {{- if eq $setting.kind "duration" -}}
      {{- $values = list (include "lso-exporter.millis" (first $values)) (include "lso-exporter.millis" (last $values)) -}}
    {{- end -}}
    {{- if and $setting.exporterOnly (not (deepEqual (first $values) (last $values))) -}}
      {{- $changed = append $changed $key -}}
    {{- end -}}
  {{- end -}}
  {{- with $changed -}}
    {{- fail (printf "config: %s would not apply to sidecars, because the rules have no thresholds on Kafka: copy the settings into the config of each sidecar that needs them, then set sidecarsHaveThresholds=true" (join ", " .)) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Replaces the duration placeholders. Takes a list: the text and the settings. */}}
{{- define "lso-exporter.fillDurations" -}}
{{- $text := first . -}}
{{- range regexFindAll `__(duration|seconds)/[a-z_.]+(/\d+){3}__` $text -1 | uniq -}}
  {{- $part := trimAll "_" . | split "/" -}}
  {{- $millis := include "lso-exporter.millis" (get (last $) $part._1) -}}
  {{- $millis = div (mul $millis $part._2) 100 | max $part._3 -}}
  {{- with int64 $part._4 }}{{ $millis = min $millis . }}{{ end -}}
  {{- $text = replace . (eq $part._0 "duration" | ternary (include "lso-exporter.duration" $millis) (divf $millis 1000 | toJson)) $text -}}
{{- end -}}
{{- $text -}}
{{- end -}}
