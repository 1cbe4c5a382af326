{{/*
Whether each exporter has a volume claim for its proof. The values lack persistence after an
upgrade with --reuse-values.
*/}}
{{- define "lso-exporter.claims" -}}
{{- if (.Values.persistence).enabled }}true{{ end -}}
{{- end -}}

{{- define "lso-exporter.claimVolume" }}proof-lso-exporter{{ end -}}

{{- define "lso-exporter.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.persistence.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests:
    storage: {{ .Values.persistence.size | default "1Gi" }}
{{- end -}}

{{/*
The default of transactions.proof_directory: the claim, or else a directory in the volume at /tmp,
which outlasts a restart of the container. Empty if the pod has neither.
*/}}
{{- define "lso-exporter.stateDirectory" -}}
{{- $hasTmp := include "lso-exporter.scratchVolume" .Values -}}
{{- range .Values.volumeMounts }}{{ if eq (clean .mountPath) "/tmp" }}{{ $hasTmp = true }}{{ end }}{{ end -}}
{{- if include "lso-exporter.claims" . -}}
/var/lib/lso-exporter
{{- else if $hasTmp -}}
/tmp/lso-exporter-proof
{{- end -}}
{{- end -}}

{{/*
The name of an exporter's Deployment or StatefulSet. Takes root and exporter. Kubernetes refuses to
add claims to a StatefulSet, so one with claims has another name, and an upgrade replaces it.
*/}}
{{- define "lso-exporter.workloadName" -}}
{{- .exporter.name -}}
{{- if and (include "lso-exporter.shards" .root) (include "lso-exporter.claims" .root) }}-proof{{ end -}}
{{- end -}}

{{/* Fails if an exporter's pods would share its claim, or would not use it. Takes root and exporter. */}}
{{- define "lso-exporter.validateClaim" -}}
{{- $values := .root.Values -}}
{{- $directory := include "lso-exporter.stateDirectory" .root -}}
{{- if and (gt (int .exporter.replicas) 1) (not (include "lso-exporter.shards" .root)) -}}
  {{- fail (printf "persistence.enabled: the %v replicas of %s would share one volume claim: set replicas to 1, or disable persistence" .exporter.replicas .exporter.name) -}}
{{- end -}}
{{- range prepend (.exporter.config.clusters | default list) .exporter.config -}}
  {{- if (.transactions).proof_directory -}}
    {{- fail "persistence.enabled: transactions.proof_directory would keep the proof outside the volume claim: remove that setting, or disable persistence" -}}
  {{- end -}}
{{- end -}}
{{- range $values.env -}}
  {{- if has .name (list "STATE_DIRECTORY" "LSO_EXPORTER_TRANSACTIONS_PROOF_DIRECTORY") -}}
    {{- fail (printf "persistence.enabled: %s would keep the proof outside the volume claim: remove it from env, or disable persistence" .name) -}}
  {{- end -}}
{{- end -}}
{{- range $values.volumeMounts -}}
  {{- if eq (clean .mountPath) $directory -}}
    {{- fail (printf "persistence.enabled: the volume claim is mounted at %s: remove that path from volumeMounts, or disable persistence" $directory) -}}
  {{- end -}}
{{- end -}}
{{- end -}}
