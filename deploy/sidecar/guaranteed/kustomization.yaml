# Gives the sidecar equal requests and limits, for a quota on limits.cpu or a pod in the
# QoS class Guaranteed. List it after ../component.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Deployment|StatefulSet|DaemonSet|Job
      labelSelector: lso-exporter/inject=true
    patch: |-
      apiVersion: apps/v1
      kind: Deployment # the target replaces the kind and the name
      metadata:
        name: any
      spec:
        template:
          spec:
            initContainers:
              - name: lso-exporter
                resources:
                  requests: {cpu: 100m, memory: 128Mi}
                  limits: {cpu: 100m, memory: 128Mi}
