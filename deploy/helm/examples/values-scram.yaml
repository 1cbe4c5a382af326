# A cluster with SCRAM-SHA-512 over TLS. With Strimzi, the Secrets are those of the
# cluster and of the KafkaUser (kafkauser.yaml with type: scram-sha-512); elsewhere:
#
#   kubectl create secret generic lso-exporter --from-literal=password=...
#   kubectl create secret generic my-cluster-cluster-ca-cert --from-file=ca.crt
#   helm install lso-exporter ../lso-exporter -f values-scram.yaml
image:
  repository: registry.example/lso-exporter

config:
  # Omits the offsets and lags of healthy partitions, and keeps their totals per topic.
  granularity: compact
  kafka:
    brokers: [my-cluster-kafka-bootstrap:9093]
    tls:
      enabled: true
      ca_file: /etc/lso-exporter/secrets/cluster-ca
    sasl:
      mechanism: SCRAM-SHA-512
      username: lso-exporter
      password: file:/etc/lso-exporter/secrets/user/password

secrets:
  cluster-ca:
    existingSecret: my-cluster-cluster-ca-cert
  user:
    existingSecret: lso-exporter

monitor:
  kind: PodMonitor
rules:
  enabled: true
