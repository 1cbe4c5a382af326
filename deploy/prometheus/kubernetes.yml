# A Prometheus configuration for sidecars, without the Prometheus Operator. Prometheus
# must be allowed to get, list and watch pods.
rule_files: [lso-exporter.rules.yml]
scrape_configs:
  - job_name: lso-exporter-sidecars
    honor_labels: true # without it, pages can be lost
    kubernetes_sd_configs:
      - role: pod
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_container_port_name, __meta_kubernetes_pod_phase]
        regex: lso-exporter;(Pending|Running)
        action: keep
      - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
      - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
      # One job per workload, NAMESPACE/WORKLOAD-lso-exporter. In a shared job, a healthy
      # application would hide one whose sidecars watch nothing.
      - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name]
        regex: (.+);(.+)
        target_label: job
        replacement: ${1}/${2}-lso-exporter
      - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_controller_kind, __meta_kubernetes_pod_controller_name]
        regex: (.+);(?:ReplicaSet;(.+)-[^-]+|Job;(.+)-\d{8,}|[^;]+;(.+))
        target_label: job
        replacement: ${1}/${2}${3}${4}-lso-exporter
