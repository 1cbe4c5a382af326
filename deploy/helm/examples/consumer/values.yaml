# The application's own values.
image: registry.example/consumer:1.0.0
replicas: 3

# The sidecar's values.
lso-exporter-sidecar:
  image:
    repository: registry.example/lso-exporter
  config:
    kafka:
      brokers: [my-cluster-kafka-bootstrap:9093]
      tls:
        enabled: true
        ca_file: /etc/lso-exporter/secrets/cluster-ca
        cert_file: /etc/lso-exporter/secrets/user/user.crt
        key_file: /etc/lso-exporter/secrets/user/user.key
    # The application's names. With them, the sidecar also works behind NAT and while
    # the consumer is down.
    topics:
      include: orders|__consumer_offsets
    groups:
      include: orders-consumer
    granularity: compact
    # If Prometheus has a sample limit. The standalone chart's config does not reach sidecars.
    # sample_limit: 50000
  secrets:
    cluster-ca:
      existingSecret: my-cluster-cluster-ca-cert
    # The exporter's read-only KafkaUser, not the application's.
    user:
      existingSecret: lso-exporter
  podMonitor:
    enabled: true
