{{/* Names. An instance's name is at most 20 characters, so that all stay below 63. */}}
{{- define "lso-exporter.name" -}}
{{- .Values.nameOverride | default .Chart.Name | trunc 42 | trimSuffix "-" -}}
{{- end -}}

{{- define "lso-exporter.fullname" -}}
{{- $name := include "lso-exporter.name" . -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 42 | trimSuffix "-" -}}
{{- else if contains $name .Release.Name -}}
{{- .Release.Name | trunc 42 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name $name | trunc 42 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "lso-exporter.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "lso-exporter.fullname" .) -}}
{{- else -}}
{{- .Values.serviceAccount.name | default "default" -}}
{{- end -}}
{{- end -}}

{{/* The labels that select all pods of the release. */}}
{{- define "lso-exporter.selectorLabels" -}}
app.kubernetes.io/name: {{ include "lso-exporter.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{/* The labels of every object. The chart's own take precedence. */}}
{{- define "lso-exporter.labels" -}}
{{- mergeOverwrite (deepCopy .Values.commonLabels) (include "lso-exporter.ownLabels" . | fromYaml) | toYaml -}}
{{- end -}}

{{- define "lso-exporter.ownLabels" -}}
{{ include "lso-exporter.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- end -}}

{{/* Whether the release installs anything. A missing key counts as true, for --reuse-values. */}}
{{- define "lso-exporter.enabled" -}}
{{- if ne (toString .Values.enabled) "false" }}true{{ end -}}
{{- end -}}

{{/* Whether it runs exporters, as opposed to installing only rules and dashboard. */}}
{{- define "lso-exporter.runs" -}}
{{- if ne (toString (.Values.exporter).enabled) "false" }}{{ include "lso-exporter.enabled" . }}{{ end -}}
{{- end -}}

{{/* The number of shards; empty without sharding. */}}
{{- define "lso-exporter.shards" -}}
{{- if gt (int .Values.shards) 1 -}}
  {{- if or .Values.instances (gt (int .Values.replicas) 1) .Values.config.shard (ne ((.Values.config.scope).kind | default "all" | lower) "all") -}}
    {{- fail "shards cannot be combined with instances, replicas, config.shard or config.scope: remove those" -}}
  {{- end -}}
  {{- .Values.shards -}}
{{- end -}}
{{- end -}}

{{/*
The exporters of the release, as JSON under the key "list". Each has component (its
label), name, replicas, resources and config. Without instances there is one, the
component "exporter".
*/}}
{{- define "lso-exporter.exporters" -}}
{{- $root := . -}}
{{- $list := list -}}
{{- if not (include "lso-exporter.runs" .) -}}
{{- else if .Values.instances -}}
  {{- range $name := keys .Values.instances | sortAlpha -}}
    {{- $instance := index $root.Values.instances $name | default dict -}}
    {{- $list = append $list (dict
      "component" $name
      "name" (printf "%s-%s" (include "lso-exporter.fullname" $root) $name)
      "replicas" (dig "replicas" $root.Values.replicas $instance)
      "resources" (mergeOverwrite (deepCopy $root.Values.resources) ($instance.resources | default dict))
      "config" (include "lso-exporter.config" (dict "root" $root "overlay" ($instance.config | default dict) "at" (printf "instances.%s.config" $name)) | fromYaml)) -}}
  {{- end -}}
{{- else -}}
  {{- $list = append $list (dict
    "component" "exporter"
    "name" (include "lso-exporter.fullname" $root)
    "replicas" (mul $root.Values.replicas (include "lso-exporter.shards" $root | default 1))
    "resources" $root.Values.resources
    "config" (include "lso-exporter.config" (dict "root" $root "overlay" dict "at" "config") | fromYaml)) -}}
{{- end -}}
{{- dict "list" $list | toJson -}}
{{- end -}}

{{/* The configuration of one exporter: the shared one, its overlay and the chart's own settings. */}}
{{- define "lso-exporter.config" -}}
{{- $root := .root -}}
{{- $config := deepCopy $root.Values.config -}}
{{- include "lso-exporter.applyConnection" (dict "config" $config "values" $root.Values) -}}
{{- $config = mergeOverwrite $config (deepCopy .overlay) -}}
{{- $web := $config.web | default dict -}}
{{- range $key := list "listen_address" "health_listen_address" "config_file" -}}
  {{- if hasKey $web $key -}}
    {{- fail (printf "%s: web.%s is set by the chart: remove it and use the values port and web.existingSecret" $.at $key) -}}
  {{- end -}}
{{- end -}}
{{- include "lso-exporter.applyConnection" (dict "config" $config "values" dict) -}}
{{- include "lso-exporter.validate" (dict "config" $config "values" $root.Values "at" (print .at ": ")) -}}
{{- $_ := set $web "listen_address" (list (printf ":%v" $root.Values.port)) -}}
{{- if $root.Values.web.existingSecret -}}
  {{- if eq (int $root.Values.port) (int $root.Values.web.healthPort) -}}
    {{- fail "port and web.healthPort are the same: choose another one" -}}
  {{- end -}}
  {{- $_ := set $web "config_file" "/etc/lso-exporter/web/web.yml" -}}
  {{- $_ := set $web "health_listen_address" (printf ":%v" $root.Values.web.healthPort) -}}
{{- end -}}
{{- $_ := set $config "web" $web -}}
{{- toYaml $config -}}
{{- end -}}

{{/* An HTTP probe. */}}
{{- define "lso-exporter.probe" -}}
httpGet:
  path: {{ .path }}
  port: {{ ternary "health" "metrics" (not (empty .root.Values.web.existingSecret)) }}
{{- end -}}

{{/* The name of the Secret behind an entry of secrets. */}}
{{- define "lso-exporter.secretName" -}}
{{- $entry := index .root.Values.secrets .name -}}
{{- $entry.existingSecret | default (printf "%s-%s" (include "lso-exporter.fullname" .root) .name) -}}
{{- end -}}
