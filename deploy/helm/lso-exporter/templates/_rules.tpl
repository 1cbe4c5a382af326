{{/*
The rules that `lso-exporter rules` prints for config.alerts, as JSON. They come from
files/rules.template.yml, which is generated from package alerting. The placeholders
are described in test/deploy/rules_test.go.
*/}}
{{- define "lso-exporter.rules" -}}
{{- $c := include "lso-exporter.thresholds" . | fromJson -}}
{{- $groups := list -}}
{{- range (.Files.Get "files/rules.template.yml" | fromYaml).groups -}}
  {{- if eq .name "lso-exporter-lag-1" -}}
    {{- $groups = concat $groups (include "lso-exporter.objectiveGroups" (list . $c) | fromJsonArray) -}}
  {{- else -}}
    {{- $groups = append $groups . -}}
  {{- end -}}
{{- end -}}
{{- $text := include "lso-exporter.fillDurations" (list (toJson (dict "groups" $groups)) $c) -}}
{{- $text = replace "__cluster__" (get $c "cluster_label") $text -}}
{{- $settings := include "lso-exporter.settings" . | fromYaml -}}
{{- range regexFindAll `__allowance/[a-z_.]+__` $text -1 | uniq -}}
  {{- $key := trimAll "_" . | trimPrefix "allowance/" -}}
  {{- $lowered := lt (include "lso-exporter.millis" (get $c $key) | int64) (include "lso-exporter.millis" (get $settings $key).default | int64) -}}
  {{- $text = replace . (ternary `allowance=\"none\"` `allowance!=\"\"` $lowered) $text -}}
  {{- $text = replace (printf "__episode/%s__" $key) (ternary `episode!=\"none\"` `episode!=\"\"` $lowered) $text -}}
{{- end -}}
{{- $text = regexReplaceAll `,"(for|keep_firing_for)":"0s"` $text "" -}}
{{- $text = include "lso-exporter.fill" (list $text `"__ephemeral__"` (get $c "alerts.ephemeral_groups" | quote)) -}}
{{- include "lso-exporter.fill" (list $text "__runbooks__" (get $c "alerts.runbooks")) -}}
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

{{/* Makes a rule group for each lag objective. Takes a list: the model group and the settings. */}}
{{- define "lso-exporter.objectiveGroups" -}}
{{- $all := list -}}
{{- $earlier := list -}}
{{- range $i, $_ := get (last .) "alerts.group_lag" -}}
  {{- $rules := list -}}
  {{- $fields := regexFindAll `\S+` . -1 -}}
  {{- $groups := index $fields 0 }}{{ $offsets := index $fields 1 }}{{ $age := index $fields 2 -}}
  {{- if ne $age "-" -}}
    {{- $age = regexReplaceAll `(h)0m0s$|(m)0s$` (duration (div (include "lso-exporter.millis" $age) 1000)) "$1$2" -}}
  {{- end -}}
  {{- $objective := join " " (list $groups $offsets $age) -}}
  {{- $matchers := eq $groups ".*" | ternary $earlier (prepend $earlier (printf "group=~%q" $groups)) | join ", " -}}
  {{- $earlier = append $earlier (printf "group!~%q" $groups) -}}
  {{- range (first $).rules -}}
    {{- if ne "-" (regexMatch "(?i)offsets" (or .alert .record) | ternary $offsets $age) -}}
      {{- $rule := deepCopy . -}}
      {{- if eq $objective ".* 100000 10m" -}}
        {{- $_ := set $rule "expr" (regexReplaceAll `(?m)^( *)unless .*kafka_group_dormant.*$` .expr "${0}\n${1}unless on(__cluster__,group,topic) lso_exporter:explained") -}}
      {{- end -}}
      {{- $text := include "lso-exporter.fillDurations" (list (toJson $rule) (merge (dict "age" (last $fields)) (last $))) | replace "__offsets__" $offsets -}}
      {{- $text = include "lso-exporter.fill" (list $text `{group=~"__groups__"}` (and $matchers (printf "{%s}" $matchers))) -}}
      {{- $text = include "lso-exporter.fill" (list $text `, group=~"__groups__"` (and $matchers (printf ", %s" $matchers))) -}}
      {{- $text = include "lso-exporter.fill" (list $text `objective="__objective__"` (printf "objective=%q" $objective)) -}}
      {{- $rules = append $rules (include "lso-exporter.fill" (list $text "__objective__" $objective) | fromJson) -}}
    {{- end -}}
  {{- end -}}
  {{- if $rules -}}
    {{- $all = append $all (dict "name" (print "lso-exporter-lag-" (add1 $i)) "interval" (first $).interval "rules" $rules) -}}
  {{- end -}}
{{- end -}}
{{- toJson $all -}}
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

{{/* Replaces text inside JSON strings. Takes a list: the JSON, the old and the new text. */}}
{{- define "lso-exporter.fill" -}}
{{- first . | replace (index . 1 | toJson | trimPrefix `"` | trimSuffix `"`) (last . | toJson | trimPrefix `"` | trimSuffix `"`) -}}
{{- end -}}
