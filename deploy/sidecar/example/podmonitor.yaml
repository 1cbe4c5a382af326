# One per namespace, unless the chart's monitor.sidecars already covers all namespaces.
# The component labels its pods; label those with a plain container yourself.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: lso-exporter-sidecars
spec:
  selector:
    matchLabels: {lso-exporter/scrape: "true"}
  podMetricsEndpoints:
    - port: lso-exporter
      honorLabels: true
      # One job per workload, NAMESPACE/WORKLOAD-lso-exporter. In a shared job, a healthy
      # application would hide one whose sidecars watch nothing.
      relabelings:
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
          regex: (.+);(.+)
          targetLabel: job
          replacement: ${1}/${2}-lso-exporter
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_controller_kind, __meta_kubernetes_pod_controller_name]
          regex: (.+);(?:ReplicaSet;(.+)-[^-]+|Job;(.+)-\d{8,}|[^;]+;(.+))
          targetLabel: job
          replacement: ${1}/${2}${3}${4}-lso-exporter
