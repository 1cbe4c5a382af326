{{/*
Fails on a configuration that the exporter would reject, as far as the values show
it. values.schema.json has already checked keys and types. Takes config, values and
at, the prefix of messages. No message quotes a value.
*/}}
{{- define "lso-exporter.validate" -}}
{{- $names := list "" -}}
{{- range $i, $entry := .config.clusters -}}
  {{- $at := printf "%sclusters[%d]: " $.at $i -}}
  {{- if pick $.config.kafka "brokers" "command_config" "tls" "sasl" | values | compact -}}
    {{- fail (print $.at "clusters do not share brokers, TLS, SASL or commandConfig: move those into the entries") -}}
  {{- else if has ($entry.cluster | default "") $names -}}
    {{- fail (print $at "cluster must be a unique name") -}}
  {{- end -}}
  {{- $names = append $names $entry.cluster -}}
  {{- $merged := mergeOverwrite (deepCopy (omit $.config "clusters")) (deepCopy $entry) -}}
  {{- include "lso-exporter.applyConnection" (dict "config" $merged "values" dict) -}}
  {{- include "lso-exporter.validateCluster" (dict "config" $merged "values" $.values "at" $at) -}}
{{- else -}}
  {{- include "lso-exporter.validateCluster" . -}}
{{- end -}}
{{- end -}}

{{- define "lso-exporter.validateCluster" -}}
{{- $c := include "lso-exporter.effective" .config | fromJson -}}
{{- $faults := list (include "lso-exporter.valueFaults" $c) (include "lso-exporter.referenceFaults" .) -}}
{{- /* Variables and a properties file supply settings that are not visible here. */ -}}
{{- if not (contains "LSO_EXPORTER_" (toJson .values.env)) -}}
  {{- $faults = append $faults (include "lso-exporter.scopeFaults" (dict "c" $c "given" (.config.scope | default dict) "sidecar" (hasKey .values "native"))) -}}
  {{- $faults = append $faults (include "lso-exporter.timeoutFaults" $c) -}}
  {{- if not (get $c "kafka.command_config") -}}
    {{- $faults = append $faults (include "lso-exporter.connectionFaults" $c) -}}
  {{- end -}}
{{- end -}}
{{- with regexFind `\S.*` (join "\n" $faults) }}{{ fail (print $.at .) }}{{ end -}}
{{- end -}}

{{/* The templates below print one fault per line. */}}

{{- define "lso-exporter.valueFaults" -}}
{{- range $key, $setting := include "lso-exporter.settings" . | fromYaml }}
  {{- $value := get $ $key }}
  {{- if eq $setting.kind "secret" }}
    {{- if not (or (regexMatch `^(file:.+|\$\{\w+\})?$` $value) (regexMatch `(ca|cert)_pem$` $key)) }}
      {{ $key }} would be stored in a ConfigMap: put it into a Secret, list that under secrets, and refer to it as file:/etc/lso-exporter/secrets/NAME/KEY
    {{- end }}
  {{- else if eq $setting.kind "list of applications" }}
    {{- include "lso-exporter.applicationFaults" (list $value $setting.fields) }}
  {{- else if or (not $value) (contains "${" (toString $value)) }}
    {{- if and (not $value) (regexMatch `\.include$|^kafka.client_id$` $key) }}
      {{ $key }} is empty: remove it to use the default
    {{- end }}
  {{- else if eq $setting.kind "duration" }}
    {{- include "lso-exporter.durationFault" (list $key $value $setting) }}
  {{- else if eq $setting.kind "regular expression" }}
    {{- include "lso-exporter.regexpFault" (list $key $value) }}
  {{- else if eq $setting.kind "list of patterns" }}
    {{- range $value }}{{ include "lso-exporter.regexpFault" (list $key .) }}{{ end }}
  {{- else if eq $setting.kind "list of objectives" }}
    {{- range $value }}
      {{- include "lso-exporter.regexpFault" (list $key (regexFind `\S+` .)) }}
      {{- if not (regexMatch `^\S+\s+(-|[1-9]\d*)\s+(-|([\d.]+(ms|[smhdwy]))+)$` (trim .)) }}
        {{ $key }} has an invalid entry: must be GROUPS OFFSETS AGE, such as "billing-.* 10000 5m"
      {{- end }}
    {{- end }}
  {{- else if eq $key "kafka.brokers" }}
    {{- include "lso-exporter.brokerFaults" (regexFindAll `[^\s;]+` (join " " $value | lower) -1) }}
  {{- else if and (hasSuffix "_url" $key) (not (regexMatch `(?i)^https?://[^/@\s]+(/|$)` $value)) }}
    {{ $key }} must be an http or https URL without credentials
  {{- else if and (eq $key "alerts.grafana_url") (regexMatch `[\s?#{}]` $value) }}
    {{ $key }} must be an http or https URL without a query, such as https://grafana.example/
  {{- else if and (eq $key "alerts.runbooks") (not (hasSuffix "/" $value)) }}
    {{ $key }} must end with a slash
  {{- else if and (eq $key "cluster_label") (or (not (regexMatch `^[a-zA-Z]\w*$` $value)) (has $value (list "job" "instance" "topic" "partition" "group"))) }}
    {{ $key }} must be an unused label name of letters, digits and underscores, such as kafka_cluster
  {{- else if and (eq $key "sample_limit") (not (regexMatch `^(\d+|[\d.]+e\+\d+)$` $value)) }}{{/* Helm prints a million as 1e+06. */}}
    {{ $key }} must be an integer such as 50000, or 0 for no limit
  {{- else if and (eq $key "scope.host") (not (regexMatch `^(\d+(\.\d+){3}|[[:xdigit:]]*:[[:xdigit:]:.]+)$` $value)) }}
    {{ $key }} must be an IP address, such as ${POD_IP}
  {{- else if and (eq $key "web.telemetry_path") (or (not (regexMatch `^(/[\w.~-]+)+$` $value)) (regexMatch `^/(healthz|readyz|config|api/report)$` $value)) }}
    {{ $key }} must be an unused path, such as /metrics
  {{- end }}
{{- end }}
{{- end -}}

{{/* Takes a list: the entries of applications, and the declarations of their fields. */}}
{{- define "lso-exporter.applicationFaults" -}}
{{- $names := dict "other" true }}{{/* which stands for all unnamed producers */}}
{{- range $i, $entry := first . }}
  {{- $at := printf "applications[%d]" $i }}
  {{- $name := toString $entry.name }}
  {{- if or (kindIs "invalid" $entry.name) (not (trim $name)) (hasKey $names $name) }}
    {{ $at }}.name must be set, and differ from "other" and from the names of earlier entries
  {{- else if not (or $entry.groups $entry.transactional_ids) }}
    {{ $at }} matches nothing: add groups, transactional_ids or both
  {{- end }}
  {{- $_ := set $names $name true }}
  {{- range $key, $value := $entry }}
    {{- $field := get (last $) $key }}
    {{- $text := join "|" $value }}
    {{- $path := print $at "." $key }}
    {{- if not $field }}
      {{ $path }} is unknown: use {{ keys (last $) | sortAlpha | join ", " }}
    {{- else if not (trim $text) }}
      {{ $path }} is empty: remove it
    {{- else if or (contains "${" $text) (and (eq $field.kind "boolean") (regexMatch "(?i)^(false|no|off|0)$" $text)) }}
    {{- else if and (not $entry.groups) (has $key (list "take_turns" "commit_interval" "max_lag" "max_lag_offsets")) }}
      {{ $path }} applies only to groups: add groups, or remove it
    {{- else if eq $field.kind "duration" }}
      {{- include "lso-exporter.durationFault" (list $path $text $field) }}
    {{- else if eq $field.kind "regular expression" }}
      {{- include "lso-exporter.regexpFault" (list $path $text) }}
    {{- else if and (eq $key "max_lag_offsets") (not (regexMatch `^([1-9]\d*|[\d.]+e\+\d+)$` $text)) }}
      {{ $path }} must be a whole number above 0, such as 1000
    {{- end }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* Takes a list: the key, the value and its declaration. */}}
{{- define "lso-exporter.durationFault" -}}
{{- $millis := include "lso-exporter.millis" (index . 1) | float64 }}
{{- $bounds := last . }}
{{- if or (lt $millis $bounds.min) (gt $millis $bounds.max) }}
  {{ first . }} must be from {{ include "lso-exporter.duration" $bounds.min }} to {{ include "lso-exporter.duration" $bounds.max }}
{{- end }}
{{- end -}}

{{/* With an empty alternative, every valid expression matches the empty string. */}}
{{- define "lso-exporter.regexpFault" -}}
{{- if not (regexMatch (print (last .) "|") "") }}
  {{ first . }} is not a regular expression: use RE2 syntax, in which .* matches any text
{{- end }}
{{- end -}}

{{- define "lso-exporter.brokerFaults" -}}
{{- range . }}
  {{- if or (not (regexMatch `^((sasl_)?(ssl|plaintext)://)?(\w[\w.-]*|\[[\w:.%]+\]):[1-9]\d{0,4}$` .)) (gt (regexFind `\d+$` . | atoi) 65535) }}
    kafka.brokers has an invalid entry: must be host:port, such as kafka-1:9092
  {{- end }}
{{- end }}
{{- if ne (len .) (len (uniq .)) }}
  kafka.brokers has a duplicate entry: remove it
{{- end }}
{{- end -}}

{{- define "lso-exporter.referenceFaults" -}}
{{- $text := toYaml .config }}
{{- range regexFindAll `/etc/lso-exporter/secrets/[^/\s"']+` $text -1 }}
  {{- if not (hasKey ($.values.secrets | default dict) (base .)) }}
    a setting names {{ . }}, and secrets.{{ base . }} is not set: set it to an existing Secret or to data
  {{- end }}
{{- end }}
{{- end -}}

{{- define "lso-exporter.connectionFaults" -}}
{{- $brokers := get . "kafka.brokers" | join "," | upper }}
{{- $mechanism := get . "kafka.sasl.mechanism" | upper | trim }}
{{- $tls := get . "kafka.tls.enabled" }}
{{- if not $brokers }}
  kafka.brokers is empty: list at least one host:port, or set bootstrapServer or commandConfig
{{- else if and (contains "SSL://" $brokers) (not $tls) }}
  kafka.brokers names a TLS listener: set kafka.tls.enabled
{{- else if and (regexMatch `SASL_\w+://` $brokers) (eq $mechanism "NONE") }}
  kafka.brokers names a SASL listener: set kafka.sasl.mechanism
{{- end }}
{{- if ne (not (or (get . "kafka.tls.cert_file") (get . "kafka.tls.cert_pem"))) (not (or (get . "kafka.tls.key_file") (get . "kafka.tls.key_pem"))) }}
  kafka.tls.cert_file and kafka.tls.key_file must be set together
{{- end }}
{{- if and (get . "kafka.tls.insecure_skip_verify") (or (get . "kafka.tls.ca_file") (get . "kafka.tls.server_name")) }}
  kafka.tls.insecure_skip_verify conflicts with ca_file and server_name: remove one
{{- end }}
{{- /* The mechanisms that use each key or section of kafka.sasl. */}}
{{- $users := dict "username" "PLAIN|SCRAM" "password" "PLAIN|SCRAM" "oauth" "OAUTH" "aws" "AWS" "kerberos" "GSSAPI|KERBEROS" }}
{{- $required := list "username" "password" "aws.credentials" "kerberos.principal" "kerberos.keytab_file" }}
{{- if not (or (get . "kafka.sasl.oauth.source") (get . "kafka.sasl.oauth.token_file") (get . "kafka.sasl.oauth.assertion_file")) }}
  {{- $required = concat $required (list "oauth.token_url" "oauth.client_id" "oauth.client_secret") }}
{{- end }}
{{- range $key, $value := . }}
  {{- if and (hasPrefix "kafka.tls." $key) $value (not $tls) }}
    {{ $key }} needs TLS: set kafka.tls.enabled
  {{- else if and (hasPrefix "kafka.sasl." $key) (not (contains "${" $mechanism)) }}
    {{- $name := trimPrefix "kafka.sasl." $key }}
    {{- $used := regexMatch (splitList "." $name | first | get $users) $mechanism }}
    {{- if and $value (not $used) }}
      {{ $key }} has no effect with this kafka.sasl.mechanism: change that, or remove it
    {{- else if and $used (not $value) (has $name $required) }}
      {{ $key }} is required with this kafka.sasl.mechanism
    {{- end }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* Takes the effective settings as c, the scope section as given, and sidecar. */}}
{{- define "lso-exporter.scopeFaults" -}}
{{- $members := or (get .c "scope.host") (get .c "scope.client_id") }}
{{- $ids := get .c "scope.transactional_ids" }}
{{- $pod := get .c "scope.pod" }}
{{- $kind := get .c "scope.kind" | lower | trim }}
{{- if and .sidecar (not .given.kind) }}
  {{- $kind = ternary "auto" "assigned" (or (not $members) (not (empty (or $ids $pod)))) }}
{{- end }}
{{- $auto := eq $kind "auto" }}
{{- $assigned := eq $kind "assigned" }}
{{- $byID := hasPrefix "transactional" $kind }}
{{- if contains "${" $kind }}
{{- else if and $assigned (not $members) (or (not .sidecar) (hasKey .given "host")) }}
  scope.kind assigned needs scope.host or scope.client_id
{{- else if and $members (not $assigned) (not $auto) }}
  scope.kind must be auto or assigned when scope.host or scope.client_id is set
{{- else if and $pod (not $auto) }}
  scope.kind must be auto when scope.pod is set
{{- else if and (not $auto) (eq $byID (not $ids)) }}
  scope.kind transactional-id needs scope.transactional_ids, which only it and auto accept
{{- else if and (or $auto $assigned) (has (lower .c.granularity) (list "topic" "group")) }}
  scope.kind {{ $kind }} needs granularity partition or compact
{{- else if and $assigned (not (get .c "collectors.groups")) }}
  scope.kind assigned needs collectors.groups
{{- else if and $ids (not (get .c "collectors.transactions")) }}
  scope.transactional_ids needs collectors.transactions
{{- end }}
{{- end -}}

{{- define "lso-exporter.timeoutFaults" -}}
{{- $millis := dict }}
{{- $settings := pick . "sweep.interval" "sweep.timeout" "kafka.request_timeout" "alerts.exporter_stale" "transactions.look_up_after" }}
{{- range $key, $value := $settings }}
  {{- $_ := set $millis (splitList "." $key | last) (include "lso-exporter.millis" $value | int64) }}
{{- end }}
{{- if contains "${" (toJson $settings) }}
{{- else if gt $millis.timeout $millis.interval }}
  sweep.timeout must not exceed sweep.interval
{{- else if gt $millis.request_timeout ($millis.timeout | default (div (mul $millis.interval 3) 4)) }}
  kafka.request_timeout must not exceed sweep.timeout
{{- else if and $millis.exporter_stale (lt $millis.exporter_stale (mul $millis.interval 3)) }}
  alerts.exporter_stale must be at least three times sweep.interval
{{- else }}
  {{- range $i, $entry := .applications }}
    {{- $pageAfter := include "lso-exporter.millis" $entry.page_after | int64 }}
    {{- if and $pageAfter (lt $pageAfter (add $millis.look_up_after (mul $millis.interval 3))) }}
      applications[{{ $i }}].page_after must be at least transactions.look_up_after plus three times sweep.interval
    {{- end }}
  {{- end }}
{{- end }}
{{- end -}}
