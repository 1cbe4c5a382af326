apiVersion: v2
name: consumer
description: A Kafka consumer with an lso-exporter sidecar in each pod
type: application
version: 0.14.0
dependencies:
  - name: lso-exporter-sidecar
    version: ">=0.14.0-0"
    repository: file://../../lso-exporter-sidecar
