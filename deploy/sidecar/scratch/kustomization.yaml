# Gives the sidecar an emptyDir at /tmp, for the few repairs that need a copy of their backup (see
# docs/reference/recovery.md). List it after ../component.
#
# kubectl drain then needs --delete-emptydir-data. The annotation replaces any that the pod already
# has under that key, so patch it again if you list volumes of your own there.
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
          metadata:
            annotations:
              cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: scratch-lso-exporter
          spec:
            volumes:
              - {name: scratch-lso-exporter, emptyDir: {}}
            initContainers:
              - name: lso-exporter
                volumeMounts:
                  - {name: scratch-lso-exporter, mountPath: /tmp}
