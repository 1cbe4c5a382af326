{{/*
The rules that `lso-exporter rules` prints for config.alerts, as JSON. Package alerting
generates both files. files/rules.template.yml has the rules, and files/rules.overrides.yml
the line that each setting other than its default adds. This template only fills in
names and numbers. The placeholders are described in test/deploy/rules_test.go.
*/}}
{{- define "lso-exporter.rules" -}}
{{- $c := include "lso-exporter.thresholds" . | fromJson -}}
{{- $overrides := .Files.Get "files/rules.overrides.yml" | fromYaml -}}
{{- $objectives := include "lso-exporter.objectives" (list $overrides.objectives $c) | fromJson -}}
{{- $lines := include "lso-exporter.thresholdLines" (list $overrides.thresholds $c) | fromJson -}}
{{- $added := concat $lines.remove $objectives.remove $lines.add $objectives.add -}}
{{- $rules := .Files.Get "files/rules.template.yml" | fromYaml -}}
{{- $grafana := get $c "alerts.grafana_url" | default "" | trimSuffix "/" -}}
{{- /* The address may be a dashboard's; see grafanaBase in package alerting. */ -}}
{{- $grafana = regexReplaceAll `^([^/]+//[^/]+(?:/.*)?)/d/[^/]+(?:/[^/]+)?$` $grafana "$1" -}}
{{- range $rules.groups -}}
  {{- range .rules -}}
    {{- if and .annotations (not $grafana) -}}
      {{- $_ := unset .annotations "dashboard_url" -}}
    {{- end -}}
    {{- if eq (.record | default "") "lso_exporter:reported" -}}
      {{- $_ := set . "expr" (print (prepend $added (trim .expr) | join "\n") "\n") -}}
    {{- end -}}
  {{- end -}}
  {{- if and (hasSuffix "-pages" .name) $lines.add -}}
    {{- $_ := unset . "interval" -}}
  {{- end -}}
  {{- if eq .name "lso-exporter-tickets" -}}
    {{- $_ := set . "rules" (concat $objectives.records .rules) -}}
  {{- end -}}
{{- end -}}
{{- $text := include "lso-exporter.fillDurations" (list (toJson $rules) $c) -}}
{{- $text = replace "__cluster__" (get $c "cluster_label") $text -}}
{{- $text = regexReplaceAll `,"(for|keep_firing_for)":"0s"` $text "" -}}
{{- $text = replace "__grafana__" (toJson $grafana | trimPrefix `"` | trimSuffix `"`) $text -}}
{{- replace "__runbooks__" (get $c "alerts.runbooks" | toJson | trimPrefix `"` | trimSuffix `"`) $text -}}
{{- end -}}

{{/* The lines of thresholds that remove and add alerts. Takes a list: their overrides and the settings. */}}
{{- define "lso-exporter.thresholdLines" -}}
{{- $lines := dict "remove" list "add" list -}}
{{- range $setting, $override := first . -}}
  {{- $millis := include "lso-exporter.millis" (get (last $) $setting) | int64 -}}
  {{- $difference := sub $millis (include "lso-exporter.millis" $override.default) -}}
  {{- if ne $difference 0 -}}
    {{- $effect := gt $difference 0 | ternary "remove" "add" -}}
    {{- $line := get $override $effect | replace "__seconds__" (divf $millis 1000 | toJson) | replace "__difference__" (divf $difference 1000 | toJson) -}}
    {{- $_ := set $lines $effect (append (get $lines $effect) $line) -}}
  {{- end -}}
{{- end -}}
{{- toJson $lines -}}
{{- end -}}

{{/* The lines and records of lag objectives, unless they are the default or turned off. Takes a list: their overrides and the settings. */}}
{{- define "lso-exporter.objectives" -}}
{{- $override := first . -}}
{{- $names := list -}}
{{- $comparisons := "" -}}
{{- $entries := get (last .) "alerts.group_lag" -}}
{{- /* See Alerts.LagObjectives in package config. */ -}}
{{- if and $entries (not (regexMatch `(?m)^\s*\.\*\s` (join "\n" $entries))) -}}
  {{- $entries = append $entries $override.default -}}
{{- end -}}
{{- range $entries -}}
  {{- $fields := regexFindAll `\S+` . -1 -}}
  {{- $groups := index $fields 0 }}{{ $offsets := index $fields 1 }}{{ $age := index $fields 2 -}}
  {{- $millis := include "lso-exporter.millis" $age -}}
  {{- if ne $age "-" -}}
    {{- $age = regexReplaceAll `(h)0m0s$|(m)0s$` (duration (div $millis 1000)) "$1$2" -}}
  {{- end -}}
  {{- $name := join " " (list $groups $offsets $age) -}}
  {{- $names = append $names $name -}}
  {{- $isDefault := eq $name $override.default -}}
  {{- $line := $override.comparison | replace "__offsets__" (or $isDefault (eq $offsets "-") | ternary "+Inf" $offsets) -}}
  {{- $line = replace "__age__" (or $isDefault (eq $age "-") | ternary "+Inf" (divf $millis 1000 | toJson)) $line -}}
  {{- $line = replace `"__objective__"` (replace "$" "$$" $name | quote) $line -}}
  {{- $comparisons = print $comparisons (replace `"__groups__"` (quote $groups) $line) "\n" -}}
{{- end -}}
{{- $turnedOff := get (last .) "alerts.only_transactions" -}}
{{- if or $turnedOff (eq (join "\n" $names) $override.default) -}}
  {{- dict "remove" list "add" list "records" list | toJson -}}
{{- else -}}
  {{- $compared := dict "record" "lso_exporter:objective" "expr" (print $override.first $comparisons $override.last) -}}
  {{- dict "remove" (list $override.remove) "add" (list $override.add) "records" (list $override.backlog $compared) | toJson -}}
{{- end -}}
{{- end -}}

{{/* The effective settings. Staleness allows for the slowest exporter of the release. */}}
{{- define "lso-exporter.thresholds" -}}
{{- $c := include "lso-exporter.effective" .Values.config | fromJson -}}
{{- with regexFind `\S.*` (include "lso-exporter.valueFaults" $c) }}{{ fail (print "config: " .) }}{{ end -}}
{{- $intervals := list (get $c "sweep.interval") -}}
{{- range $name, $instance := .Values.instances -}}
  {{- if (($instance).config).alerts -}}
    {{- fail (printf "instances.%s.config.alerts: the rules apply to all instances: move it to config.alerts" $name) -}}
  {{- end -}}
  {{- $intervals = append $intervals (((($instance).config).sweep).interval | default "0s") -}}
{{- end -}}
{{- range .Values.config.clusters -}}
  {{- if .alerts }}{{ fail "config.clusters: the rules apply to all clusters: move alerts to config.alerts, or use rules.file" }}{{ end -}}
  {{- $intervals = append $intervals ((.sweep).interval | default "0s") -}}
{{- end -}}
{{- if contains "${" (toJson (list .Values.config.alerts $intervals)) -}}
  {{- fail "rules.enabled: Helm cannot expand ${NAME} in config.alerts or sweep.interval: write the value" -}}
{{- end -}}
{{- if eq (include "lso-exporter.millis" (get $c "alerts.exporter_stale")) "0" -}}
  {{- $slowest := 0 -}}
  {{- range $intervals }}{{ $slowest = max $slowest (include "lso-exporter.millis" .) }}{{ end -}}
  {{- $_ := set $c "alerts.exporter_stale" (printf "2m%dms" (mul $slowest 3)) -}}
{{- end -}}
{{- toJson $c -}}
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
