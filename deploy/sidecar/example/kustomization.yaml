apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: default # the generated ConfigMap must be in the workload's namespace
resources: [deployment.yaml, podmonitor.yaml]
components: [../component]
configMapGenerator:
  - name: lso-exporter-sidecar
    literals:
      - LSO_EXPORTER_KAFKA_BROKERS=kafka-1:9092
      - LSO_EXPORTER_GROUPS_INCLUDE=orders-consumer
      - LSO_EXPORTER_TOPICS_INCLUDE=orders|__consumer_offsets
      # With client.properties in the Secret lso-exporter-files:
      # - LSO_EXPORTER_KAFKA_COMMAND_CONFIG=client.properties
