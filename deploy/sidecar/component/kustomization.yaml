# Adds a native sidecar (Kubernetes 1.29 or later) to each workload that has the
# label lso-exporter/inject: "true". It skips kinds not listed below, such as CronJob.
# ../example gives it its settings.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: patch.yaml
    target:
      kind: Deployment|StatefulSet|DaemonSet|Job
      labelSelector: lso-exporter/inject=true
