# The sidecar's settings for one workload. They need no object of their own, so any number of
# applications can share a namespace and a parent kustomization.
apiVersion: apps/v1
kind: Deployment # the target in kustomization.yaml replaces the kind and the name
metadata: {name: any}
spec:
  template:
    spec:
      initContainers:
        - name: lso-exporter
          env:
            - {name: LSO_EXPORTER_KAFKA_BROKERS, value: "kafka-1:9092"}
            - {name: LSO_EXPORTER_GROUPS_INCLUDE, value: orders-consumer}
            - {name: LSO_EXPORTER_TOPICS_INCLUDE, value: orders|__consumer_offsets}
            - {name: LSO_EXPORTER_GRANULARITY, value: compact}
            # If Prometheus has a sample limit. The standalone chart's config does not reach sidecars.
            # - {name: LSO_EXPORTER_SAMPLE_LIMIT, value: "50000"}
            # With client.properties in the Secret below:
            # - {name: LSO_EXPORTER_KAFKA_COMMAND_CONFIG, value: client.properties}
      volumes:
        - {name: lso-exporter-files, secret: {secretName: consumer-kafka}}
