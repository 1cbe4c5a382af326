{{/*
The parts that _inject.tpl puts together. A chart can also include them itself. Each
takes its root context and renders nothing if the sidecar is disabled:

  lso-exporter-sidecar.initContainers   entries of spec.initContainers
  lso-exporter-sidecar.containers       entries of spec.containers
  lso-exporter-sidecar.volumes          entries of spec.volumes
  lso-exporter-sidecar.imagePullSecrets entries of spec.imagePullSecrets
  lso-exporter-sidecar.podLabels        labels of the pods, by which they are scraped
  lso-exporter-sidecar.podAnnotations   annotations of the pods, for the Cluster Autoscaler
  lso-exporter-sidecar.objects          documents: ConfigMap, Secrets, PodMonitor

Only one of the first two renders, depending on native and the Kubernetes version.
*/}}
{{- define "lso-exporter-sidecar.initContainers" -}}
{{- if eq (include "lso-exporter-sidecar.kind" .) "native" -}}
{{- include "lso-exporter-sidecar.container" . }}
  restartPolicy: Always
{{- end -}}
{{- end -}}

{{- define "lso-exporter-sidecar.containers" -}}
{{- if eq (include "lso-exporter-sidecar.kind" .) "plain" -}}
{{- include "lso-exporter-sidecar.container" . }}
{{- end -}}
{{- end -}}

{{- define "lso-exporter-sidecar.volumes" -}}
{{- $values := index .Values "lso-exporter-sidecar" -}}
{{- if $values.enabled -}}
- name: lso-exporter
  configMap:
    name: {{ include "lso-exporter-sidecar.fullname" . }}
    optional: true
{{- /*
The files are world-readable because fsGroup belongs to the application; only the
exporter mounts them. A missing volume must not keep the pod from starting.
*/}}
{{- range $name := keys ($values.secrets | default dict) | sortAlpha }}
- name: lso-exporter-{{ $name }}
  secret:
    secretName: {{ include "lso-exporter-sidecar.secretName" (dict "root" $ "name" $name) }}
    defaultMode: 0444
    optional: true
{{- end }}
{{- with ($values.commandConfig).existingSecret }}
- name: command-config-lso-exporter
  secret:
    secretName: {{ . }}
    defaultMode: 0444
    optional: true
{{- end }}
{{- with include "lso-exporter-sidecar.scratchVolume" $values }}
- name: {{ . }}
  emptyDir: {}
{{- end }}
{{- end -}}
{{- end -}}

{{- define "lso-exporter-sidecar.imagePullSecrets" -}}
{{- $values := index .Values "lso-exporter-sidecar" -}}
{{- if $values.enabled }}{{ include "lso-exporter-sidecar.pullSecrets" (dict "global" $values.global) }}{{ end -}}
{{- end -}}

{{- define "lso-exporter-sidecar.podAnnotations" -}}
{{- $values := index .Values "lso-exporter-sidecar" -}}
{{- if $values.enabled -}}
{{- $annotations := dict -}}
{{- include "lso-exporter-sidecar.allowEviction" (dict "annotations" $annotations "values" $values) -}}
{{- with $annotations }}{{ toYaml . }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "lso-exporter-sidecar.podLabels" -}}
{{- if (index .Values "lso-exporter-sidecar").enabled -}}
lso-exporter/sidecar: {{ include "lso-exporter-sidecar.owner" . | quote }}
{{- end -}}
{{- end -}}

{{- define "lso-exporter-sidecar.objects" -}}
{{- $values := index .Values "lso-exporter-sidecar" -}}
{{- if $values.enabled }}
{{- if or ($values.rules).enabled ($values.dashboard).enabled }}
  {{- fail "lso-exporter-sidecar: install rules and dashboard once for all sidecars, with the lso-exporter chart: --set exporter.enabled=false,rules.enabled=true,dashboard.enabled=true" }}
{{- end }}
{{- $text := include "lso-exporter-sidecar.config" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "lso-exporter-sidecar.fullname" . }}
  labels:
    {{- include "lso-exporter-sidecar.labels" . | nindent 4 }}
data:
  lso-exporter.yml: |
    {{- $text | nindent 4 }}
{{- range $name := keys ($values.secrets | default dict) | sortAlpha }}
{{- $entry := index $values.secrets $name }}
{{- if $entry.data }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "lso-exporter-sidecar.secretName" (dict "root" $ "name" $name) }}
  labels:
    {{- include "lso-exporter-sidecar.labels" $ | nindent 4 }}
type: Opaque
data:
  {{- range $key, $value := $entry.data }}
  {{ $key }}: {{ $value | b64enc }}
  {{- end }}
{{- end }}
{{- end }}
{{- if ($values.podMonitor).enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "lso-exporter-sidecar.fullname" . }}
  labels:
    {{- mergeOverwrite (deepCopy ($values.podMonitor.labels | default dict)) (include "lso-exporter-sidecar.labels" . | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "lso-exporter-sidecar.podLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - {{ include "lso-exporter-sidecar.sidecarEndpoint" (dict "monitor" $values.podMonitor "config" ($values.config | default dict)) | indent 6 | trim }}
{{- end }}
{{- end }}
{{- end -}}

{{/* native, plain, or none. */}}
{{- define "lso-exporter-sidecar.kind" -}}
{{- $values := index .Values "lso-exporter-sidecar" -}}
{{- if not $values.enabled -}}
none
{{- else if eq $values.native "auto" -}}
{{- ternary "native" "plain" (semverCompare ">=1.29-0" .Capabilities.KubeVersion.Version) -}}
{{- else -}}
{{- ternary "native" "plain" (eq $values.native "always") -}}
{{- end -}}
{{- end -}}

{{/*
The container has no probes. A startup probe would delay the application, and a failed
readiness or liveness probe would make its pod unready.
*/}}
{{- define "lso-exporter-sidecar.container" -}}
{{- $values := index .Values "lso-exporter-sidecar" -}}
- name: lso-exporter
  image: {{ include "lso-exporter-sidecar.image" . | quote }}
  imagePullPolicy: {{ $values.image.pullPolicy }}
  args:
    - serve
    - --sidecar
    - --config.file=/etc/lso-exporter/config/lso-exporter.yml
  {{- with include "lso-exporter-sidecar.clientPath" $values }}
  workingDir: {{ . }}
  {{- end }}
  env:
    - name: POD_IP
      valueFrom:
        fieldRef:
          fieldPath: status.podIP
    {{- $env := deepCopy ($values.env | default list) }}
    {{- $fields := dict "POD_NAME" "metadata.name" "POD_TEMPLATE_HASH" "metadata.labels['pod-template-hash']" "POD_TEMPLATE_GENERATION" "metadata.labels['pod-template-generation']" }}
    {{- range $env }}
      {{- with or (.valueFrom).secretKeyRef (.valueFrom).configMapKeyRef }}{{ $_ := set . "optional" true }}{{ end }}
    {{- end }}
    {{- with include "lso-exporter-sidecar.env" (dict "env" $env "fields" $fields "resources" $values.resources) }}
    {{- . | nindent 4 }}
    {{- end }}
  ports:
    - name: lso-exporter
      containerPort: {{ $values.port }}
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    runAsNonRoot: true
    {{- with $values.user }}
    runAsUser: {{ . }}
    runAsGroup: {{ . }}
    {{- end }}
    capabilities:
      drop: [ALL]
    seccompProfile:
      type: RuntimeDefault
  {{- with $values.resources }}
  resources:
    {{- include "lso-exporter-sidecar.resources" (dict "resources" . "at" "lso-exporter-sidecar: resources") | nindent 4 }}
  {{- end }}
  volumeMounts:
    - name: lso-exporter
      mountPath: /etc/lso-exporter/config
      readOnly: true
    {{- range $name := keys ($values.secrets | default dict) | sortAlpha }}
    - name: lso-exporter-{{ $name }}
      mountPath: /etc/lso-exporter/secrets/{{ $name }}
      readOnly: true
    {{- end }}
    {{- with include "lso-exporter-sidecar.clientPath" $values }}
    - name: command-config-lso-exporter
      mountPath: {{ . }}
      readOnly: true
    {{- end }}
    {{- with include "lso-exporter-sidecar.scratchVolume" $values }}
    - name: {{ . }}
      mountPath: /tmp
    {{- end }}
    {{- with $values.volumeMounts }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end -}}

{{/* The exporter's configuration file. */}}
{{- define "lso-exporter-sidecar.config" -}}
{{- $values := index .Values "lso-exporter-sidecar" -}}
{{- $config := deepCopy ($values.config | default dict) -}}
{{- /* A key that was set to null gets the default of an exporter that is no sidecar. */ -}}
{{- $scope := deepCopy ($config.scope | default dict) -}}
{{- range $key, $plain := dict "kind" "all" "host" "" -}}
  {{- if kindIs "invalid" (index $scope $key) -}}
    {{- $_ := set $scope $key $plain -}}
  {{- else if eq (toString (get $scope $key)) "${DEFAULT}" -}}
    {{- $_ := unset $scope $key -}}
  {{- end -}}
{{- end -}}
{{- $config = omit $config "scope" -}}
{{- with $scope }}{{ $_ := set $config "scope" . }}{{ end -}}
{{- $web := $config.web | default dict -}}
{{- if hasKey $web "listen_address" -}}
  {{- fail "lso-exporter-sidecar: config.web.listen_address is set by the chart: remove it and use the value port" -}}
{{- end -}}
{{- if or (hasKey $web "config_file") (hasKey $web "health_listen_address") -}}
  {{- fail "lso-exporter-sidecar: config.web.config_file, config.web.health_listen_address: the sidecar has one plaintext port: remove them" -}}
{{- end -}}
{{- include "lso-exporter-sidecar.applyConnection" (dict "config" $config "values" $values) -}}
{{- include "lso-exporter-sidecar.validate" (dict "config" $config "values" $values "at" "lso-exporter-sidecar: config: ") -}}
{{- $_ := set $web "listen_address" (list (printf ":%v" $values.port)) -}}
{{- $_ := set $config "web" $web -}}
{{- toYaml $config -}}
{{- end -}}

{{/*
Identifies the including chart. The charts under an umbrella share one release name,
so there the chart's name and a hash of its position are added.
*/}}
{{- define "lso-exporter-sidecar.owner" -}}
{{- if or (contains "/charts/" .Template.BasePath) (hasKey .Subcharts "lso-exporter") -}}
{{- printf "%s-%s" .Release.Name .Chart.Name | lower | replace "_" "-" | trunc 33 | trimAll "-." }}-{{ print .Release.Name "/" .Template.BasePath | sha256sum | trunc 6 -}}
{{- else -}}
{{- .Release.Name -}}
{{- end -}}
{{- end -}}

{{- define "lso-exporter-sidecar.fullname" -}}
{{- printf "%s-lso-exporter" (include "lso-exporter-sidecar.owner" . | trunc 40 | trimSuffix "-") -}}
{{- end -}}

{{- define "lso-exporter-sidecar.secretName" -}}
{{- $entry := index (index .root.Values "lso-exporter-sidecar").secrets .name -}}
{{- $entry.existingSecret | default (printf "%s-%s" (include "lso-exporter-sidecar.fullname" .root) .name) -}}
{{- end -}}

{{- define "lso-exporter-sidecar.labels" -}}
app.kubernetes.io/name: lso-exporter-sidecar
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end -}}

{{- define "lso-exporter-sidecar.image" -}}
{{- include "lso-exporter-sidecar.imageReference" (dict "image" (index .Values "lso-exporter-sidecar").image "version" (index .Subcharts "lso-exporter-sidecar").Chart.AppVersion) -}}
{{- end -}}
