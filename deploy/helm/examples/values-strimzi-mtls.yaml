# A Strimzi listener with mutual TLS:
#
#   kubectl apply -f kafkauser.yaml
#   helm install lso-exporter ../lso-exporter -f values-strimzi-mtls.yaml
#
# Run both in the cluster's namespace: a pod can only mount Secrets from its own.
# Then add the missing ACLs, as kafkauser.yaml describes.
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
      cert_file: /etc/lso-exporter/secrets/user/user.crt
      key_file: /etc/lso-exporter/secrets/user/user.key

secrets:
  # The brokers' CA; the ca.crt in the user's Secret signs clients. ca_file names the
  # whole directory, which also holds the previous CA during a key replacement.
  cluster-ca:
    existingSecret: my-cluster-cluster-ca-cert
  # The User Operator creates this Secret for the KafkaUser of the same name.
  user:
    existingSecret: lso-exporter

monitor:
  kind: PodMonitor
rules:
  enabled: true
dashboard:
  enabled: true
