{{- if include "lso-exporter.claims" . }}
{{- range (include "lso-exporter.exporters" . | fromJson).list }}
{{- include "lso-exporter.validateClaim" (dict "root" $ "exporter" .) }}
{{- /* The StatefulSet of shards creates its own claims. */}}
{{- if not (include "lso-exporter.shards" $) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .name }}-proof
  labels:
    {{- include "lso-exporter.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
spec:
  {{- include "lso-exporter.claimSpec" $ | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
