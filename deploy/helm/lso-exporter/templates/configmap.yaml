{{- range (include "lso-exporter.exporters" . | fromJson).list }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .name }}
  labels:
    {{- include "lso-exporter.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
data:
  lso-exporter.yml: |
    {{- toYaml .config | nindent 4 }}
{{- end }}
