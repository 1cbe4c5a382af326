{{- if and (include "lso-exporter.enabled" .) (.Values.alertmanager).enabled }}
{{- $name := print (include "lso-exporter.fullname" .) "-receivers" }}
{{- $clusterLabel := .Values.config.cluster_label | default "cluster" }}
{{- $shipped := .Files.Get "files/alertmanager.yaml" | replace "__cluster__" $clusterLabel | fromYaml }}
{{- /*
Rules for one cluster have its name in the names of their groups. The release then routes only that
cluster, and the alerts on exporters whose cluster is unknown.
*/}}
{{- $clusters := list }}
{{- range (.Values.rules.file | default "" | fromYaml).groups }}
  {{- if hasPrefix "lso-exporter-exporter-" .name }}
    {{- $clusters = append $clusters (trimPrefix "lso-exporter-exporter-" .name | regexQuoteMeta) }}
  {{- end }}
{{- end }}
{{- with $clusters }}
  {{- $matcher := dict "name" $clusterLabel "matchType" "=~" "value" (append . "" | join "|") }}
  {{- $_ := set $shipped.route "matchers" (append $shipped.route.matchers $matcher) }}
{{- end }}
{{- /* The Operator takes these fields only from a Secret. A text in one of them goes into the chart's own. */}}
{{- $secretFields := dict "slackConfigs" "apiURL" "pagerdutyConfigs" "routingKey" "opsgenieConfigs" "apiKey" "emailConfigs" "authPassword" "webhookConfigs" "urlSecret" }}
{{- $secrets := dict }}
{{- $receivers := list }}
{{- range $role := list "pager" "tickets" }}
  {{- $receiver := deepCopy (get $.Values.alertmanager $role | default dict) }}
  {{- if not (values $receiver | compact) }}
    {{- fail (printf "alertmanager.%s has no receiver, so its alerts would be dropped: add one, such as {slackConfigs: [{apiURL: URL}]}" $role) }}
  {{- end }}
  {{- range $kind, $configs := $receiver }}
    {{- range $i, $config := $configs }}
      {{- range $field, $default := get $shipped.defaults $kind | default dict }}
        {{- if not (hasKey $config $field) }}{{ $_ := set $config $field $default }}{{ end }}
      {{- end }}
      {{- $field := get $secretFields $kind }}
      {{- if and (hasKey $config $field) (kindIs "string" (get $config $field)) }}
        {{- $key := printf "%s.%s.%d" $role $kind $i }}
        {{- $_ := set $secrets $key (get $config $field | b64enc) }}
        {{- $_ := set $config $field (dict "name" $name "key" $key) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- $receivers = append $receivers (set $receiver "name" (print "kafka-" $role)) }}
{{- end }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata:
  name: {{ include "lso-exporter.fullname" . }}
  labels:
    {{- mergeOverwrite (deepCopy .Values.commonLabels) (.Values.alertmanager.labels | default dict) (include "lso-exporter.ownLabels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  {{- dict "route" $shipped.route "inhibitRules" $shipped.inhibitRules "receivers" $receivers | toYaml | nindent 2 }}
{{- with $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- include "lso-exporter.labels" $ | nindent 4 }}
type: Opaque
data:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
