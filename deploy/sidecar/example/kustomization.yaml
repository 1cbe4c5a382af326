apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [deployment.yaml, podmonitor.yaml]
components: [../component] # kustomize refuses an absolute path
patches:
  - {path: sidecar.yaml, target: {name: consumer}}
