{{/*
Helpers for both charts. `make generate` copies this file and _validate.tpl into
the sidecar chart under its own prefix, because template names are global.
*/}}

{{/* The image reference. Takes image and version. */}}
{{- define "lso-exporter.imageReference" -}}
{{- $repository := required "image.repository is not set: name the image that your cluster can pull" .image.repository -}}
{{- if .image.digest -}}
{{- printf "%s@%s" $repository .image.digest -}}
{{- else -}}
{{- printf "%s:%s" $repository (.image.tag | default .version) -}}
{{- end -}}
{{- end -}}

{{/* A Kubernetes quantity as a plain number. */}}
{{- define "lso-exporter.quantity" -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) -}}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- mulf (trimSuffix $unit (toString .)) (get $factors $unit) -}}
{{- end -}}

{{/*
The container's resources, as YAML. Takes resources, and their path as at. Fails
on a wrong unit and on a request above its limit: either keeps the pod from running.
*/}}
{{- define "lso-exporter.resources" -}}
{{- range $section, $quantities := .resources -}}
  {{- range $name, $value := $quantities -}}
    {{- $at := printf "%s.%s.%s is %v" $.at $section $name $value -}}
    {{- $amount := include "lso-exporter.quantity" $value | float64 -}}
    {{- if eq $name "cpu" -}}
      {{- if regexMatch "[kMGTi]$" (toString $value) }}{{ fail (print $at ": use cores or millicores, such as 0.5 or 500m") }}{{ end -}}
    {{- else if hasSuffix "m" (toString $value) -}}
      {{- fail (print $at ", and m means millibytes: use Mi") -}}
    {{- else if and (eq $section "limits") (gt $amount 0.0) (lt $amount 1048576.0) -}}
      {{- fail (print $at ", which is less than 1Mi: use a unit such as Mi or Gi") -}}
    {{- end -}}
    {{- $request := get ($.resources.requests | default dict) $name -}}
    {{- if lt $amount (include "lso-exporter.quantity" $request | float64) -}}
      {{- fail (printf "%s, below the request of %v: raise it or lower requests.%s" $at $request $name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toYaml .resources -}}
{{- end -}}

{{/*
The container's variables, as a YAML list. Takes env and resources, and further
variables as values or as fields of the pod, which env overrides. GOMEMLIMIT is
85% of the memory limit, so that Go collects garbage before the kernel kills it. The
configuration's path lets a command in kubectl exec run without flags.
*/}}
{{- define "lso-exporter.env" -}}
{{- $env := .env | default list -}}
{{- $limit := ((.resources).limits).memory | default "" | toString -}}
{{- range $env }}{{ if eq .name "GOMEMLIMIT" }}{{ $limit = "" }}{{ end }}{{ end -}}
{{- with mulf (include "lso-exporter.quantity" $limit) 0.85 | int64 -}}
  {{- $env = append $env (dict "name" "GOMEMLIMIT" "value" (printf "%dMiB" (div . 1048576))) -}}
{{- end -}}
{{- /* With the POD variables, alerts print their commands for kubectl exec. */ -}}
{{- $defaults := dict -}}
{{- range $name, $value := merge (dict "LSO_EXPORTER_CONFIG_FILE" "/etc/lso-exporter/config/lso-exporter.yml" "POD_CONTAINER" "lso-exporter") (.values | default dict) -}}
  {{- $_ := set $defaults $name (dict "name" $name "value" $value) -}}
{{- end -}}
{{- range $name, $path := merge (dict "POD_NAMESPACE" "metadata.namespace") (.fields | default dict) -}}
  {{- $_ := set $defaults $name (dict "name" $name "valueFrom" (dict "fieldRef" (dict "fieldPath" $path))) -}}
{{- end -}}
{{- range $env }}{{ $_ := unset $defaults .name }}{{ end -}}
{{- range $defaults }}{{ $env = append $env . }}{{ end -}}
{{- toYaml $env -}}
{{- end -}}

{{/* Where the Secret of commandConfig is mounted; empty without one. Takes the values. */}}
{{- define "lso-exporter.clientPath" -}}
{{- if (.commandConfig).existingSecret }}{{ .commandConfig.mountPath | default "/etc/lso-exporter/client" }}{{ end -}}
{{- end -}}

{{/*
Applies bootstrapServer and commandConfig to config, in place, and resolves the
aliases of kafka.brokers. Takes config and values.
*/}}
{{- define "lso-exporter.applyConnection" -}}
{{- $kafka := .config.kafka | default dict -}}
{{- $brokers := coalesce .values.bootstrapServer $kafka.bootstrap_server $kafka.bootstrap_servers $kafka.brokers -}}
{{- $kafka = omit $kafka "bootstrap_server" "bootstrap_servers" "brokers" -}}
{{- with $brokers }}{{ $_ := set $kafka "brokers" . }}{{ end -}}
{{- with include "lso-exporter.clientPath" .values -}}
  {{- $_ := set $kafka "command_config" (printf "%s/%s" . ($.values.commandConfig.key | default "client.properties")) -}}
{{- end -}}
{{- $_ := set .config "kafka" $kafka -}}
{{- end -}}

{{/* The scrape options of a monitor's endpoint. Takes monitor and config. */}}
{{- define "lso-exporter.endpoint" -}}
{{- /* honorLabels: the cluster label is the exporter's, not the target's. */ -}}
{{- $endpoint := dict "path" ((.config.web).telemetry_path | default "/metrics") "honorLabels" true -}}
{{- range $key, $value := pick .monitor "interval" "scrapeTimeout" "basicAuth" "tlsConfig" "relabelings" "metricRelabelings" -}}
  {{- if $value }}{{ $_ := set $endpoint $key $value }}{{ end -}}
{{- end -}}
{{- toYaml $endpoint -}}
{{- end -}}

{{/*
One job per workload, NAMESPACE/WORKLOAD-lso-exporter. In a shared job, a healthy
application would hide one whose sidecars watch nothing. A Deployment's ReplicaSet and
a CronJob's Job end in a suffix that changes, which is removed.
*/}}
{{- define "lso-exporter.jobPerWorkload" -}}
- sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
  regex: (.+);(.+)
  targetLabel: job
  replacement: ${1}/${2}-lso-exporter
- sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_controller_kind, __meta_kubernetes_pod_controller_name]
  regex: (.+);(?:ReplicaSet;(.+)-[^-]+|Job;(.+)-\d{8,}|[^;]+;(.+))
  targetLabel: job
  replacement: ${1}/${2}${3}${4}-lso-exporter
{{- end -}}

{{/* The endpoint of a PodMonitor of sidecars. Takes monitor and config. */}}
{{- define "lso-exporter.sidecarEndpoint" -}}
{{- $monitor := pick .monitor "interval" "scrapeTimeout" "metricRelabelings" -}}
{{- $_ := set $monitor "relabelings" (concat (include "lso-exporter.jobPerWorkload" . | fromYamlArray) (.monitor.relabelings | default list)) -}}
port: lso-exporter
{{ include "lso-exporter.endpoint" (dict "monitor" $monitor "config" .config) }}
{{- end -}}

{{/* The milliseconds of a duration such as 1m30s. */}}
{{- define "lso-exporter.millis" -}}
{{- $units := dict "ms" 1 "s" 1e3 "m" 6e4 "h" 36e5 "d" 864e5 "w" 6048e5 "y" 31536e6 "us" 1e-3 "µs" 1e-3 "ns" 1e-6 -}}
{{- $total := 0.0 -}}
{{- range regexFindAll "[0-9.]+[a-zµ]+" (toString .) -1 -}}
  {{- $unit := regexFind "[a-zµ]+" . -}}
  {{- $total = addf $total (mulf (trimSuffix $unit .) (get $units $unit)) -}}
{{- end -}}
{{- int64 $total -}}
{{- end -}}

{{/* Milliseconds as a Prometheus duration. Years and weeks appear only if exact. */}}
{{- define "lso-exporter.duration" -}}
{{- $rest := int64 . -}}
{{- if eq $rest 0 }}0s{{ end -}}
{{- range list "y" "w" "d" "h" "m" "s" "ms" -}}
  {{- $unit := include "lso-exporter.millis" (print 1 .) | int64 -}}
  {{- if and (ge $rest $unit) (or (not (contains . "yw")) (eq (mod $rest $unit) 0)) -}}
    {{- div $rest $unit }}{{ . }}{{ $rest = mod $rest $unit -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/*
The effective value of every setting, by its dotted key, as JSON. Takes a config.
Lists are split, booleans parsed, and alternative expressions joined.
*/}}
{{- define "lso-exporter.effective" -}}
{{- $flat := dict -}}
{{- range $key, $setting := include "lso-exporter.settings" . | fromYaml -}}
  {{- $value := $ -}}
  {{- range splitList "." $key }}{{ $value = index ($value | default dict) . }}{{ end -}}
  {{- if kindIs "invalid" $value -}}
    {{- $value = $setting.default -}}
  {{- else if eq $setting.kind "boolean" -}}
    {{- $value = not (regexMatch "(?i)^(false|no|off|0)$" (toString $value | trim)) -}}
  {{- else if not (hasPrefix "list" $setting.kind) -}}
    {{- $value = join "|" $value -}}
  {{- else if kindIs "string" $value -}}
    {{- $value = regexFindAll `(\\.|\[[^\]]*\]|\{[^}]*\}|\([^)]*\)|[^,])+` (trim $value) -1 -}}
  {{- end -}}
  {{- $_ := set $flat $key $value -}}
{{- end -}}
{{- toJson $flat -}}
{{- end -}}

{{/*
The name of the emptyDir that holds a repair's backup. Empty if it is disabled, or if the
user mounts something at /tmp. It has no sizeLimit, because exceeding one evicts the pod.
Takes the values.
*/}}
{{- define "lso-exporter.scratchVolume" -}}
{{- $wanted := .scratchVolume -}}
{{- range .volumeMounts }}{{ if eq (clean .mountPath) "/tmp" }}{{ $wanted = false }}{{ end }}{{ end -}}
{{- if $wanted }}scratch-lso-exporter{{ end -}}
{{- end -}}

{{/*
Adds that volume to those which the Cluster Autoscaler may discard. It would otherwise
never remove the pod's node. Takes the pod's annotations, which it changes, and values.
*/}}
{{- define "lso-exporter.allowEviction" -}}
{{- $key := "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" -}}
{{- with include "lso-exporter.scratchVolume" .values -}}
  {{- $_ := set $.annotations $key (list (get $.annotations $key) . | compact | join ",") -}}
{{- end -}}
{{- end -}}

{{/*
The entries of a pod's imagePullSecrets: its own, followed by global.imagePullSecrets. Charts
write an entry either as NAME or as {name: NAME}, so both are accepted. Takes own and global.
*/}}
{{- define "lso-exporter.pullSecrets" -}}
{{- $global := (.global).imagePullSecrets | default list -}}
{{- if not (kindIs "slice" $global) }}{{ $global = list $global }}{{ end -}}
{{- $entries := list -}}
{{- range concat (.own | default list) $global | compact -}}
  {{- $entries = append $entries (ternary . (dict "name" (toString .)) (kindIs "map" .)) -}}
{{- end -}}
{{- with $entries }}{{ uniq . | toYaml }}{{ end -}}
{{- end -}}
