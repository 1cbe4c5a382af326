{{- range $name := keys (.Values.secrets | default dict) | sortAlpha }}
{{- $entry := index $.Values.secrets $name }}
{{- if and (include "lso-exporter.runs" $) $entry.data }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "lso-exporter.secretName" (dict "root" $ "name" $name) }}
  labels:
    {{- include "lso-exporter.labels" $ | nindent 4 }}
type: Opaque
data:
  {{- range $key, $value := $entry.data }}
  {{ $key }}: {{ $value | b64enc }}
  {{- end }}
{{- end }}
{{- end }}
