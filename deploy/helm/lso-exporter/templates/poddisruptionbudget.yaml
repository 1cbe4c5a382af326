{{- if and (include "lso-exporter.runs" .) .Values.podDisruptionBudget.enabled }}
{{- $protected := false }}
{{- range (include "lso-exporter.exporters" . | fromJson).list }}
{{- if eq (int .replicas) 0 }}
{{- $protected = true }}
{{- else if gt (int .replicas) 1 }}
{{- $protected = true }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  labels:
    {{- include "lso-exporter.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
spec:
  maxUnavailable: 1
  # An exporter is unready while Kafka is down. That must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "lso-exporter.selectorLabels" $ | nindent 6 }}
      app.kubernetes.io/component: {{ .component }}
{{- end }}
{{- end }}
{{- if not $protected }}
  {{- fail "podDisruptionBudget.enabled: no exporter has more than one replica, so a budget would protect nothing or block node drains: set replicas, or disable the budget" }}
{{- end }}
{{- end }}
