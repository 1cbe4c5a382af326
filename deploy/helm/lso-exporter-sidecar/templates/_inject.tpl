{{/*
Renders a named template with the sidecar added to each workload in it, followed by the
sidecar's objects. Takes a list of the root context and the template's name.
*/}}
{{- define "lso-exporter-sidecar.inject" -}}
{{- $root := first . -}}
{{- $name := last . -}}
{{- $text := include $name $root -}}
{{- if not (index $root.Values "lso-exporter-sidecar").enabled -}}
{{- $text -}}
{{- else -}}
{{- $found := false -}}
{{- range regexSplit `(?m)^---([ \t].*)?$` $text -1 -}}
  {{- $object := fromYaml . -}}
  {{- with $object.Error }}{{ fail (printf "lso-exporter-sidecar: template %s is not valid YAML: %s" $name .) }}{{ end -}}
  {{- $pod := or (($object.spec).template) (((($object.spec).jobTemplate).spec).template) -}}
  {{- if and (kindIs "map" $pod) ($pod.spec).containers -}}
    {{- $found = true -}}
    {{- $metadata := $pod.metadata | default dict -}}
    {{- $_ := set $metadata "labels" (merge (include "lso-exporter-sidecar.podLabels" $root | fromYaml) ($metadata.labels | default dict)) -}}
    {{- $annotations := $metadata.annotations | default dict -}}
    {{- include "lso-exporter-sidecar.allowEviction" (dict "annotations" $annotations "values" (index $root.Values "lso-exporter-sidecar")) -}}
    {{- with $annotations }}{{ $_ := set $metadata "annotations" . }}{{ end -}}
    {{- $_ := set $pod "metadata" $metadata -}}
    {{- with include "lso-exporter-sidecar.pullSecrets" (dict "own" $pod.spec.imagePullSecrets "global" (index $root.Values "lso-exporter-sidecar").global) -}}
      {{- $_ := set $pod.spec "imagePullSecrets" (fromYamlArray .) -}}
    {{- end -}}
    {{- range $key := list "initContainers" "containers" "volumes" -}}
      {{- with include (print "lso-exporter-sidecar." $key) $root | fromYamlArray -}}
        {{- $_ := set $pod.spec $key (concat (get $pod.spec $key | default list) .) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- with $object }}
---
{{ toYaml . }}
  {{- end -}}
{{- end -}}
{{- if not $found }}{{ fail (printf "lso-exporter-sidecar: template %s has no pod template: name one that renders a Deployment, StatefulSet, DaemonSet, Job or CronJob" $name) }}{{ end }}
---
{{- include "lso-exporter-sidecar.objects" $root }}
{{- end -}}
{{- end -}}
